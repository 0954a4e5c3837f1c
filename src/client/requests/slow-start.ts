import type { Call } from './attempt.ts';
import type { ReplySigns } from './reply-signs.ts';

/*
 * Says how many held calls may leave after a silence. As in TCP, each answer releases two. Each tick also releases
 * twice as many as the last, since far or stalled groups answer too seldom.
 *
 * While large values queue on the link, an answer releases only half a call. Otherwise their requests would become
 * overdue, and the retries would fetch them again. Other delays are left to `Overload` and the members.
 */

/** Large values queue if they take this much longer than the fastest. The queue can double before that shows. */
const DELAY_MAX_MS = 200;
/** The time that a held call needs: this, and a multiple of the time of the last one that was released. */
const MARGIN_MS = 250;
const MARGIN_FACTOR = 1.5;

export class SlowStart {
  /** The end of the silence. */
  readonly sinceMs: number;
  /** The number of held calls that may leave. */
  credit = 0;
  /** The callers of the last answer, who may call again without waiting behind other scopes. */
  passes = 0;
  /** The credit that the next tick adds. 0 while large values queue. */
  #perTick = 0;
  #fastestMs = Number.POSITIVE_INFINITY;
  #tookMs = 0;

  constructor(sinceMs: number) {
    this.sinceMs = sinceMs;
  }

  /** Records an answer, and returns whether it was quick. */
  noteAnswer({ answered, isLarge }: ReplySigns, sentMs: number, nowMs: number): boolean {
    const tookMs = nowMs - sentMs;
    if (isLarge) this.#fastestMs = Math.min(this.#fastestMs, tookMs);
    if (sentMs >= this.sinceMs) this.#tookMs = tookMs;
    const isQuick = !isLarge || tookMs < this.#fastestMs + DELAY_MAX_MS;
    this.#perTick = isQuick ? Math.max(1, this.#perTick) : 0;
    this.credit += isQuick ? 2 * answered : answered / 2;
    this.passes = isQuick ? answered : 0;
    return isQuick;
  }

  noteTick(): void {
    this.credit += Math.max(1, this.#perTick);
    this.#perTick *= 2;
  }

  /** Returns whether a call has waited until its answer would come too late. */
  isTooLate({ queuedMs, deadlineMs }: Call, nowMs: number): boolean {
    return deadlineMs - nowMs < Math.min(MARGIN_MS + MARGIN_FACTOR * this.#tookMs, nowMs - queuedMs);
  }
}
