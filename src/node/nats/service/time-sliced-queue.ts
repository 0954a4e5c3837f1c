import { attempt, type OnFailure } from '../../../common/timing/timers.ts';

export interface Item {
  /** The memory that it holds while it waits. */
  readonly bytes: number;
  /** Receives what its work throws. */
  readonly onFailure: OnFailure;
}

interface Limits {
  /** The time for work in one turn of the event loop. */
  readonly sliceMs: number;
  /** The items that may wait for a later turn, and their bytes. */
  readonly itemsMax: number;
  readonly bytesMax: number;
}

/** Works on an item. Returns `'free'` if its time does not count towards the time slice. */
type Work<Waiting> = (item: Waiting, nowMs: number) => 'free' | undefined;

/** Works on items in order, for a limited time in each turn of the event loop. */
export class TimeSlicedQueue<Waiting extends Item> {
  readonly #limits: Limits;
  readonly #now: () => number;
  readonly #work: Work<Waiting>;
  #waiting: (Waiting | undefined)[] = [];
  /** The index of the item that has waited longest. */
  #first = 0;
  #bytes = 0;
  /** The time spent since the last pause. */
  #spentMs = 0;
  #isPaused = false;

  constructor(limits: Limits, now: () => number, work: Work<Waiting>) {
    this.#limits = limits;
    this.#now = now;
    this.#work = work;
  }

  /** Works on an item at once, or after those that wait. Returns false, and does neither, if too much waits. */
  offer(item: Waiting, nowMs: number): boolean {
    const { itemsMax, bytesMax } = this.#limits;
    if (this.#waiting.length - this.#first >= itemsMax || this.#bytes >= bytesMax) return false;
    if (this.#isPaused) {
      this.#bytes += item.bytes;
      this.#waiting.push(item);
    } else this.#spend(item, nowMs);
    return true;
  }

  #spend(item: Waiting, beganMs: number): void {
    try {
      if (this.#work(item, beganMs) === 'free') return;
    } catch (error) {
      item.onFailure(error);
    }
    this.#spentMs += this.#now() - beganMs;
    if (this.#spentMs < this.#limits.sliceMs) return;
    this.#isPaused = true;
    setImmediate(attempt, () => this.#goOn(), item.onFailure);
  }

  #goOn(): void {
    this.#isPaused = false;
    this.#spentMs = 0;
    while (!this.#isPaused) {
      const item = this.#waiting[this.#first];
      if (item === undefined) break;
      this.#waiting[this.#first] = undefined;
      this.#first += 1;
      this.#bytes -= item.bytes;
      this.#spend(item, this.#now());
    }
    // Shortens the list, at a cost that does not depend on the number of waiting items.
    if (2 * this.#first < this.#waiting.length) return;
    this.#waiting = this.#waiting.slice(this.#first);
    this.#first = 0;
  }
}
