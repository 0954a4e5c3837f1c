import { pathToFileURL } from 'node:url';
import { connect } from 'nats';
import { createEtcdClient, type EtcdClient } from '../harness/systems/etcd-library.ts';
import { PATIENCE_MS } from '../service/load/store.ts';

/** A system, and the way to reach it. */
export interface Target {
  readonly system: string;
  readonly servers: readonly string[];
  /** stele: the `index.js` of its build. */
  readonly library?: string | undefined;
  /** jetstream: the KV bucket. */
  readonly bucket?: string | undefined;
}

/** Takes a lock, does the work, and releases the lock. */
type WithLock = (key: string, work: () => unknown) => Promise<unknown>;

export interface Locker {
  /** Does the least that a free lock needs. Only that of stele has a lease. */
  readonly takeFree: WithLock;
  /** Waits for the lock. Absent if the system's library has no lock. */
  readonly take?: WithLock;
  close(): unknown;
}

/** The part of `etcd3` that locks. */
interface EtcdLocking extends EtcdClient {
  delete(): { key(key: string): PromiseLike<unknown> };
  lock(key: string): { acquire(): Promise<{ release(): Promise<void> }> };
  watch(): { key(key: string): { create(): Promise<EtcdWatcher> } };
}

interface EtcdWatcher {
  once(event: 'delete', listener: () => void): void;
  cancel(): Promise<void>;
}

const OWNER = Buffer.alloc(64, 'x');

async function ofStele({ servers, library = '' }: Target): Promise<Locker> {
  const url = pathToFileURL(library);
  const { createRegisters } = (await import(url.href)) as typeof import('../../src/index.ts');
  const { withLock } = (await import(
    new URL('recipes/index.js', url).href
  )) as typeof import('../../src/recipes/index.ts');
  const connection = await connect({ servers: [...servers] });
  const registers = createRegisters(connection, { timeoutMs: PATIENCE_MS });
  const take: WithLock = (key, work) => withLock(registers, { scope: 'bench', key }, work);
  return { takeFree: take, take, close: () => connection.close() };
}

async function ofJetStream({ servers, bucket = '' }: Target): Promise<Locker> {
  const connection = await connect({ servers: [...servers] });
  const kv = await connection.jetstream({ timeout: PATIENCE_MS }).views.kv(bucket);
  const takeFree: WithLock = async (key, work) => {
    await kv.put(key, OWNER);
    await work();
    await kv.delete(key);
  };
  return { takeFree, close: () => connection.close() };
}

async function ofEtcd({ servers }: Target): Promise<Locker> {
  const etcd = (await createEtcdClient({ hosts: servers.map((server) => `http://${server}`) })) as EtcdLocking;
  const takeFree: WithLock = async (key, work) => {
    const { succeeded } = await etcd.if(key, 'Create', '==', 0).then(etcd.put(key).value(OWNER)).commit();
    if (!succeeded) throw new Error(`${key}, which nobody else takes, is held.`);
    await work();
    await etcd.delete().key(key);
  };
  // The lock of etcd3 only tries. A waiter watches its key, and tries again as soon as that is deleted.
  const take: WithLock = async (key, work) => {
    const watcher = await etcd.watch().key(key).create();
    for (;;) {
      const deleted = new Promise<void>((resolve) => watcher.once('delete', resolve));
      const lock = await etcd.lock(key).acquire().catch(ignoreHeld);
      if (lock !== undefined) {
        await work();
        await lock.release();
        return await watcher.cancel();
      }
      await deleted;
    }
  };
  return { takeFree, take, close: () => etcd.close() };
}

function ignoreHeld(error: unknown): undefined {
  if (Object(error).constructor.name !== 'EtcdLockFailedError') throw error;
}

const CONNECT: Record<string, (target: Target) => Promise<Locker>> = {
  stele: ofStele,
  jetstream: ofJetStream,
  etcd: ofEtcd,
};

export function connectLocker(target: Target): Promise<Locker> {
  return CONNECT[target.system]?.(target) ?? Promise.reject(new Error(`There is no library for ${target.system}.`));
}
