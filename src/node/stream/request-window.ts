/*
 * The window limits the requests that the eraser sends at once. It measures how much longer than a round trip a batch
 * takes, and the bytes of its answers, so it opens over a long distance and closes for a slow disk, a thin link or large
 * values. If it is too small, erasing is slow. If it is too large, new decisions wait for one batch.
 */

const BUSY_MS_MAX = 250;
/** NATS disconnects a client for which 64 MiB are waiting. */
const BYTES_MAX = 4 * 1_048_576;
const FIRST_SIZE = 8;

/** The cost of a batch of requests. */
interface Batch {
  readonly requests: number;
  readonly bytes: number;
  /** The time that it took, without the round trips. */
  readonly busyMs: number;
  readonly roundTripMs: number;
}

export class RequestWindow {
  readonly #sizeMax: number;
  #size = FIRST_SIZE;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#size;
  }

  adjust({ requests, bytes, busyMs, roundTripMs }: Batch): void {
    // A search that finds nothing takes a second round trip, to the leader.
    const load = Math.max(busyMs / (BUSY_MS_MAX + roundTripMs), bytes / BYTES_MAX);
    if (load <= 1 && requests < this.#size) return;
    this.#size = Math.min(Math.ceil(requests / load), 2 * requests, this.#sizeMax);
  }
}
