import { randomBytes } from 'node:crypto';
import { attempt, type OnFailure } from '../contract/way-in.ts';
import type { Clock } from '../ports.ts';

/**
 * Returns the monotonic clock of this process: a change of the wall clock does not affect its timers.
 * @param onBroken receives the errors of timers, which would otherwise end the process that embeds the member.
 */
export function clockOf(onBroken: OnFailure): Clock {
  return {
    now: () => performance.now(),
    setTimeout: (callback, delayMs) => setTimeout(attempt, delayMs, callback, onBroken),
    clearTimeout: (handle) => clearTimeout(handle),
  };
}

/** Waits until a promise settles, or `waitMs` have passed. Never rejects. */
export async function within(promise: Promise<unknown>, waitMs: number): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const timeUp = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, waitMs);
  });
  const settled = promise.then(
    () => undefined,
    () => undefined,
  );
  await Promise.race([settled, timeUp]);
  clearTimeout(timer);
}

/**
 * Returns a generator of operation ids for writes that come without one. It appends a counter to the session.
 * A random id for each write was about a quarter of the service's cost of a register in batches of 100.
 * @param session a random text of at least 120 bits, drawn by each process; up to 32 printable ASCII characters.
 */
export function createOpIds(session: string): () => string {
  let last = 0;
  return () => {
    last += 1;
    return `${session}.${last.toString(36)}`;
  };
}

/**
 * Uses the system's randomness, because two processes that start at the same moment must not draw the same session.
 */
export function randomFraction(): number {
  return randomBytes(4).readUInt32BE() / 2 ** 32;
}

/** Returns the time of day in milliseconds with fractions, which processes of one machine share. */
export function sharedNow(): number {
  return performance.timeOrigin + performance.now();
}
