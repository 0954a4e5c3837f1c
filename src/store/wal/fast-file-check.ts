import { closeSync, constants, openSync, readSync, type Stats, statSync } from 'node:fs';
import { dirname } from 'node:path';

/*
 * Shows that the files of a busy store are as they were, without asking for the status of the log. After that question,
 * Linux gives the next write a new time stamp, which the sync then has to save too. Whenever it cannot tell, it says no.
 */

/** A store that has paused for longer takes no fast check: the end of its log may have left the cache of the system. */
const BUSY_MS = 100;
/** Two changes within one tick of the file system's clock can leave the same time stamp. */
const TICK_MS = 50;
const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK, O_NOATIME } = constants;

export class FastFileCheck {
  readonly #log: string;
  readonly #bytes = new Uint8Array(2);
  /** SQLite has no lock on the log, so closing this drops none. Null if it is closed, or cannot be opened. */
  #descriptor: number | null | undefined;
  #lookedMs = Number.NEGATIVE_INFINITY;
  #directory: Stats | undefined;

  constructor(log: string) {
    this.#log = log;
  }

  /** Returns whether the log is exactly this long: a read of two bytes from its last one gets one. */
  hasSize(bytes: number): boolean {
    const lastMs = this.#lookedMs;
    this.#lookedMs = performance.now();
    if (this.#lookedMs - lastMs > BUSY_MS || bytes === 0 || this.#descriptor === null) return false;
    try {
      this.#descriptor ??= openSync(this.#log, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOATIME);
      return readSync(this.#descriptor, this.#bytes, 0, 2, bytes - 1) === 1;
    } catch {
      this.close();
      return false;
    }
  }

  /** Returns whether no name in the directory has changed since the last call, and it is still the same directory. */
  hasSameNames(): boolean {
    const last = this.#directory;
    this.#directory = undefined;
    try {
      const now = statSync(dirname(this.#log));
      if (Date.now() - now.ctimeMs > TICK_MS) this.#directory = now;
      return now.ctimeMs === last?.ctimeMs && now.ino === last.ino && now.dev === last.dev;
    } catch {
      return false;
    }
  }

  close(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = null;
    if (typeof descriptor === 'number') closeSync(descriptor);
  }
}
