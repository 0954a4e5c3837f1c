import { RecentPeak } from '../../common/timing/recent-peak.ts';

/*
 * Estimates how long a reply may take, as twice the slowest recent one. The time of an attempt, the silence that means
 * an outage, and the margin of a write under overload all follow from it.
 *
 * A stall makes the estimate far too high, so a quick reply to new work replaces it.
 */

const HALF_LIFE_MS = 5_000;
/** A reply is quick if it takes less than this share of the estimate. */
const QUICK_SHARE = 1 / 16;
/**
 * The least time of a first attempt. A request to a member that dies is never answered, and an acting leader is ready
 * within half a second. So this is the pause that callers see.
 */
const FIRST_TRY_MS_MIN = 800;

export class RoundTrip {
  /** Undefined until the first reply. */
  #replies: RecentPeak | undefined;

  /** 0 until the first reply. */
  get timeoutMs(): number {
    return this.#replies?.timeoutMs ?? 0;
  }

  /** @param isNewWork false if a member may have replied without a majority, which says nothing about other calls. */
  note(tookMs: number, isNewWork: boolean): void {
    if (this.#replies === undefined || (isNewWork && tookMs < QUICK_SHARE * this.timeoutMs)) {
      this.#replies = new RecentPeak({ now: () => performance.now() }, HALF_LIFE_MS);
    }
    this.#replies.note(tookMs);
  }

  /** Returns the time of a first attempt. It is shorter than usual only if replies are quick, and two more can follow. */
  firstTryMs(usualMs: number, leftMs: number): number {
    if (this.#replies === undefined || leftMs < FIRST_TRY_MS_MIN + 2 * usualMs) return usualMs;
    return Math.min(usualMs, Math.max(FIRST_TRY_MS_MIN, this.timeoutMs));
  }

  /** Returns the time of an attempt under overload, where a retry would only add to the load. */
  patientTryMs(usualMs: number): number {
    return Math.max(usualMs, Math.min(2 * usualMs, this.timeoutMs));
  }
}
