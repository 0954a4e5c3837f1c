/*
 * Sizes the pages of one peer's journal, and the time to wait for one, by how long its last pages took.
 *
 * A page should arrive within half a phase timeout, because votes and hellos queue behind it on the same connection.
 * Pages grow to the size that the measured rate allows, and shrink by half at most when one is late. Some pages cannot
 * be made small: a single register may be large, and earlier releases ignore the size. So the timeout follows the
 * slowest recent page. If the estimates are wrong, copying is slower, or a dead peer is noticed later.
 */

/** The most bytes in one page, except for a single register that is larger. */
export const PAGE_BYTES_MAX = 262_144;
const PAGE_BYTES_MIN = 4_096;
const PAGE_BYTES_INITIAL = 32_768;
/** A page that arrives more slowly than this (32 kbit/s) was delayed by a suspended process, not by its size. */
const BYTES_PER_MS_MIN = 4;
/** The slowest page counts for this much less with each further one. */
const FADING = 0.9;
/** The most pulls that were given up and whose answers are still measured. */
const OVERDUE_MAX = 128;

/** The connection to a peer, as measured by the pages of its journal. */
export class Link {
  readonly #settings: { readonly phaseTimeoutMs: number };
  #pageBytes = PAGE_BYTES_INITIAL;
  #isMeasured = false;
  #slowestMs = 0;
  /** Functions that stop listening for the answers to pulls that were given up. */
  readonly #overdue: (() => void)[] = [];

  constructor(settings: { readonly phaseTimeoutMs: number }) {
    this.#settings = settings;
  }

  /** The size of the next page to ask for. */
  get pageBytes(): number {
    return this.#pageBytes;
  }

  /** The time to wait for a page before asking again. */
  get timeoutMs(): number {
    return Math.max(this.#settings.phaseTimeoutMs, 2 * this.#slowestMs);
  }

  /** How often the link has halved the largest page. 0 for a fast link, and for one that was not measured. */
  get slowness(): number {
    return this.#isMeasured ? Math.round(Math.log2(PAGE_BYTES_MAX / this.#pageBytes)) : 0;
  }

  /** Records a page that arrived, in time or not. */
  note(bytes: number, tookMs: number): void {
    this.#slowestMs = Math.max(FADING * this.#slowestMs, Math.min(tookMs, bytes / BYTES_PER_MS_MIN));
    const fitting = Math.floor((bytes * this.#settings.phaseTimeoutMs) / 2 / Math.max(1, tookMs));
    // The time of a small page is mostly latency, so it can show only that the link is fast.
    if (bytes < this.#pageBytes / 2 && fitting <= this.#pageBytes) return;
    this.#pageBytes = Math.min(PAGE_BYTES_MAX, Math.max(PAGE_BYTES_MIN, this.#pageBytes >> 1, fitting));
    this.#isMeasured = true;
  }

  /** Goes on listening for the answer to a pull that was given up, because it tells how long pages take. */
  listenOn(stop: () => void): void {
    if (this.#overdue.push(stop) > OVERDUE_MAX) this.#overdue.shift()?.();
  }

  /** Stops listening for overdue answers, because the peer has answered or is gone. */
  stopListening(): void {
    for (const stop of this.#overdue.splice(0)) stop();
  }
}
