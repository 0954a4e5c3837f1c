import type { Message } from '../connection.ts';
import { type ConsumerInfo, NANOSECONDS_PER_MS, type Stored } from './jetstream.ts';
import type { SequenceReuse } from './sequence-reuse.ts';

/** The time without a sign of life after which JetStream delivers a message again. */
export const ACK_WAIT_MS = 10_000;

/** An acknowledgement, in the words of JetStream: done, in progress, deliver again. */
export type Acknowledgement = '+ACK' | '+WPI' | '-NAK' | `-NAK ${string}`;

export function nakAfter(delayMs: number): Acknowledgement {
  return delayMs === 0 ? '-NAK' : `-NAK ${JSON.stringify({ delay: delayMs * NANOSECONDS_PER_MS })}`;
}

/** The position of a reader in a stream. */
export interface Consumer {
  /** The time for which an idle consumer needs no check. After it, the consumer must be opened again. */
  readonly freshMs: number;
  /** Tells whether the stream has lost its end. If so, the consumer must be opened again. */
  readonly reuse: SequenceReuse;
  /** The number of unacknowledged messages at which JetStream delivers no new ones. */
  readonly unacknowledgedMax: number;
  /** Whether other loops may share its messages. */
  readonly isShared: boolean;
  /** Replaces the position that it was given. Call it before `open`. */
  startAfter(position: Position): void;
  /** Creates the consumer if JetStream does not have it. An existing one continues at its position. */
  open(): Promise<ConsumerInfo>;
  /** Returns whether a message is the next one. If not, some were lost, and the consumer must be opened again. */
  takes(message: Message): boolean;
  acknowledge(messages: Iterable<Message>, as: Acknowledgement): void;
  /** Warns, once, if messages wait behind a limit that nobody has chosen. Never rejects. */
  warnIfFull(): Promise<void>;
  /** Returns whether a pull of any loop waits for a message. Never rejects. */
  hasWaitingPull(): Promise<boolean>;
  /** Makes JetStream forget the pulls that nobody listens to. Never rejects. */
  dropCancelledPulls(): Promise<void>;
  /** Deletes what JetStream keeps for this reader alone, or saves what the next one needs. Never rejects, and may be called again. */
  close(): Promise<void>;
}

/** The sequence of the last message before the position. Undefined stands for the end of the stream. */
export type Position = number | undefined;

/** The position of a message. */
interface Place extends Stored {
  /** How often the consumer has delivered this message. */
  readonly times: number;
  /** The number of the delivery by the consumer. */
  readonly delivery: number;
  /** The number of messages that the consumer has not delivered yet. */
  readonly pending: number;
}

/** Reads the position of a message from its acknowledgement subject. */
export function placeOf({ reply = '' }: Message): Place {
  // $JS.ACK.<stream>.<consumer>.<times delivered>.<sequence>.<delivery>.<time>.<pending>
  const tokens = reply.split('.');
  // Some servers insert a domain and an account before the stream.
  const [times, sequence, delivery, storedNs = '', pending] = tokens.slice(tokens.length > 9 ? 6 : 4);
  // A number cannot hold the nanoseconds exactly.
  const storedMs = Number(storedNs.slice(0, -6));
  return {
    times: Number(times),
    sequence: Number(sequence),
    delivery: Number(delivery),
    storedMs,
    pending: Number(pending),
  };
}
