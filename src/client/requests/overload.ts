import type { Call } from './attempt.ts';
import type { RoundTrip } from './round-trip.ts';

/*
 * Load shedding in the client, by the time that recent replies took. A queue that sends each write just before its
 * deadline gets all of them decided, and none of them answered.
 *
 * - A write that has waited in the queue, and that nothing has started, is refused if it has less time left than the
 *   last win took.
 * - Once a write has run out of time, not all can win, so those that were begun by then need a wide margin. A burst that
 *   fits never gets here, whatever happened before it began.
 * - While writes are refused, a slow reply is awaited for longer. A retry would only add to the load, and keep its write
 *   in the member's queue until it is too late.
 *
 * An estimate that is too high refuses writes that could have won. One that is too low leaves writes in doubt.
 */

/** The longest usual margin. A reply that took longer met a stall or a queue, which may be gone. */
const USUAL_MAX_MS = 1_000;
/** The wide margin, in timeouts of a reply. A write may wait at the member during one reply, and then need a retry. */
const WIDE_FACTOR = 1.5;
/**
 * The most that the wide margin takes of a call's time. Each refusal passes the margin on to the writes behind it. With
 * more, callers that keep a queue of harmless length would be refused for ever.
 */
const WIDE_SHARE_MAX = 0.6;
/** The time for which a refusal is a sign of overload. */
const MEMORY_MS = 2_000;
const NEVER = Number.NEGATIVE_INFINITY;

export class Overload {
  readonly #roundTrip: RoundTrip;
  #lastWinMs = 0;
  #refusedMs = NEVER;
  /** The last write that ran out of time. It says nothing about writes with a longer timeout. */
  #expired = { atMs: NEVER, timeoutMs: 0 };

  constructor(roundTrip: RoundTrip) {
    this.#roundTrip = roundTrip;
  }

  /** Records how long a write took that no earlier attempt had started. */
  noteWin(tookMs: number): void {
    this.#lastWinMs = tookMs;
  }

  noteRefusal(nowMs: number): void {
    this.#refusedMs = nowMs;
  }

  /** Returns whether a member or this client has refused a call recently. */
  isRefusing(nowMs: number): boolean {
    return nowMs - this.#refusedMs <= MEMORY_MS;
  }

  /** Records that a write with this timeout has run out of time. */
  noteTimeUp(timeoutMs: number): void {
    const nowMs = performance.now();
    if (timeoutMs >= this.#expiredTimeoutMs(nowMs)) this.#expired = { atMs: nowMs, timeoutMs };
  }

  /** Returns whether a call is refused instead of being sent. */
  sheds({ queuedMs, deadlineMs, unstartedTimeoutMs: timeoutMs }: Call, nowMs: number): boolean {
    if (timeoutMs === undefined) return false;
    const isWide = deadlineMs - timeoutMs < this.#expired.atMs && timeoutMs <= this.#expiredTimeoutMs(nowMs);
    const marginMs = isWide
      ? Math.min(WIDE_FACTOR * this.#roundTrip.timeoutMs, WIDE_SHARE_MAX * timeoutMs)
      : Math.min(this.#lastWinMs, USUAL_MAX_MS, nowMs - queuedMs);
    if (marginMs === 0 || deadlineMs - nowMs >= marginMs) return false;
    this.#refusedMs = nowMs;
    return true;
  }

  #expiredTimeoutMs(nowMs: number): number {
    return nowMs - this.#expired.atMs > MEMORY_MS ? 0 : this.#expired.timeoutMs;
  }
}
