import { setTimeout as sleep } from 'node:timers/promises';
import { drive, type Figure, LIBRARY_TRIES, type Load } from '../harness/client.ts';
import { freshPrefix } from '../harness/prepare.ts';
import type { Stele } from '../harness/systems/stele.ts';
import type { Setting } from './clusters.ts';

/** Enough for those of several seconds without an answer. */
const IN_FLIGHT_MAX = 8_192;
const BINS_PER_SECOND = 10;
const LASTS_MAX = '60m';
const READS_IN_FLIGHT = 64;

/** What a cluster carries while something happens to it. */
export interface Burden {
  /** The registers that it holds before. */
  readonly registers: number;
  /** The writes that are offered each second, whether or not earlier ones are answered. */
  readonly offered: number;
}

/** Something that happened while writes went on. */
export interface Moment {
  readonly atSeconds: number;
  readonly label: string;
}

export interface SteadyLoad extends Burden {
  readonly figure: Figure;
  readonly moments: readonly Moment[];
  /** The registers that were written, and read back afterwards: each had its value. */
  readonly readBack: number;
}

/**
 * Offers writes at a steady rate while something happens to a cluster, and `aroundSeconds` before and after. Then reads all of them.
 * @param happen marks what happens, at the moment at which it does.
 * @throws Error when a write was lost, or answered wrongly.
 */
export async function underSteadyLoad(
  { site, client }: Setting,
  { load }: Stele,
  burden: Burden,
  aroundSeconds: number,
  happen: (mark: (label: string) => void) => Promise<void>,
): Promise<SteadyLoad> {
  const prefix = freshPrefix();
  const writes: Load = { ...load, operation: 'create', prefix, rate: burden.offered, inFlight: IN_FLIGHT_MAX };
  const lasting = { warmup: '0s', duration: LASTS_MAX, retry: true, ...LIBRARY_TRIES, timeline: true } as const;
  const enough = new AbortController();
  const startedMs = performance.now();
  const driven = drive(client, { ...writes, ...lasting }, site.signal, undefined, enough.signal);
  const moments: Moment[] = [];
  const mark = (label: string) => {
    moments.push({ atSeconds: (performance.now() - startedMs) / 1_000, label });
    site.tell(`${moments.at(-1)?.atSeconds.toFixed(1)} s: ${label}`);
  };
  const events = async () => {
    const pause = () => sleep(aroundSeconds * 1_000, undefined, { signal: site.signal });
    try {
      await pause();
      await happen(mark);
      await pause();
    } finally {
      enough.abort();
    }
  };
  const [figure] = await Promise.all([driven, events()]);
  const { operations: count } = figure;
  await drive(
    client,
    { ...load, operation: 'read', prefix, keys: count, count, inFlight: READS_IN_FLIGHT },
    site.signal,
  );
  return { ...burden, figure, moments, readBack: count };
}

/** Returns how long the slowest write took that was answered between two moments, in milliseconds. */
export function slowestBetween({ timeline = [] }: Figure, fromSeconds: number, toSeconds: number): number {
  const bins = timeline.slice(Math.floor(fromSeconds * BINS_PER_SECOND), Math.ceil(toSeconds * BINS_PER_SECOND));
  return Math.max(0, ...bins.map(({ maxMs }) => maxMs));
}
