/*
 * Shares one connection between reads and writes. It runs one statement at a time, so the order does not depend on the
 * driver. (`sqlite3` starts some calls only on an idle connection, and lets prepared statements overtake them.)
 *
 * A look-up may take many statements, and would wait for a sync before each of them. So a write lets the look-ups finish
 * that began before it, but only for a share of the time that the last write took. Then it waits for the running
 * statement alone. Longer look-ups get at least one statement between two writes.
 */

/** How long a write lets further reads begin. A larger share makes reads faster, and the writes beside them slower. */
const PATIENCE_SHARE = 1 / 8;
const PATIENCE_MS_MAX = 100;
/** After a read that takes this long, reads count as slow for a while. Quick ones between may have met a cache. */
const SLOW_READ_MS = 50;
const STAYS_SLOW_MS = 5_000;

interface WaitingWrite {
  readonly start: () => void;
  /** The number of the last look-up that began before it. */
  readonly after: number;
  readonly dueMs: number;
}

/** Orders the statements of a connection. Reads keep their order, and so do writes. */
export class Turns {
  readonly #reads: (() => void)[] = [];
  readonly #writes: WaitingWrite[] = [];
  /** The numbers of the unfinished look-ups, the oldest first. */
  readonly #lookUps = new Set<number>();
  #lastLookUp = 0;
  #isBusy = false;
  #hasJustWritten = false;
  #patienceMs = 0;
  #slowUntilMs = 0;

  get areReadsSlow(): boolean {
    return performance.now() < this.#slowUntilMs;
  }

  /** Runs reads that belong together. Writes may wait for `work`, so it must wait for nothing but `read`. */
  async lookUp<Result>(work: () => Promise<Result>): Promise<Result> {
    const number = ++this.#lastLookUp;
    this.#lookUps.add(number);
    try {
      return await work();
    } finally {
      this.#lookUps.delete(number);
      this.#startNext();
    }
  }

  read<Result>(statement: () => Promise<Result>): Promise<Result> {
    return this.lookUp(async () => {
      await new Promise<void>((start) => {
        this.#reads.push(start);
        this.#startNext();
      });
      const startedMs = performance.now();
      try {
        return await statement();
      } finally {
        const endedMs = performance.now();
        if (endedMs - startedMs > SLOW_READ_MS) this.#slowUntilMs = endedMs + STAYS_SLOW_MS;
        this.#hasJustWritten = false;
        this.#isBusy = false;
      }
    });
  }

  /** @param patienceMs how long it gives way to earlier look-ups. */
  async write<Result>(statement: () => Promise<Result>, patienceMs = this.#patienceMs): Promise<Result> {
    await new Promise<void>((start) => {
      this.#writes.push({ start, after: this.#lastLookUp, dueMs: performance.now() + patienceMs });
      this.#startNext();
    });
    const startedMs = performance.now();
    try {
      return await statement();
    } finally {
      this.#patienceMs = Math.min(PATIENCE_MS_MAX, PATIENCE_SHARE * (performance.now() - startedMs));
      this.#hasJustWritten = true;
      this.#isBusy = false;
      this.#startNext();
    }
  }

  #startNext(): void {
    if (this.#isBusy) return;
    const start = this.#isWriteNext() ? this.#writes.shift()?.start : this.#reads.shift();
    this.#isBusy = start !== undefined;
    start?.();
  }

  #isWriteNext(): boolean {
    const [write] = this.#writes;
    if (write === undefined || (this.#hasJustWritten && this.#reads.length > 0)) return false;
    const [oldest = Number.POSITIVE_INFINITY] = this.#lookUps;
    return oldest > write.after || performance.now() >= write.dueMs;
  }
}
