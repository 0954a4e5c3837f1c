import type { Clock } from '../../../common/ports.ts';
import type { Distance } from './distance.ts';

/*
 * Decides when a batch is sent. Each batch costs a message and a commit on every member, so fewer and larger batches
 * carry more load, while an idle member should not wait at all:
 *
 * - A lone item is sent at once. While the maximum number of batches is in flight, new items gather in the next one.
 *   So load makes batches larger instead of queues longer.
 * - Clients that were just answered tend to ask again at once. After a batch of some size, the next one waits briefly
 *   for most of them.
 * - If the members are far apart, a batch spends most of its time in transit. Further batches are then sent at the
 *   interval that `Distance` suggests.
 *
 * A wrong guess costs a short wait or an extra commit.
 */

export interface BatchLimits {
  readonly batchRegistersMax: number;
  readonly batchBytesMax: number;
  readonly batchesInFlightMax: number;
  /** The limit while the waiting items fill a whole batch, so that waiting would not make it larger. */
  readonly fullBatchesInFlightMax?: number;
}

/** The most batches that may be in flight beyond the usual limit, if the members are far apart. */
const FURTHER_BATCHES_MAX = 24;
/** The duration to assume until a batch has finished: too long for members that only seem far because they are new. */
const FIRST_BATCH_MS = 50;
/** The smallest batch that counts as load. After a smaller one, the next batch does not wait. */
const GATHER_ITEMS_MIN = 5;
/** The next batch waits for new items until they amount to this share of the last batch. */
const GATHER_SHARE = 0.75;

/** The shortest queue from which items that are done are removed. */
const SWEEP_ITEMS_MIN = 1_024;

/** Gathers items into batches, and runs these. */
export class BatchQueue<Item extends { readonly isDone: boolean }> {
  readonly #limits: BatchLimits;
  readonly #bytesOf: (item: Item) => number;
  readonly #run: (batch: readonly Item[]) => Promise<void>;
  readonly #clock: Clock;
  readonly #distance: Pick<Distance, 'nextBatchAfterMs'>;
  readonly #gatherDelayMs: number;
  #waiting: Item[] = [];
  #waitingBytes = 0;
  #sweepAt = SWEEP_ITEMS_MIN;
  #inFlight = 0;
  #scheduled = false;
  /** When the latest batch was sent, and the duration of the latest finished one. */
  #sentMs = Number.NEGATIVE_INFINITY;
  #tookMs = FIRST_BATCH_MS;
  #pauseTimer: unknown;
  #gatherTimer: unknown;
  /** The number of waiting items at which the next batch is sent before the timer fires. */
  #gatherTarget = 0;

  /**
   * @param run processes one batch. Its promise resolves when the batch is over, and never rejects.
   * @param gatherDelayMs how long the next batch may wait, under load, for clients that were just answered.
   */
  constructor(
    limits: BatchLimits,
    bytesOf: (item: Item) => number,
    run: (batch: readonly Item[]) => Promise<void>,
    { clock, distance }: { readonly clock: Clock; readonly distance: Pick<Distance, 'nextBatchAfterMs'> },
    gatherDelayMs = 0,
  ) {
    this.#limits = limits;
    this.#bytesOf = bytesOf;
    this.#run = run;
    this.#clock = clock;
    this.#distance = distance;
    this.#gatherDelayMs = gatherDelayMs;
  }

  add(item: Item): void {
    this.#waiting.push(item);
    this.#waitingBytes += this.#bytesOf(item);
    if (this.#waiting.length >= this.#sweepAt) this.#sweep();
    this.#schedule();
  }

  /** Removes the items that are done, each time the queue has doubled. They pile up behind a batch that does not end. */
  #sweep(): void {
    this.#waiting = this.#waiting.filter(({ isDone }) => !isDone);
    this.#waitingBytes = this.#waiting.reduce((sum, item) => sum + this.#bytesOf(item), 0);
    this.#sweepAt = Math.max(SWEEP_ITEMS_MIN, 2 * this.#waiting.length);
  }

  /** Items that are added in the same turn of the microtask queue share a batch. */
  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    // Not `queueMicrotask`, which the fake timers of Jest stop.
    void Promise.resolve().then(() => {
      this.#scheduled = false;
      this.#pump();
    });
  }

  #pump(): void {
    if (this.#waiting.length < this.#gatherTarget && !this.#isFull()) return;
    this.#stopGathering();
    while (this.#waiting.length > 0 && this.#maySend()) {
      this.#inFlight += 1;
      const batch = this.#nextBatch();
      const sentMs = this.#clock.now();
      this.#sentMs = sentMs;
      void this.#run(batch).finally(() => {
        this.#tookMs = this.#clock.now() - sentMs;
        this.#inFlight -= 1;
        this.#gatherAfter(batch.length);
        this.#pump();
      });
    }
  }

  #maySend(): boolean {
    const further = this.#inFlight - this.#inFlightMax();
    if (further < 0) return true;
    const pauseMs = this.#distance.nextBatchAfterMs(this.#tookMs);
    if (pauseMs === undefined || further >= FURTHER_BATCHES_MAX) return false;
    const restMs = this.#sentMs + pauseMs - this.#clock.now();
    if (restMs > 0) this.#pumpAfter(Math.ceil(restMs));
    return restMs <= 0;
  }

  #pumpAfter(delayMs: number): void {
    if (this.#pauseTimer !== undefined) return;
    this.#pauseTimer = this.#clock.setTimeout(() => {
      this.#pauseTimer = undefined;
      this.#pump();
    }, delayMs);
  }

  #inFlightMax(): number {
    const { batchesInFlightMax, fullBatchesInFlightMax = batchesInFlightMax } = this.#limits;
    return this.#isFull() ? Math.max(batchesInFlightMax, fullBatchesInFlightMax) : batchesInFlightMax;
  }

  /** Returns whether a whole batch waits. An estimate: the size of an item may change while it waits. */
  #isFull(): boolean {
    const { batchRegistersMax, batchBytesMax } = this.#limits;
    return this.#waiting.length >= batchRegistersMax || this.#waitingBytes >= batchBytesMax;
  }

  #gatherAfter(last: number): void {
    if (
      this.#gatherDelayMs === 0 ||
      last < GATHER_ITEMS_MIN ||
      this.#distance.nextBatchAfterMs(this.#tookMs) !== undefined
    )
      return;
    this.#stopGathering();
    // Count the items that wait already. Otherwise the clients would split into two groups that take turns,
    // each with batches half as large.
    this.#gatherTarget = this.#waiting.length + GATHER_SHARE * last;
    this.#gatherTimer = this.#clock.setTimeout(() => {
      this.#gatherTarget = 0;
      this.#pump();
    }, this.#gatherDelayMs);
  }

  #stopGathering(): void {
    if (this.#gatherTarget === 0) return;
    this.#clock.clearTimeout(this.#gatherTimer);
    this.#gatherTarget = 0;
  }

  #nextBatch(): Item[] {
    const { batchRegistersMax, batchBytesMax } = this.#limits;
    let bytes = 0;
    let count = 0;
    for (const item of this.#waiting) {
      const more = this.#bytesOf(item);
      if (count > 0 && (count >= batchRegistersMax || bytes + more > batchBytesMax)) break;
      bytes += more;
      count += 1;
    }
    const batch = this.#waiting.splice(0, count);
    this.#waitingBytes = this.#waiting.length === 0 ? 0 : Math.max(0, this.#waitingBytes - bytes);
    return batch;
  }
}
