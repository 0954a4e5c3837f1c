import { drive, type Load } from '../../harness/client.ts';
import { repeating } from '../../harness/large-loads.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import type { Rig } from '../rig.ts';
import { type Row, RUN_UP, type Turn } from '../row.ts';

/* Plain NATS requests from the client in Go, which checks each answer. */

const IN_FLIGHT = 64;
const KEYS = 3_000;
const BATCHES_IN_FLIGHT = 4;

type Plain = (rig: Rig, system: Contender, size: number) => Turn | Promise<Turn>;

function send({ setup, site }: Rig, { load }: Contender, own: Partial<Load>) {
  const usual = { operation: 'create', inFlight: IN_FLIGHT, prefix: freshPrefix() } as const;
  // The client can repeat only single writes that win, and reads.
  const canRepeat = own.operation !== 'batch' && own.operation !== 'lose';
  return drive(setup.client, { ...(canRepeat ? repeating(load) : load), ...usual, ...own }, site.signal);
}

function sending(rig: Rig, system: Contender, own: Partial<Load>): Turn {
  return async (seconds) =>
    1_000 / (await send(rig, system, { ...own, warmup: `${seconds * RUN_UP}s`, duration: `${seconds}s` })).perSecond;
}

async function askingForOld(rig: Rig, system: Contender, own: Partial<Load>): Promise<Turn> {
  const { keys = KEYS, valueBytes = 64 } = own;
  const prefix = freshPrefix();
  await send(rig, system, { prefix, valueBytes, count: keys, inFlight: 256 });
  return sending(rig, system, { operation: 'read', atRandom: true, ...own, prefix, keys });
}

function onBoth(input: Row['input'], words: string, plain: Plain): Row {
  return {
    input,
    turnFactor: 2,
    stele: (rig, size) => plain(rig, rig.stele, size),
    baseline: [words, (rig, size) => plain(rig, rig.jetStream, size)],
  };
}

const writes = (bytes: number) =>
  onBoth([bytes, 'bytes'], 'KV create', (rig, system, valueBytes) => sending(rig, system, { valueBytes }));
const reads = (bytes: number) =>
  onBoth([bytes, 'bytes'], 'KV get', (rig, system, valueBytes) => askingForOld(rig, system, { valueBytes }));

/** The large writes are last, since the systems go on working after them. */
export const PLAIN: Record<string, Row> = {
  'read-1kb': reads(100),
  'read-16kb': reads(1_600),
  'read-store': onBoth([5_000, 'keys'], 'KV get', (rig, system, keys) => askingForOld(rig, system, { keys })),
  lose: onBoth([100, 'bytes'], 'KV create that fails', (rig, system, valueBytes) =>
    askingForOld(rig, system, { operation: 'lose', valueBytes }),
  ),
  batch: {
    input: [20, 'registers'],
    stele: (rig, batch) => sending(rig, rig.stele, { operation: 'batch', batch, inFlight: BATCHES_IN_FLIGHT }),
    baseline: [
      'KV creates',
      (rig, batch) => async (seconds) =>
        batch * (await sending(rig, rig.jetStream, { inFlight: BATCHES_IN_FLIGHT * batch })(seconds)),
    ],
  },
  'write-4kb': writes(400),
  'write-60kb': { ...writes(5_900), turnFactor: 4 },
};
