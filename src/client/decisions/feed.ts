import { attempt } from '../../common/timing/timers.ts';
import type { Message } from '../connection.ts';
import { ACK_WAIT_MS, type Consumer, nakAfter, placeOf } from './consumers.ts';
import { Fetcher } from './fetcher.ts';
import type { JetStream } from './jetstream.ts';
import { Unacknowledged } from './unacknowledged.ts';

/** The interval between signs of life for fetched messages. */
const HOLD_MS = ACK_WAIT_MS / 3;
/** The time for which a loop may wait for a message without settling any, before it may get a warning. */
const STUCK_MS = 20_000;
/** The time for which fetched messages wait for their loop, before an idle loop may have them. */
const SHARE_MS = 1_000;

/** Follows a stream for one loop. It takes messages, then it may drain, and then it ends. */
export class Feed {
  /** Resolves once the loop has received everything that the stream held. */
  readonly caughtUp: Promise<void>;
  readonly #stream: JetStream;
  readonly #consumer: Consumer;
  readonly #unacknowledged: Unacknowledged;
  readonly #fetcher: Fetcher;
  readonly #passed = new WeakSet<Message>();
  #drained: Promise<void> | undefined;
  #end: { readonly error?: unknown } | undefined;
  #released: Promise<void> | undefined;
  #isLooping = false;
  #isFetching = false;
  #wakeLoop: () => void = () => undefined;
  #wakeDrain: () => void = () => undefined;
  #unfollow: () => void = () => undefined;
  #holding: ReturnType<typeof setInterval> | undefined;
  #sharing: ReturnType<typeof setInterval> | undefined;
  #sayCaughtUp: () => void = () => undefined;

