import type { Clock } from '../../../common/ports.ts';

/** The longest that an item may expire late. One timer serves all items that are due within this time. */
const RESOLUTION_MS = 10;

/** A node in the linked list of items that have not expired. */
export interface Deadline<Item> {
  readonly item: Item;
  readonly dueMs: number;
  isRemoved: boolean;
  previous: Deadline<Item> | undefined;
  next: Deadline<Item> | undefined;
}

/**
 * Expires items after a fixed time, with one timer for all. They expire in the order in which they were
 * added, so a linked list makes adding and removing one cheap, however many there are.
 */
export class Deadlines<Item> {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #onExpired: (item: Item) => void;
  #first: Deadline<Item> | undefined;
  #last: Deadline<Item> | undefined;
  #armed = false;

  constructor(clock: Clock, timeoutMs: number, onExpired: (item: Item) => void) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#onExpired = onExpired;
  }

  /**
   * Adds an item.
   * @returns the deadline to remove it by.
   */
  add(item: Item): Deadline<Item> {
    const dueMs = this.#clock.now() + this.#timeoutMs;
    const deadline: Deadline<Item> = { item, dueMs, isRemoved: false, previous: this.#last, next: undefined };
    if (this.#last === undefined) this.#first = deadline;
    else this.#last.next = deadline;
    this.#last = deadline;
    if (!this.#armed) this.#arm(this.#timeoutMs);
    return deadline;
  }

  /** Removes an item, so that it does not expire. Does nothing if it has expired or was removed before. */
  remove(deadline: Deadline<Item>): void {
    if (deadline.isRemoved) return;
    deadline.isRemoved = true;
    const { previous, next } = deadline;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    // A removed node that is already old would keep its young neighbours alive until the next full collection.
    deadline.previous = undefined;
    deadline.next = undefined;
  }

  #arm(delayMs: number): void {
    this.#armed = true;
    this.#clock.setTimeout(() => this.#sweep(), delayMs);
  }

  #sweep(): void {
    this.#armed = false;
    const nowMs = this.#clock.now();
    const expired: Item[] = [];
    while (this.#first !== undefined && this.#first.dueMs <= nowMs) {
      expired.push(this.#first.item);
      this.remove(this.#first);
    }
    if (this.#first !== undefined) this.#arm(Math.max(RESOLUTION_MS, this.#first.dueMs - nowMs));
    for (const item of expired) this.#onExpired(item);
  }
}
