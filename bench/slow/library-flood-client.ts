import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { connect } from 'nats';
import { offer } from '../arrivals.ts';
import { peakMemoryBytes } from '../harness/cpu.ts';
import type { Contender } from '../harness/systems/contender.ts';
import { measure } from '../load.ts';
import { connectWriter } from '../service/load/libraries.ts';
import type { LibraryFlood } from './rows.ts';

/* Stands for services that begin writes whatever the answers. Its argument is a `FloodPlan`, and it prints the figures of each round. */

export interface FloodPlan extends LibraryFlood {
  readonly load: Contender['load'];
  readonly warmMs: number;
  readonly roundMs: number;
  readonly rounds: number;
}

type Outcome = 'won' | 'refused' | 'unknown';

const CLIENTS = 4;
const TIMES_THE_CAPACITY = 2;
const READS_IN_FLIGHT = 64;

const { load, valueBytes, inFlight, warmMs, roundMs, rounds }: FloodPlan = JSON.parse(process.argv[2] ?? '');
const value = Buffer.alloc(valueBytes, 'x');
const patient = await connectWriter(load);
const clients = await Promise.all(Array.from({ length: CLIENTS }, connectWithDefaults));

// Two warm-ups also outlast the libraries' timeout, by which the queues of a flood are full.
const warmupMs = 2 * warmMs;
const stretch = { inFlight, warmupMs, durationMs: 2 * roundMs, count: undefined };
const { perSecond: capacity } = await measure(stretch, (n) => patient.create(`calm.${n}`, value));

const fromMs = performance.now() + warmupMs;
const ended = Array.from({ length: rounds }, (): Record<Outcome, string[]> => ({ won: [], refused: [], unknown: [] }));
await offer({ perSecond: TIMES_THE_CAPACITY * capacity, warmupMs, durationMs: rounds * roundMs }, async (n) => {
  const outcome = await clients[n % CLIENTS]?.(`flood.${n}`);
  if (outcome !== undefined) ended[Math.floor((performance.now() - fromMs) / roundMs)]?.[outcome].push(`flood.${n}`);
});
const memoryMib = peakMemoryBytes(process.pid) / 2 ** 20;

await sleep(warmMs);
// JetStream answers this write once it has worked off its queue.
await patient.create('calm.last', value);
const figures: Record<string, number>[] = [{ capacity, memoryMib }];
for (const { won, refused, unknown } of ended) {
  const untold = await countDecided(unknown);
  const percentOf = (count: number) => (100 * count) / ((capacity * roundMs) / 1_000);
  figures.push({
    keptPercent: percentOf(won.length),
    refusedPercent: percentOf(refused.length),
    unknownPercent: percentOf(unknown.length),
    untoldPercent: percentOf(untold),
  });
}
process.stdout.write(JSON.stringify(figures), () => process.exit());

async function connectWithDefaults(): Promise<(name: string) => Promise<Outcome>> {
  const connection = await connect({ servers: [...load.servers] });
  if (load.library === undefined) {
    const bucket = await connection.jetstream().views.kv(load.bucket ?? '');
    return (name) => bucket.create(name, value).then(() => 'won' as const, outcomeOfError);
  }
  const { createRegisters }: typeof import('../../src/index.ts') = await import(pathToFileURL(load.library).href);
  const registers = createRegisters(connection);
  return async (name) => {
    const outcome = await registers.write(name, value).then((result) => result.outcome, outcomeOfError);
    if (outcome === 'lost') throw new Error(`The write of ${name}, which nobody else writes, lost.`);
    return outcome;
  };
}

function outcomeOfError(error: { readonly code?: string }): Outcome {
  if (error.code === 'STELE_UNKNOWN' || error.code === 'TIMEOUT') return 'unknown';
  if (error.code === 'STELE_REFUSED' || error.code === '429' || error.code === '503') return 'refused';
  throw error;
}

async function countDecided(names: readonly string[]): Promise<number> {
  let decided = 0;
  for (let from = 0; from < names.length; from += READS_IN_FLIGHT) {
    const values = await Promise.all(names.slice(from, from + READS_IN_FLIGHT).map((name) => patient.read(name)));
    decided += values.filter((found) => found != null).length;
  }
  return decided;
}
