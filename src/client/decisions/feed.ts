import { SteleError } from '../../contract/errors.ts';
import { attempt } from '../../nats-libraries/guarded-callbacks.ts';
import type { Message } from '../connection.ts';
import { ACK_WAIT_MS, type Consumer, placeOf } from './consumers.ts';
import { isOffline, type JetStream } from './jetstream.ts';

/**
 * The number of messages to fetch at once. A slow loop fetches fewer, and leaves the rest to others who share its
 * work.
 */
const MESSAGES_MIN = 16;
const MESSAGES_MAX = 256;
/** The time that a loop should need for the messages that it fetched. */
const FETCHED_MS = 1_000;
/** The interval between signs of life for fetched messages. */
const HOLD_MS = ACK_WAIT_MS / 3;
const PAUSE_MS = 500;

/** Follows a stream for one loop, and survives the loss of the connection or the consumer. */
export class Feed {
  /** Resolves once the loop has received everything that the stream held. */
  readonly caughtUp: Promise<void>;
  readonly #stream: JetStream;
  readonly #consumer: Consumer;
  #name = '';
  /** The time at which to open the consumer again. */
  #dueMs = 0;
  /** Messages that were fetched and not processed yet. */
  readonly #held = new Set<Message>();
  /** Messages that the loop has passed, and has yet to acknowledge by hand. */
  readonly #passed = new Set<Message>();
  #end: { readonly error?: unknown } | undefined;
  /** Whether messages are being fetched. */
  #isFetching = false;
  #messagesMax = MESSAGES_MIN;
  #fetchedMs = 0;
  #wake: () => void = () => undefined;
  #holding: ReturnType<typeof setInterval> | undefined;
  /** The number of messages that have arrived. */
  #taken = 0;
  #sayCaughtUp: () => void = () => undefined;

  constructor(stream: JetStream, consumer: Consumer) {
    this.#stream = stream;
    this.#consumer = consumer;
    this.caughtUp = new Promise((resolve) => {
      this.#sayCaughtUp = resolve;
    });
  }

  /** Opens the consumer at its position, unless the loop has ended. */
  async open(): Promise<void> {
    if (this.#end !== undefined) return;
    try {
      const { name, num_pending } = await this.#consumer.open();
      this.#name = name;
      this.#dueMs = performance.now() + this.#consumer.freshMs;
      if (num_pending === 0) this.#sayCaughtUp();
    } catch (error) {
      // The caller may have ended the loop meanwhile, and then closed the connection.
      if (this.#end === undefined) throw error;
    }
  }

  /** Opens the consumer for the first time. Waits while it is offline; any other error is for the caller to see. */
  start(): Promise<void> {
    return this.#openDespite(isOffline);
  }

  /** Ends the loop, with the error if there is one. */
  end(end: { readonly error?: unknown } = {}): void {
    this.#end ??= end;
    clearInterval(this.#holding);
    void this.#consumer.close();
    this.#wake();
  }

  /**
   * Yields the messages. Those that were not acknowledged when the loop ends are delivered again.
   * @param ack with `auto`, asking for the next one acknowledges the last one, unless the loop has failed meanwhile.
   */
  async *messages(ack: 'auto' | 'manual' = 'auto'): AsyncGenerator<Message, void> {
    const unfollow = this.#stream.follow({
      // The server may return without the end of the stream, and reuse its sequences.
      onLost: () => {
        this.#dueMs = 0;
      },
      // The loop may be busy with a message for any time. It gets the error when it asks for the next one.
      onClosed: (error) => this.end({ error }),
    });
    const hold = () => this.#consumer.acknowledge([...this.#passed, ...this.#held], '+WPI');
    // If that fails, JetStream delivers the messages again.
    this.#holding = setInterval(attempt, HOLD_MS, hold, () => undefined);
    try {
      while (this.#end === undefined) {
        // The set also visits messages that arrive meanwhile.
        for (const message of this.#held) {
          if (this.#end !== undefined) break;
          yield message;
          this.#pass(message, ack);
        }
        await this.#more();
      }
      if ('error' in this.#end) throw this.#end.error;
    } finally {
      unfollow();
      this.end();
      this.#giveBack();
      await this.#consumer.close();
    }
  }

  /** Records that the loop has asked for the message after this one. */
  #pass(message: Message, ack: 'auto' | 'manual'): void {
    if (!this.#held.delete(message)) return;
    const hasFailed = this.#end !== undefined && 'error' in this.#end;
    if (ack === 'auto' && !hasFailed) this.finish(message);
    else this.#passed.add(message);
  }

  /** Acknowledges a message. */
  finish(message: Message): void {
    this.#held.delete(message);
    this.#passed.delete(message);
    this.#consumer.acknowledge([message], '+ACK');
    if (placeOf(message).pending === 0) this.#sayCaughtUp();
  }

  /** Waits until there is a message or the loop has ended. */
  async #more(): Promise<void> {
    while (this.#held.size === 0 && this.#end === undefined) {
      const woken = new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      if (!this.#isFetching) void this.#fetch();
      await woken;
    }
  }

  /** Fetches messages, which arrive one by one. */
  async #fetch(): Promise<void> {
    this.#isFetching = true;
    try {
      const isDue = (await this.#consumer.witness.provesDoubtedLoss()) || performance.now() >= this.#dueMs;
      if (isDue) await this.#openDespite(isRetryable);
      if (this.#end !== undefined) return;
      const taken = this.#taken;
      const { isSound, isVain } = await this.#stream.pull(this.#name, this.#fitMessagesMax(), this.#take);
      if (!isSound) this.#dueMs = 0;
      // The messages that were pending may have been retired and purged since.
      else if (this.#taken === taken) this.#sayCaughtUp();
      if (this.#end !== undefined) this.#giveBack();
      else if (isVain) await pause();
    } catch (error) {
      this.end({ error });
    } finally {
      this.#isFetching = false;
      this.#wake();
    }
  }

  /** Adjusts the number of messages to the time that the loop needed for the last ones. */
  #fitMessagesMax(): number {
    const nowMs = performance.now();
    const wished = this.#messagesMax * (nowMs - this.#fetchedMs < FETCHED_MS ? 2 : 0.5);
    this.#fetchedMs = nowMs;
    this.#messagesMax = Math.max(MESSAGES_MIN, Math.min(MESSAGES_MAX, wished));
    return this.#messagesMax;
  }

  readonly #take = (message: Message): boolean => {
    const isNext = this.#consumer.takes(message);
    this.#taken += 1;
    if (isNext) this.#held.add(message);
    else this.#dueMs = 0;
    this.#wake();
    return isNext;
  };

  /** Makes JetStream deliver the unprocessed messages again, perhaps to others. */
  #giveBack(): void {
    this.#consumer.acknowledge([...this.#passed, ...this.#held], '-NAK');
    this.#passed.clear();
    this.#held.clear();
  }

  /**
   * Opens the consumer, however long that takes.
   * @throws SteleError if waiting does not help.
   */
  async #openDespite(isPassing: (error: unknown) => boolean): Promise<void> {
    while (this.#end === undefined) {
      try {
        await this.open();
        return;
      } catch (error) {
        if (!isPassing(error)) throw error;
      }
      await pause();
    }
  }
}

function isRetryable(error: unknown): boolean {
  return error instanceof SteleError && error.isRetryable;
}

/** Waits for a random time, because everybody who lost the same server returns at the same moment. */
function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, PAUSE_MS * (0.5 + Math.random())));
}