  constructor(stream: JetStream, consumer: Consumer) {
    this.#stream = stream;
    this.#consumer = consumer;
    this.#unacknowledged = new Unacknowledged(consumer);
    this.#fetcher = new Fetcher({
      stream,
      consumer,
      unacknowledged: this.#unacknowledged,
      onMessage: () => this.#wakeLoop(),
      onEmpty: () => this.#sayCaughtUp(),
    });
    this.caughtUp = new Promise((resolve) => {
      this.#sayCaughtUp = resolve;
    });
  }

  /** See `Fetcher.open`. */
  open(): Promise<void> {
    return this.#fetcher.open();
  }

  /** See `Fetcher.start`. */
  start(): Promise<void> {
    return this.#fetcher.start();
  }

  /**
   * Yields the messages. Those that were not acknowledged when the feed ends are delivered again.
   * @param ack with `auto`, asking for the next one acknowledges the last one, unless the loop has failed meanwhile.
   */
  async *messages(ack: 'auto' | 'manual' = 'auto'): AsyncGenerator<Message, void> {
    if (this.#isTaking) this.#begin();
    try {
      while (this.#isTaking) {
        const message = this.#unacknowledged.give();
        if (message === undefined) {
          await this.#more();
          continue;
        }
        yield message;
        if (ack === 'auto') this.#pass(message);
      }
      if (this.#hasFailed) throw this.#end?.error;
    } finally {
      this.#isLooping = false;
      // Only manual acknowledgements can follow the loop.
      if (this.#drained === undefined || (ack === 'auto' && this.#unacknowledged.isBusy)) this.end();
      if (this.#end !== undefined) await this.#release();
    }
  }

  /** Returns whether a message was acknowledged because the loop asked for the next one. */
  wasPassed(message: Message): boolean {
    return this.#passed.has(message);
  }

  ack(message: Message): void {
    this.#unacknowledged.settle(message, '+ACK');
    this.#wakeDrain();
    if (placeOf(message).pending === 0) this.#sayCaughtUp();
  }

  /** Has a message delivered again after a delay, unless it was given back already. */
  nak(message: Message, delayMs: number): void {
    if (this.#unacknowledged.isOpen(message)) this.#unacknowledged.settle(message, nakAfter(delayMs));
    this.#wakeDrain();
  }

  get isDraining(): boolean {
    return this.#drained !== undefined && this.#end === undefined;
  }

  /** Ends the loop, and ends the feed once the messages that the loop has got are settled. */
  drain(): Promise<void> {
    this.#drained ??= this.#drain();
    return this.#drained;
  }

  /** Ends the loop and the feed, with the error if there is one. */
  end(end: { readonly error?: unknown } = {}): void {
    this.#end ??= end;
    this.#fetcher.stop();
    clearInterval(this.#holding);
    clearInterval(this.#sharing);
    void this.#consumer.close();
    this.#wakeLoop();
    this.#wakeDrain();
    // A loop may be busy with a message, which it acknowledges by asking for the next one.
    if (!this.#isLooping) void this.#release();
  }

  get #isTaking(): boolean {
    return this.#end === undefined && this.#drained === undefined;
  }

  get #hasFailed(): boolean {
    return this.#end !== undefined && 'error' in this.#end;
  }

  #begin(): void {
    this.#isLooping = true;
    this.#unfollow = this.#stream.follow({
      // The server may return without the end of the stream, and reuse its sequences.
      onLost: () => this.#fetcher.doubt(),
      // The loop may be busy with a message for any time. It gets the error when it asks for the next one.
      onClosed: (error) => this.end({ error }),
    });
    const hold = () => this.#unacknowledged.hold();
    // If that fails, JetStream delivers the messages again.
    this.#holding = setInterval(attempt, HOLD_MS, hold, () => undefined);
    const share = () => this.#share();
    if (this.#consumer.isShared) this.#sharing = setInterval(attempt, SHARE_MS, share, () => undefined);
  }

  #pass(message: Message): void {
    if (this.#hasFailed || !this.#unacknowledged.isOpen(message)) return;
    this.#passed.add(message);
    this.ack(message);
  }

  /** Waits until there may be a message, or the loop may have ended. */
  #more(): Promise<void> {
    return new Promise((resolve) => {
      this.#wakeLoop = resolve;
      if (!this.#isFetching) void this.#fetch();
    });
  }

  async #fetch(): Promise<void> {
    this.#isFetching = true;
    try {
      if (this.#unacknowledged.isBusy && this.#unacknowledged.stillMs >= STUCK_MS) await this.#consumer.warnIfFull();
      await this.#fetcher.fetch();
      if (this.#end !== undefined) this.#unacknowledged.giveBackWaiting();
    } catch (error) {
      this.end({ error });
    } finally {
      this.#isFetching = false;
      this.#wakeLoop();
    }
  }

  /**
   * Gives back the messages that wait behind a slow one, if another loop is idle. A loop without such a neighbor keeps
   * them, so their order and their counts of deliveries stay as they are.
   */
  async #share(): Promise<void> {
    // An open pull of this loop would count as an idle loop, and would get the messages again.
    const isSlow = () => this.#isTaking && !this.#isFetching && this.#unacknowledged.waitedMs >= SHARE_MS;
    if (isSlow() && (await this.#consumer.hasWaitingPull()) && isSlow()) this.#unacknowledged.giveBackWaiting();
  }

  async #drain(): Promise<void> {
    this.#fetcher.stop();
    this.#wakeLoop();
    await (this.#fetcher.cancelIdlePull() ?? this.#fetcher.pulled);
    this.#unacknowledged.giveBackWaiting();
    while (this.#end === undefined && this.#unacknowledged.isBusy)
      await new Promise<void>((resolve) => (this.#wakeDrain = resolve));
    // The caller may close the connection next.
    if (!this.#hasFailed) await this.#stream.flush();
    this.end();
    if (this.#hasFailed) throw this.#end?.error;
    await this.#consumer.close();
  }

  /** Gives back all that is not acknowledged. Never rejects. */
  #release(): Promise<void> {
    const release = async () => {
      this.#unfollow();
      const cancelled = this.#fetcher.cancelIdlePull();
      if (cancelled !== undefined) await cancelled;
      this.#unacknowledged.giveBackAll();
      await this.#consumer.close();
    };
    this.#released ??= release();
    return this.#released;
  }
}
