import type { Message } from '../connection.ts';
import { type Acknowledgement, type Consumer, placeOf } from './consumers.ts';

/** The messages that one loop has fetched, and that JetStream expects it to acknowledge. */
export class Unacknowledged {
  readonly #consumer: Pick<Consumer, 'acknowledge'>;
  /** The messages that the loop has not got yet. */
  readonly #waiting: Message[] = [];
  /** The messages that it has got, by their sequences. If one comes again, either delivery settles both. */
  readonly #given = new Map<number, Message>();
  #movedMs = 0;
  #addedMs = 0;

  constructor(consumer: Pick<Consumer, 'acknowledge'>) {
    this.#consumer = consumer;
  }

  get size(): number {
    return this.#waiting.length + this.#given.size;
  }

  /** Whether the loop has got a message that it has not settled. */
  get isBusy(): boolean {
    return this.#given.size > 0;
  }

  /** The time since a message was last added or settled. */
  get stillMs(): number {
    return performance.now() - this.#movedMs;
  }

  /** The time for which the newest message has waited for the loop; 0 if none waits. */
  get waitedMs(): number {
    return this.#waiting.length === 0 ? 0 : performance.now() - this.#addedMs;
  }

  add(message: Message): void {
    this.#waiting.push(message);
    this.#addedMs = performance.now();
    this.#movedMs = this.#addedMs;
  }

  /** Returns the next message for the loop, if there is one. */
  give(): Message | undefined {
    const message = this.#waiting.shift();
    if (message !== undefined) this.#given.set(placeOf(message).sequence, message);
    return message;
  }

  /** Returns whether a message was given, and is neither settled nor given back. */
  isOpen(message: Message): boolean {
    return this.#given.has(placeOf(message).sequence);
  }

  settle(message: Message, as: Acknowledgement): void {
    this.#given.delete(placeOf(message).sequence);
    this.#movedMs = performance.now();
    this.#consumer.acknowledge([message], as);
  }

  /** Tells JetStream that all messages are still in progress. */
  hold(): void {
    this.#consumer.acknowledge([...this.#given.values(), ...this.#waiting], '+WPI');
  }

  /** Makes JetStream deliver the messages that the loop has not got, perhaps to others. */
  giveBackWaiting(): void {
    this.#consumer.acknowledge(this.#waiting.splice(0), '-NAK');
  }

  giveBackAll(): void {
    this.#consumer.acknowledge(this.#given.values(), '-NAK');
    this.#given.clear();
    this.giveBackWaiting();
  }
}
