/*
 * Repeats the first attempt of an operation a little sooner while answers are quick.
 *
 * A request that was on its way to a member that dies is never answered, and an acting leader is ready within half a second.
 * So the time of the first attempt is the pause that callers see. It is shortened only after a quick answer, and only if
 * full attempts can follow. So a far or overloaded cluster gets no additional requests, and no operation fails by it.
 */

const FIRST_TRY_MS = 800;
const QUICK_MS = 200;

/** Chooses the time for the first attempt, for a client with the default `tryTimeoutMs`. */
export class FirstTry {
  #isQuick = false;

  /** Returns the time for the first attempt of an operation that may take `timeoutMs` in all. */
  timeoutMs(tryTimeoutMs: number, timeoutMs: number): number {
    return this.#isQuick && timeoutMs >= FIRST_TRY_MS + 2 * tryTimeoutMs ? FIRST_TRY_MS : tryTimeoutMs;
  }

  /** Records how long an attempt took, whatever its result. */
  note(tookMs: number): void {
    this.#isQuick = tookMs < QUICK_MS;
  }
}
