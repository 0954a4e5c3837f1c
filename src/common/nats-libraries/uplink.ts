/*
 * Estimates how long a ping may wait behind the data that was sent before it. The system takes megabytes at once, and does
 * not show when they leave. Only a pong proves that they have arrived, and how quickly.
 *
 * A connection that sends steadily has proved its rate, so its pings get no extra time. A burst gets the time that it
 * would take on a slow link. If that is too long, a vanished server is noticed late. If it is too short, a healthy
 * connection is dropped with its unsent messages.
 */

/** The slowest link that is allowed for (1 Mbit/s). */
const BYTES_PER_MS_MIN = 125;
/** The default limit of a send buffer on Linux. The progress of further data is visible: see `showsLife`. */
const BUFFERED_BYTES_MAX = 4_194_304;
/** The shortest time over which a rate is measured. */
const PERIOD_MS = 1_000;

/** All counts of bytes are totals of the connection. */
export class Uplink {
  #arrivedBytes = 0;
  /** Half of the rate that the last pong has proved. */
  #bytesPerMs = BYTES_PER_MS_MIN;

  /** Returns whether so much may be on its way that a ping should find out. */
  needsProof(sentBytes: number): boolean {
    return sentBytes - this.#arrivedBytes > BYTES_PER_MS_MIN * PERIOD_MS;
  }

  /** Returns how long a ping may wait that is sent now. */
  delayMs(sentBytes: number): number {
    return Math.min(BUFFERED_BYTES_MAX, sentBytes - this.#arrivedBytes) / this.#bytesPerMs;
  }

  /** Records the answer to a ping that was sent after `sentBytes`. */
  notePong(sentBytes: number, tookMs: number): void {
    const provedBytesPerMs = (sentBytes - this.#arrivedBytes) / Math.max(PERIOD_MS, tookMs);
    this.#bytesPerMs = Math.max(BYTES_PER_MS_MIN, provedBytesPerMs / 2);
    this.#arrivedBytes = sentBytes;
  }

  /** Records a time without pings, in which even the slowest link has carried some of the data. */
  noteUnwatched(sentBytes: number, forMs: number): void {
    this.#arrivedBytes = Math.min(sentBytes, this.#arrivedBytes + forMs * BYTES_PER_MS_MIN);
    this.#bytesPerMs = BYTES_PER_MS_MIN;
  }

  /** Records a new connection, on which nothing of the old one waits. */
  noteReconnect(sentBytes: number): void {
    this.noteUnwatched(sentBytes, Number.POSITIVE_INFINITY);
  }
}
