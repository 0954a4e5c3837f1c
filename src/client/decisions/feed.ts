import { BadInputError, SteleError } from '../../contract/errors.ts';
import { attempt } from '../../contract/way-in.ts';
import { onAbort } from '../abort.ts';
import type { Connection, Message } from '../connection.ts';
import type { DecisionsOptions } from '../options.ts';
import type { Decided, Decisions, KeptDecision } from '../outcomes.ts';
import { ACK_WAIT_MS, type Consumer, DurableConsumer, OrderedConsumer, type Position, placeOf } from './consumers.ts';
import { JetStream } from './jetstream.ts';
import { decidedIn, subscriptionOver, type Watched } from './watch.ts';

export interface Kept extends Watched {
  /** The name of the stream. */
  readonly stream: string;
  /** Converts a decision to the type that the caller expects, or throws. */
  readonly shape: (decided: Decided) => Promise<Decided>;
}

/** Reads the stream of decisions. Sends nothing before the loop begins. */
export function readDecisions(connection: Connection, kept: Kept, options: DecisionsOptions): Decisions {
  const { durable, from = 'start', signal } = options;
  signal?.throwIfAborted();
  const stream = new JetStream(connection, kept.stream);
  const position = positionOf(from);
  if (durable !== undefined) assertDurable(durable);
  const feed = new Feed(
    stream,
    durable === undefined
      ? new OrderedConsumer(stream, kept.subject, position)
      : new DurableConsumer(stream, durable, kept.subject, position),
  );
  const endAbort = onAbort(signal, () => feed.end({ error: signal?.reason }));
  const letGo = kept.hold(() => feed.end());
  return subscriptionOver(decisionsIn(feed, kept), () => {
    endAbort();
    letGo();
    feed.end();
  });
}

async function* decisionsIn(feed: Feed, { nameIn, decode, shape }: Kept): AsyncGenerator<KeptDecision, void> {
  await feed.open();
  for await (const message of feed.messages()) {
    const decided = decidedIn(message, nameIn, decode);
    // The message is not from a member.
    if (decided === undefined) continue;
    let shaped: Decided;
    try {
      shaped = await shape(decided);
    } catch (error) {
      // The error describes the decision, and a register never changes, so the next loop must skip it.
      feed.finish(message);
      throw error;
    }
    yield { ...shaped, sequence: placeOf(message).sequence };
  }
}

function positionOf(from: unknown): Position {
  if (from === 'now') return undefined;
  if (from === 'start') return 0;
  if (typeof from === 'number' && Number.isSafeInteger(from) && from >= 1) return from - 1;
  throw new BadInputError(
    `The option from is ${JSON.stringify(from)}. It must be "start", "now", or the sequence of a decision in the stream, from 1.`,
  );
}

function assertDurable(durable: unknown): void {
  if (typeof durable === 'string' && /^[A-Za-z0-9_-]{1,64}$/.test(durable)) return;
  throw new BadInputError(
    `The option durable is ${JSON.stringify(durable)}. It must be 1 to 64 characters of A-Z a-z 0-9 _ -, such as "billing".`,
  );
}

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
  #end: { readonly error?: unknown } | undefined;
  /** Whether messages are being fetched. */
  #isFetching = false;
  #messagesMax = MESSAGES_MIN;
  #fetchedMs = 0;
  #wake: () => void = () => undefined;
  #holding: ReturnType<typeof setInterval> | undefined;
  #sayCaughtUp: () => void = () => undefined;

  constructor(stream: JetStream, consumer: Consumer) {
    this.#stream = stream;
    this.#consumer = consumer;
    this.caughtUp = new Promise((resolve) => {
      this.#sayCaughtUp = resolve;
    });
  }

  /** Opens the consumer at its position. */
  async open(): Promise<void> {
    const { name, num_pending } = await this.#consumer.open();
    this.#name = name;
    this.#dueMs = performance.now() + this.#consumer.freshMs;
    if (num_pending === 0) this.#sayCaughtUp();
  }

  /** Ends the loop, with the error if there is one. */
  end(end: { readonly error?: unknown } = {}): void {
    this.#end ??= end;
    clearInterval(this.#holding);
    this.#wake();
  }

  /** Yields the messages. Asking for the next one acknowledges the last one. */
  async *messages(): AsyncGenerator<Message, void> {
    const unfollow = this.#stream.follow({
      // The server may return without the end of the stream, and reuse its sequences.
      onLost: () => {
        this.#dueMs = 0;
      },
      // The loop may be busy with a message for any time. It gets the error when it asks for the next one.
      onClosed: (error) => this.end({ error }),
    });
    const hold = () => this.#consumer.acknowledge(this.#held, '+WPI');
    // If that fails, JetStream delivers the messages again.
    this.#holding = setInterval(attempt, HOLD_MS, hold, () => undefined);
    try {
      while (this.#end === undefined) {
        // The set also visits messages that arrive meanwhile.
        for (const message of this.#held) {
          if (this.#end !== undefined) break;
          yield message;
          this.finish(message);
        }
        await this.#more();
      }
      if ('error' in this.#end) throw this.#end.error;
    } finally {
      unfollow();
      this.end();
      this.#giveBack();
    }
  }

  /** Acknowledges a message. */
  finish(message: Message): void {
    this.#held.delete(message);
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
      if (performance.now() >= this.#dueMs) await this.#reopen();
      if (this.#end !== undefined) return;
      const { isSound, isVain } = await this.#stream.pull(this.#name, this.#fitMessagesMax(), this.#take);
      if (!isSound) this.#dueMs = 0;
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
    if (isNext) this.#held.add(message);
    else this.#dueMs = 0;
    this.#wake();
    return isNext;
  };

  /** Makes JetStream deliver the unprocessed messages again, perhaps to others. */
  #giveBack(): void {
    this.#consumer.acknowledge(this.#held, '-NAK');
    this.#held.clear();
  }

  /**
   * Opens the consumer again, however long that takes.
   * @throws SteleError if waiting does not help.
   */
  async #reopen(): Promise<void> {
    while (this.#end === undefined) {
      try {
        await this.open();
        return;
      } catch (error) {
        if (!(error instanceof SteleError && error.isRetryable)) throw error;
      }
      await pause();
    }
  }
}

/** Waits for a random time, because everybody who lost the same server returns at the same moment. */
function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, PAUSE_MS * (0.5 + Math.random())));
}
