/*
 * Judges whether this member's disk is slow, and whether the others are much quicker. Only finished saves are evidence, so
 * an idle member keeps its verdict. That changes only when several saves in a row contradict it, for some seconds.
 *
 * A wrong "slow" costs a line in the log. A wrong "outpaced" moves the writes from the home to its acting leader.
 */

/** A disk becomes slow above the first time, and quick again below the second. */
const SLOW_MS = 100;
const QUICK_MS = 50;
const IN_A_ROW = 3;
const LASTING_MS = 3_000;
/** A member is outpaced by peers this many times as quick: they finish a fast accept and two phases before its vote. */
export const OUTPACED_FACTOR = 3;

/** The speed of a disk that does answer. For one that hangs, see `DiskWatch`. */
export class DiskSpeed {
  #slowMs = 0;
  /** The latest saves that contradict the verdict. */
  #against: { saves: number; readonly sinceMs: number } | undefined;
  #outpacedFastAccepts = 0;

  /** The time of the latest slow save while the disk is slow; otherwise 0. */
  get slowMs(): number {
    return this.#slowMs;
  }

  /** Whether the disk is not slow, and its latest save was not either. The verdict takes three saves, however long. */
  get isQuick(): boolean {
    return this.#slowMs === 0 && this.#against === undefined;
  }

  /** Whether a majority of the others kept saving long before this disk did. It holds until the disk is quick again. */
  get isOutpaced(): boolean {
    return this.#outpacedFastAccepts >= IN_A_ROW;
  }

  noteSave(startedMs: number, endedMs: number): void {
    const tookMs = endedMs - startedMs;
    const wasSlow = this.#slowMs > 0;
    const isSlow = tookMs >= (wasSlow ? QUICK_MS : SLOW_MS);
    if (isSlow !== wasSlow) {
      this.#against ??= { saves: 0, sinceMs: startedMs };
      this.#against.saves += 1;
      if (this.#against.saves < IN_A_ROW || endedMs - this.#against.sinceMs < LASTING_MS) return;
      this.#outpacedFastAccepts = 0;
    }
    this.#against = undefined;
    this.#slowMs = isSlow ? tookMs : 0;
  }

  /** @param othersMs the time in which a majority without this member accepted a fast accept; infinite if none did. */
  noteFastAccept(othersMs: number): void {
    if (this.#slowMs === 0 || this.isOutpaced) return;
    this.#outpacedFastAccepts = OUTPACED_FACTOR * othersMs < this.#slowMs ? this.#outpacedFastAccepts + 1 : 0;
  }
}
