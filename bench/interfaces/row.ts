import { measure } from '../load.ts';
import type { Rig } from './rig.ts';

/** The share of a turn that comes before it and does not count, while the queues fill. */
export const RUN_UP = 0.2;

/** Does a job again and again, and returns the milliseconds for each. It throws if any work is wrong or missing. */
export type Turn = (seconds: number) => Promise<number>;

/** Prepares a job with an input of this size. */
export type Side = (rig: Rig, size: number) => Turn | Promise<Turn>;

/** A job, done by stele and by its baseline. */
export interface Row {
  /** The small input, before the seed varies it, and what it counts. */
  readonly input: readonly [size: number, unit: string];
  readonly stele: Side;
  readonly baseline: readonly [words: string, side: Side];
  /** How many times as long as the usual ones its turns are. */
  readonly turnFactor?: number;
}

/** Keeps jobs in flight. The time for each is the inverse of their rate. */
export function concurrently(inFlight: number, job: () => Promise<unknown>): Turn {
  return async (seconds) => {
    const durationMs = seconds * 1_000;
    const stretch = { inFlight, warmupMs: durationMs * RUN_UP, durationMs };
    return 1_000 / (await measure(stretch, async () => void (await job()))).perSecond;
  };
}

/**
 * Does one job at a time, and at least one.
 * @param job calls `timed` once. What it does before and after that is not timed.
 */
export function inParts(job: (timed: <T>(part: () => Promise<T>) => Promise<T>) => Promise<unknown>): Turn {
  return async (seconds) => {
    const endMs = performance.now() + seconds * 1_000;
    let [jobs, totalMs] = [0, 0];
    do {
      await job(async (part) => {
        const startMs = performance.now();
        const result = await part();
        totalMs += performance.now() - startMs;
        jobs += 1;
        return result;
      });
    } while (performance.now() < endMs);
    return totalMs / jobs;
  };
}

/** Does one job at a time, and times all of it. */
export function oneByOne(job: () => Promise<unknown>): Turn {
  return inParts((timed) => timed(job));
}

/** Calls a function for each item, with 256 calls in flight. */
export async function forEach<T>(items: readonly T[], call: (item: T) => Promise<unknown>): Promise<void> {
  const stretch = { inFlight: 256, warmupMs: 0, durationMs: 0, count: items.length };
  await measure(stretch, async (n) => void (await call(items[n] as T)));
}
