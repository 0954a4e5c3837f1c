import { LRUCache } from 'lru-cache';
import { type CallOptions, type Registers, UnknownOutcomeError } from '../index.ts';

/*
 * A call whose start is unknown throws, and does not run the job. If that start has won, only this process knows that
 * nobody runs the job. So it remembers the write, and the first later call that loses to it runs the job in its place.
 */

const UNKNOWN_STARTS_MAX = 10_000;
const unknownStarts = new LRUCache<string, true>({ maxSize: UNKNOWN_STARTS_MAX, sizeCalculation: () => 1 });

/** Writes the start of a job. Returns whether this call is the one to run it. */
export async function start(registers: Registers, job: string, worker: string, options: CallOptions): Promise<boolean> {
  const keyOf = (opId: string) => `${job} ${opId}`;
  const { outcome, winner } = await registers.write(`${job}.started`, worker, options).catch((error: unknown) => {
    if (UnknownOutcomeError.is(error)) unknownStarts.set(keyOf(error.opId), true);
    throw error;
  });
  if (outcome === 'won') return true;
  if (!unknownStarts.has(keyOf(winner))) return false;
  // Somebody may have given the job up since, and done its work in another way.
  const hasEnded = (await registers.find(`${job}.ended`, options)) !== undefined;
  return unknownStarts.delete(keyOf(winner)) && !hasEnded;
}
