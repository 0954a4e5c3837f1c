import { SteleError } from '../../common/contract/errors.ts';
import { sleep } from '../../common/timing/timers.ts';
import type { Message } from '../connection.ts';
import { type Consumer, placeOf } from './consumers.ts';
import { ENDING_TIMEOUT_MS, isOffline, type JetStream, type PullEnd } from './jetstream.ts';
import { PullSize } from './pull-size.ts';
import type { Unacknowledged } from './unacknowledged.ts';

const PAUSE_MS = 500;

interface FetcherParts {
  readonly stream: JetStream;
  readonly consumer: Consumer;
  readonly unacknowledged: Unacknowledged;
  /** Called for each message that is fetched. */
  readonly onMessage: () => void;
  /** Called when the stream has no message for the consumer. */
  readonly onEmpty: () => void;
}

/** Pulls the messages of a consumer, and survives the loss of the connection or the consumer. */
export class Fetcher {
  readonly #parts: FetcherParts;
  readonly #size: PullSize;
  #name = '';
  /** The time at which to open the consumer again. */
  #dueMs = 0;
  /** The number of messages that have arrived. */
  #taken = 0;
  /** Whether the consumer had no further messages when it was last heard of. */
  #isEmpty = false;
  #pulling: Promise<unknown> | undefined;
  readonly #cancelling = new AbortController();
  #isStopped = false;

  constructor(parts: FetcherParts) {
    this.#parts = parts;
    this.#size = new PullSize(parts.consumer.isShared);
  }

  /** Resolves once no pull is open. */
  get pulled(): Promise<unknown> {
    return this.#pulling ?? Promise.resolve();
  }

  /** Opens the consumer at its position, unless the fetcher has stopped. */
  async open(): Promise<void> {
    if (this.#isStopped) return;
    try {
      const { name, num_pending } = await this.#parts.consumer.open();
      this.#name = name;
      this.#dueMs = performance.now() + this.#parts.consumer.freshMs;
      this.#isEmpty = false;
      if (num_pending === 0) this.#noteEmpty();
    } catch (error) {
      // The caller may have ended the loop meanwhile, and then closed the connection.
      if (!this.#isStopped) throw error;
    }
  }

  /** Opens the consumer for the first time. Waits while it is offline; any other error is for the caller to see. */
  start(): Promise<void> {
    return this.#openDespite(isOffline);
  }

  /** Makes the next fetch open the consumer again. */
  doubt(): void {
    this.#dueMs = 0;
  }

  /**
   * Fetches messages, which arrive one by one.
   * @throws SteleError if waiting does not help.
   */
  async fetch(): Promise<void> {
    const { consumer } = this.#parts;
    const isDue = (await consumer.reuse.provesDoubtedLoss()) || performance.now() >= this.#dueMs;
    if (isDue) await this.#openDespite(isRetryable);
    if (this.#isStopped) return;
    const taken = this.#taken;
    const pulling = this.#pull();
    this.#pulling = pulling;
    const { isSound, isVain } = await pulling;
    this.#pulling = undefined;
    if (!isSound) this.doubt();
    // The messages that were pending may have been retired and purged since.
    else if (this.#taken === taken) this.#noteEmpty();
    if (isVain && !this.#isStopped) await pause();
  }

  /** Begins no more pulls. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Cancels a pull that only waits, because it would take the messages that are given back. Any other one is left to
   * end by itself: messages on their way to a cancelled pull come again only after the consumer's `ack_wait`.
   * @returns undefined if there is nothing to wait for.
   */
  cancelIdlePull(): Promise<unknown> | undefined {
    if (this.#pulling === undefined || !(this.#isFull || this.#isEmpty)) return undefined;
    const cancel = () => {
      this.#cancelling.abort();
      return this.pulled;
    };
    return this.#isFull ? cancel() : this.#parts.stream.flush(ENDING_TIMEOUT_MS).then(cancel);
  }

  async #pull(): Promise<PullEnd> {
    const { stream, consumer } = this.#parts;
    const end = await stream.pull(this.#name, this.#size.next(), this.#take, this.#cancelling.signal);
    if (this.#cancelling.signal.aborted) await consumer.dropCancelledPulls();
    return end;
  }

  /** Whether JetStream sends no new message before one of the fetched ones is acknowledged. */
  get #isFull(): boolean {
    return this.#parts.unacknowledged.size >= this.#parts.consumer.unacknowledgedMax;
  }

  #noteEmpty(): void {
    this.#isEmpty = true;
    this.#size.noteIdle();
    this.#parts.onEmpty();
  }

  readonly #take = (message: Message): boolean => {
    const { consumer, unacknowledged, onMessage } = this.#parts;
    this.#taken += 1;
    this.#size.noteMessage();
    if (!consumer.takes(message)) return false;
    this.#isEmpty = placeOf(message).pending === 0;
    unacknowledged.add(message);
    onMessage();
    if (this.#isStopped && this.#isFull) this.#cancelling.abort();
    return true;
  };

  /**
   * Opens the consumer, however long that takes.
   * @throws SteleError if waiting does not help.
   */
  async #openDespite(isTransient: (error: unknown) => boolean): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.open();
        return;
      } catch (error) {
        if (!isTransient(error)) throw error;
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
  return sleep(PAUSE_MS * (0.5 + Math.random()));
}
