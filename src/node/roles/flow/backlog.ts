import type { Clock } from '../../../common/ports.ts';

/*
 * Admission control. It measures the rate at which operations finish, in windows of about a second. By Little's law, a
 * queue takes its length divided by that rate, so the rate tells how many pending operations can finish in time.
 *
 * There is no limit until a longer queue has persisted through two whole windows, so a burst is accepted whole. The
 * limit then follows the rate, and is lifted once it has refused nothing for a window.
 *
 * A limit that is too low refuses operations that could have finished, and clients send them again. One that is too
 * high lets operations time out.
 */

/** The shortest window. It outlasts a slow commit, which delays a whole batch. */
const WINDOW_MS = 1_000;
/** The lowest limit. It admits enough work to notice that the member has become faster. */
const LIMIT_MIN = 128;

/** Limits the pending operations of one kind to those that the member can finish in time. */
export class Backlog {
  readonly #clock: Clock;
  readonly #waitMs: () => number;
  #count = 0;
  #limit = Number.POSITIVE_INFINITY;
  /** The last time at which the limit was lowered or refused an operation. */
  #neededMs = 0;
  /** The start of the window. Idle time moves it forward, so that the rate counts busy time only. */
  #sinceMs = 0;
  /** The last time at which an operation ended. */
  #endedMs = 0;
  /** The operations that finished in this window, and the shortest queue during it. */
  #finished = 0;
  #lowest = 0;
  /** Whether a queue persisted through the previous window. A single such window may be a pause of the disk. */
  #stoodBefore = false;

  /** @param waitMs returns the time in which all pending operations should finish. */
  constructor(clock: Clock, waitMs: () => number) {
    this.#clock = clock;
    this.#waitMs = waitMs;
  }

  /** Returns whether one more operation may begin. */
  hasRoom(): boolean {
    const nowMs = this.#clock.now();
    if (this.#count === 0) {
      this.#sinceMs += nowMs - this.#endedMs;
      this.#endedMs = nowMs;
    }
    if (nowMs - this.#sinceMs >= WINDOW_MS && this.#finished > 0) this.#adapt(nowMs);
    if (nowMs - this.#neededMs >= WINDOW_MS) this.#limit = Number.POSITIVE_INFINITY;
    if (this.#count < this.#limit) return true;
    this.#neededMs = nowMs;
    return false;
  }

  begin(): void {
    this.#count += 1;
  }

  /** @param isFinished whether it completed. An operation that timed out says nothing about the rate. */
  end(isFinished: boolean): void {
    this.#count -= 1;
    if (this.#count < this.#lowest) this.#lowest = this.#count;
    if (isFinished) this.#finished += 1;
    this.#endedMs = this.#clock.now();
  }

  /** Adapts the limit, and begins a new window. A window ends when an operation does, so it counts whole batches. */
  #adapt(nowMs: number): void {
    const finishable = (this.#finished / (this.#endedMs - this.#sinceMs)) * this.#waitMs();
    const isStanding = this.#lowest > finishable;
    const isTooMuch = isStanding && (this.#stoodBefore || this.#limit !== Number.POSITIVE_INFINITY);
    if (isTooMuch) this.#neededMs = nowMs;
    if (isTooMuch || finishable > this.#limit) this.#limit = Math.max(LIMIT_MIN, finishable);
    this.#stoodBefore = isStanding;
    this.#sinceMs = this.#endedMs;
    this.#finished = 0;
    this.#lowest = this.#count;
  }
}
