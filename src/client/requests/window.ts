/*
 * Limits the bytes in flight to what the link carries in time, much as the congestion window of TCP does. It measures
 * how much longer an operation takes than the fastest one. While that delay is short and the limit is in use, the limit
 * grows by the bytes of each finished operation; otherwise it shrinks by them. A limit that is too low costs throughput.
 * One that is too high makes attempts time out, and their retries send the same bytes again.
 */

/** The size to assume for an unknown value: the largest that members accept by default. */
export const UNKNOWN_VALUE_BYTES = 65_536;
export const WINDOW_BYTES_MAX = 16_777_216;
const WINDOW_BYTES_INITIAL = 4 * UNKNOWN_VALUE_BYTES;
const WINDOW_BYTES_MIN = 2 * UNKNOWN_VALUE_BYTES;
/** A quarter of the default time for an attempt, because the limit may double before a delay shows. */
const DELAY_MAX_MS = 250;
/** The growth of a limit with each timeout of an outage. More would flood slow members after a short one. */
export const OUTAGE_FACTOR = 8;

export class ByteWindow {
  #bytes = 0;
  #bytesMax = WINDOW_BYTES_INITIAL;
  #fastestMs = Number.POSITIVE_INFINITY;
  #hasShrunk = false;

  get hasRoom(): boolean {
    return this.#bytes < this.#bytesMax;
  }

  /** Records that an operation has begun. */
  add(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Records that an operation has ended, and adjusts the limit. */
  remove(bytes: number, tookMs: number): void {
    // An operation without bytes may have failed before it was sent.
    if (bytes === 0) return;
    this.#fastestMs = Math.min(this.#fastestMs, tookMs);
    if (tookMs - this.#fastestMs > DELAY_MAX_MS) {
      this.#bytesMax = Math.max(WINDOW_BYTES_MIN, this.#bytesMax - bytes);
      this.#hasShrunk = true;
    } else if (this.#bytes * 2 >= this.#bytesMax) this.#grow(bytes);
    this.#bytes -= bytes;
  }

  /**
   * Records that an operation has failed in an outage. Its time says nothing about the link. The limit grows unless the
   * link has shown one, because too many bytes on a thin link would prolong the outage.
   * @param isRead whether its bytes are those of a reply. They do not cross the link meanwhile, so the limit always grows.
   */
  removeUnanswered(bytes: number, isRead: boolean): void {
    if (isRead || !this.#hasShrunk) this.#grow((OUTAGE_FACTOR - 1) * bytes);
    this.#bytes -= bytes;
  }

  /** Records that an operation has failed, perhaps in an outage. The limit shrinks, but the link has not shown one. */
  removeInDoubt(bytes: number): void {
    this.#bytesMax = Math.max(WINDOW_BYTES_MIN, this.#bytesMax - bytes);
    this.#bytes -= bytes;
  }

  #grow(bytes: number): void {
    this.#bytesMax = Math.min(WINDOW_BYTES_MAX, this.#bytesMax + bytes);
  }
}
