import { pauseAfter } from '../../common/timing/pauses.ts';
import type { Claim, Writes } from './job.ts';

/*
 * Decides how long a job pauses after a step, from the duration of the step and the writes since it began:
 *
 * - Without load, the jobs that are at work share half of the time.
 * - Under load, each job has its own share. The scan for damage keeps to its share without load too.
 * - A job that is behind also goes on once the store has gained a register for every four that the step has cost. So it
 *   keeps up with any rate of writes, at a fixed cost for each. Erasing a moving window handles a register about three
 *   times.
 *
 * If the pace is too slow, the store is larger for a while, or the next list takes longer. It is never wrong.
 */

const IDLE_PERCENT = 50;
const COST_PER_GAINED = 4;

/** The time and the cost of a step. */
export interface Effort {
  readonly workMs: number;
  readonly cost: number;
}

/**
 * Returns the whole pause after a step. Ask again during the pause: further writes change the answer.
 * @param jobs the number of jobs at work, including this one.
 */
export function pauseMsOf(claim: Claim, { workMs, cost }: Effort, writes: Writes, jobs: number): number {
  if (claim.isBehind && COST_PER_GAINED * writes.registers > cost) return 0;
  const percent = claim.isLoad(writes) ? claim.percentUnderLoad : IDLE_PERCENT / jobs;
  const pauseMs = percent === 0 ? Number.POSITIVE_INFINITY : pauseAfter(workMs, percent);
  return Math.min(pauseMs, claim.pauseMsMax ?? pauseMs);
}
