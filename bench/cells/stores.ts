import { pathToFileURL } from 'node:url';
import { connect } from 'nats';
import { createEtcdClient } from '../harness/systems/etcd-library.ts';
import type { Options } from '../service/load/options.ts';
import { PATIENCE_MS } from '../service/load/store.ts';

type Target = Pick<Options, 'servers' | 'library' | 'bucket'>;

/** A number that changes, through the library of a system. */
export interface Counter {
  get(): Promise<{ readonly version: number; readonly value: number | undefined }>;
  /** Returns the new version. */
  set(value: number): Promise<number>;
  /** Returns the new version; undefined if the given one was not the latest. */
  swap(version: number, value: number): Promise<number | undefined>;
  increment(): Promise<unknown>;
}

export interface Store {
  open(name: string): Counter;
  close(): unknown;
}

/** JetStream's code for an update with a revision that is not the latest, and for one beside an update in progress. */
const WRONG_REVISION = [10_071, 10_164];

export const CONNECT = { stele: connectStele, jetstream: connectJetStream, etcd: connectEtcd };

async function connectStele({ servers, library }: Target): Promise<Store> {
  const url = pathToFileURL(library);
  const { createRegisters }: typeof import('../../src/index.ts') = await import(url.href);
  const { Cell }: typeof import('../../src/recipes/index.ts') = await import(new URL('recipes/index.js', url).href);
  const connection = await connect({ servers });
  const registers = createRegisters(connection, { timeoutMs: PATIENCE_MS });
  const open = (name: string): Counter => {
    const cell = new Cell<number>(registers, name);
    return {
      get: () => cell.get(),
      set: (value) => cell.set(value).then(async () => (await cell.get()).version),
      swap: async (version, value) => ((await cell.compareAndSet(version, value)) ? version + 1 : undefined),
      increment: () => cell.update((count = 0) => count + 1),
    };
  };
  return { open, close: () => connection.close() };
}

async function connectJetStream({ servers, bucket }: Target): Promise<Store> {
  const connection = await connect({ servers });
  const kv = await connection.jetstream({ timeout: PATIENCE_MS }).views.kv(bucket);
  const ignoreConflict = (error: unknown): undefined => {
    if (!WRONG_REVISION.includes(Object(error).api_error?.err_code)) throw error;
  };
  const open = (name: string) =>
    withLoop({
      get: async () => {
        const entry = await kv.get(name);
        return { version: entry?.revision ?? 0, value: entry?.json<number>() };
      },
      set: (value) => kv.put(name, String(value)),
      swap: (version, value) => kv.update(name, String(value), version).catch(ignoreConflict),
    });
  return { open, close: () => connection.close() };
}

/** The calls of `etcd3` that carry revisions. */
interface EtcdKv {
  range(request: object): Promise<{ kvs: { mod_revision: string; value: Buffer }[] }>;
  put(request: object): Promise<{ header: { revision: string } }>;
  txn(request: object): Promise<{ header: { revision: string }; succeeded: boolean }>;
}

async function connectEtcd({ servers }: Target): Promise<Store> {
  const etcd = await createEtcdClient({
    hosts: servers.map((server) => `http://${server}`),
    defaultCallOptions: () => ({ deadline: Date.now() + PATIENCE_MS }),
  });
  const kv = etcd.kv as unknown as EtcdKv;
  const open = (name: string) => {
    const key = Buffer.from(name);
    const putOf = (value: number) => ({ key, value: Buffer.from(String(value)) });
    return withLoop({
      get: async () => {
        const [entry] = (await kv.range({ key })).kvs;
        return { version: Number(entry?.mod_revision ?? 0), value: entry && Number(String(entry.value)) };
      },
      set: async (value) => Number((await kv.put(putOf(value))).header.revision),
      swap: async (version, value) => {
        const compare = [{ key, target: 'Mod', result: 'Equal', mod_revision: version }];
        const { succeeded, header } = await kv.txn({ compare, success: [{ request_put: putOf(value) }] });
        return succeeded ? Number(header.revision) : undefined;
      },
    });
  };
  return { open, close: () => etcd.close() };
}

/** Adds the usual loop that reads, and writes if nothing has changed. */
function withLoop(counter: Omit<Counter, 'increment'>): Counter {
  const increment = async () => {
    for (;;) {
      const { version, value = 0 } = await counter.get();
      if ((await counter.swap(version, value + 1)) !== undefined) return;
    }
  };
  return { ...counter, increment };
}
