import { type ClaimNote, decidedWithin, type Step, type Steps } from './steps.ts';

/*
 * A lease ends `leaseMs` after its claim, but processes share no clock. A process that has known a claim for that long
 * on its own monotonic clock is certain. One that meets the claim later has only the wall clock of the runner to
 * compare with its own. If that says that the lease is over, it first asks the runner, in `<claim>.asked`. A runner
 * within its lease answers in `<claim>.alive`, which proves that the clocks differ; then only monotonic time counts.
 *
 * If the answer is late, a successor starts early. That costs a second run with a higher attempt, never a second result.
 */

export type ClaimStep = Step & ClaimNote;

/** The time that a runner has for its answer. */
const ANSWER_MS = 1_000;
/** The time before a runner listens for the question, so that quick handlers cost no subscription. */
const LISTEN_AFTER_MS = 100;
const CLAIMS_REMEMBERED = 10_000;
const NOTHING = new Uint8Array();

/** The time at which this process first saw each of the latest claims, by the id of its write. */
const firstSeenMs = new Map<string, number>();

/** Returns the rest of a lease if it had begun when this process first saw its claim. The true rest is not longer. */
function leftAtMostMs({ winner, leaseMs }: ClaimStep): number {
  const seenMs = firstSeenMs.get(winner) ?? performance.now();
  firstSeenMs.set(winner, seenMs);
  const [oldest = ''] = firstSeenMs.keys();
  if (firstSeenMs.size > CLAIMS_REMEMBERED) firstSeenMs.delete(oldest);
  return seenMs + leaseMs - performance.now();
}

/** Returns the time before the claim of another call may be taken over. 0 if it may be now. */
export async function leaseLeftMs(steps: Steps, claim: ClaimStep): Promise<number> {
  const atMostMs = leftAtMostMs(claim);
  if (atMostMs <= 0) return 0;
  const byWallClockMs = claim.startedMs + claim.leaseMs - Date.now();
  if (byWallClockMs > 0) return Math.min(byWallClockMs, atMostMs);
  const name = steps.nameOf(claim.number);
  await steps.registers.write(`${name}.asked`, NOTHING);
  const alive = await decidedWithin(steps.registers, `${name}.alive`, Math.min(ANSWER_MS, atMostMs));
  return alive === undefined ? 0 : Math.max(0, leftAtMostMs(claim));
}

/**
 * Answers for the runner of a claim until `untilMs`, by `performance.now()`.
 * @returns a function that ends this.
 */
export function holdLease(steps: Steps, claim: ClaimStep, untilMs: number): () => void {
  leftAtMostMs(claim);
  const name = steps.nameOf(claim.number);
  const ending = new AbortController();
  const answer = async () => {
    const asked = await decidedWithin(steps.registers, `${name}.asked`, untilMs - performance.now(), ending.signal);
    if (asked !== undefined && performance.now() < untilMs) await steps.registers.write(`${name}.alive`, NOTHING);
  };
  // Without the answer, others go by their wall clocks.
  const timer = setTimeout(() => void answer().catch(() => undefined), LISTEN_AFTER_MS);
  return () => {
    clearTimeout(timer);
    ending.abort();
  };
}
