import type { Figure } from '../../harness/client.ts';
import { peakMemoryBytes } from '../../harness/cpu.ts';
import { type Measured, measure } from '../../load.ts';
import { connectEtcd } from './etcd.ts';
import { connectIdempotent } from './idempotent.ts';
import { connectJetStream } from './jetstream.ts';
import { parseOptions } from './options.ts';
import { connectRoute } from './route.ts';
import { measureService } from './service-time.ts';
import { connectStele } from './stele.ts';

const MS_PER_SECOND = 1_000;
/** Reads jump about among the keys that exist: a prime, so that they meet every key before they come back to one. */
const READ_STRIDE = 7_919;
const CONNECT = {
  stele: connectStele,
  jetstream: connectJetStream,
  etcd: connectEtcd,
  'stele-idempotent': connectIdempotent,
  'stele-route': connectRoute,
  'jetstream-route': connectRoute,
};

const options = parseOptions();
const { prefix, inFlight, count } = options;
const store = await CONNECT[options.system](options);
const toRead = options.operation === 'read' ? options.keys : 0;
const keys = Array.from({ length: toRead }, (_, n) => keyOf((n * READ_STRIDE) % toRead));

const operations = {
  create: async (n: number) => {
    const { name, value } = keyOf(n);
    await store.create(name, value);
  },
  read: async (n: number) => {
    const at = options.atRandom ? Math.floor(Math.random() * keys.length) : n % keys.length;
    const { name, value } = keys[at] ?? keyOf(n);
    const found = await store.read(name);
    if (!found || !value.equals(found)) throw new Error(`${name} has the value ${found} in place of ${value}.`);
  },
};

const stretch = {
  inFlight,
  warmupMs: options.warmup * MS_PER_SECOND,
  durationMs: options.duration * MS_PER_SECOND,
  count,
};
const operation = operations[options.operation];
try {
  const measuring =
    store.pid === undefined ? measure(stretch, operation) : measureService(store.pid, stretch, operation);
  console.log(JSON.stringify(figureOf(await measuring)));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
} finally {
  await store.close();
}

/** Makes a key with the value that belongs to it, so that a read can tell it from every other. */
function keyOf(n: number): { readonly name: string; readonly value: Buffer } {
  const name = `${prefix}.${n}`;
  return { name, value: Buffer.from(name.padEnd(options.valueBytes, 'x')) };
}

function figureOf({ cores, ...measured }: Measured): Figure {
  return { ...measured, retries: 0, clientCpu: cores, memoryPeakBytes: peakMemoryBytes(process.pid) };
}
