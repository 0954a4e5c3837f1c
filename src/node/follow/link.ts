import type { Clock } from '../../common/ports.ts';
import { OpenRequests } from '../../common/timing/open-requests.ts';
import { RecentPeak } from '../../common/timing/recent-peak.ts';

/*
 * Sizes the pages of one peer's journal, and the time to wait for one, by how long its last pages took.
 *
 * A page should arrive within half a phase timeout, because votes and heartbeats queue behind it on the same connection.
 * Pages grow to the size that the measured rate allows, and shrink by half at most when one is late. Some pages cannot
 * be made small: a single register may be large. So the timeout follows the slowest recent page.
 * If the estimates are wrong, copying is slower, or a dead peer is noticed later.
 */

/** The most bytes in one page, except for a single register that is larger. */
export const PAGE_BYTES_MAX = 262_144;
const PAGE_BYTES_MIN = 4_096;
const PAGE_BYTES_INITIAL = 32_768;
/** A page that arrives more slowly than this (32 kbit/s) was delayed by a suspended process, not by its size. */
const BYTES_PER_MS_MIN = 4;
const HALF_LIFE_MS = 10_000;
/** The most pulls that were given up and whose answers are still measured. */
const OVERDUE_MAX = 128;

interface LinkContext {
  readonly clock: Pick<Clock, 'now'>;
  readonly timeouts: { readonly phaseMs: number };
}

/** The connection to a peer, as measured by the pages of its journal. */
export class Link {
  /** The pulls that were given up. Their answers still tell how long pages take. */
  readonly overdue = new OpenRequests(OVERDUE_MAX);
  readonly #slowest: RecentPeak;
  readonly #timeouts: { readonly phaseMs: number };
  #pageBytes = PAGE_BYTES_INITIAL;
  #isMeasured = false;

  constructor({ clock, timeouts }: LinkContext) {
    this.#slowest = new RecentPeak(clock, HALF_LIFE_MS);
    this.#timeouts = timeouts;
  }

  /** The size of the next page to ask for. */
  get pageBytes(): number {
    return this.#pageBytes;
  }

  /** The time to wait for a page before asking again. */
  get timeoutMs(): number {
    return Math.max(this.#timeouts.phaseMs, this.#slowest.timeoutMs);
  }

  /** The number of halvings from the largest page to this link's pages. 0 if the link is fast, or was not measured. */
  get slowness(): number {
    return this.#isMeasured ? Math.round(Math.log2(PAGE_BYTES_MAX / this.#pageBytes)) : 0;
  }

  /** Records a page that arrived, in time or not. */
  note(bytes: number, tookMs: number): void {
    this.#slowest.note(Math.min(tookMs, bytes / BYTES_PER_MS_MIN));
    const fitting = Math.floor((bytes * this.#timeouts.phaseMs) / 2 / Math.max(1, tookMs));
    // The time of a small page is mostly latency, so it can show only that the link is fast.
    if (bytes < this.#pageBytes / 2 && fitting <= this.#pageBytes) return;
    this.#pageBytes = Math.min(PAGE_BYTES_MAX, Math.max(PAGE_BYTES_MIN, this.#pageBytes >> 1, fitting));
    this.#isMeasured = true;
  }
}
