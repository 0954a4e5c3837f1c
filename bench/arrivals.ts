/* It uses only the global timers, clock and random numbers, so that it also runs on the virtual time of the simulation. */

const BEHIND_MS = 500;
const CALLS_PER_TURN = 256;

/** A load of independent callers. */
export interface Arrivals {
  /** The mean rate. */
  readonly perSecond: number;
  /** The start, which does not count. */
  readonly warmupMs: number;
  readonly durationMs: number;
}

/**
 * Begins operations at random times (a Poisson process), whether or not earlier ones have ended.
 * @param operation does the n-th operation, and throws for a wrong answer.
 * @returns the latencies after the warm-up in milliseconds, sorted. Each counts from the planned arrival, so a client
 * that falls behind hides no delay.
 * @throws Error if an operation failed. No further ones begin then.
 */
export async function offer(arrivals: Arrivals, operation: (n: number) => Promise<unknown>): Promise<number[]> {
  const fromMs = performance.now() + arrivals.warmupMs;
  const latenciesMs: number[] = [];
  const failures: unknown[] = [];
  const calls: Promise<unknown>[] = [];
  let dueMs = performance.now();
  while (dueMs < fromMs + arrivals.durationMs && failures.length === 0) {
    const restMs = dueMs - performance.now();
    // A client that has fallen behind must still send its requests, and read the answers.
    const mustYield = restMs < -BEHIND_MS && calls.length % CALLS_PER_TURN === 0;
    if (restMs > 0 || mustYield) await new Promise((resolve) => setTimeout(resolve, Math.max(0, restMs)));
    // A timer may fire a little early.
    const begunMs = Math.min(dueMs, performance.now());
    const note = () => begunMs >= fromMs && latenciesMs.push(performance.now() - begunMs);
    calls.push(operation(calls.length).then(note, (error: unknown) => failures.push(error)));
    dueMs -= (Math.log(1 - Math.random()) * 1_000) / arrivals.perSecond;
  }
  await Promise.all(calls);
  if (failures.length === 0) return latenciesMs.sort((a, b) => a - b);
  const [cause] = failures;
  throw new Error(`${failures.length} of ${calls.length} operations failed, the first: ${cause}`, { cause });
}

/** Returns the value below which this share of some sorted values lies. NaN if there are none. */
export function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}
