import { BadInputError } from '../../contract/errors.ts';
import { respond } from '../../nats-libraries/sending.ts';
import type { Message } from '../connection.ts';
import { warn } from '../warning.ts';
import { DeletedPending } from './deleted-pending.ts';
import {
  type ConsumerConfig,
  type ConsumerInfo,
  ENDING_TIMEOUT_MS,
  type JetStream,
  NANOSECONDS_PER_MS,
  type Stored,
} from './jetstream.ts';
import { SequenceReuse } from './sequence-reuse.ts';

/** The time without a sign of life after which JetStream delivers a message again. */
export const ACK_WAIT_MS = 10_000;
/** The time without a pull after which JetStream forgets an ordered consumer. */
const INACTIVE_MS = 60_000;

/** The default of JetStream for `max_ack_pending`. */
const UNACKNOWLEDGED_MAX = 1_000;

/** After a restart, nats-server 2.9 reports a slightly later time for the creation of a consumer. */
const CREATED_SLACK_MS = 1_000;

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
  /** Deletes whatever JetStream keeps for this reader alone. Never rejects, and may be called again. */
  close(): Promise<void>;
}

/** The sequence of the last message before the position. Undefined stands for the end of the stream. */
export type Position = number | undefined;

/**
 * A consumer that JetStream keeps under a name, with the messages that were processed. Everybody who uses the name
 * shares it.
 */
export class DurableConsumer implements Consumer {
  /** Limits what is read again if the consumer is deleted. */
  readonly freshMs = 30_000;
  readonly isShared = true;
  readonly reuse: SequenceReuse;
  readonly #stream: JetStream;
  readonly #deleted: DeletedPending;
  readonly #name: string;
  readonly #subject: string;
  /** The position at which to create the consumer. Everything before it was processed. */
  #position: Position;
  #isOpen = false;
  #hasWarned = false;
  #createdMs = 0;
  /** How far the consumer had delivered when it was last opened. */
  #delivered: number | undefined;
  readonly #chosenMax: number | undefined;
  /** The `max_ack_pending` that the consumer was last seen with. It gets the same if it is created again. */
  #knownMax: number | undefined;

  constructor(stream: JetStream, name: string, subject: string, from: Position, unacknowledgedMax?: number) {
    this.#chosenMax = unacknowledgedMax;
    this.reuse = new SequenceReuse(stream);
    this.#stream = stream;
    this.#deleted = new DeletedPending(stream, subject);
    this.#name = name;
    this.#subject = subject;
    this.#position = from;
  }

  get unacknowledgedMax(): number {
    return this.#knownMax !== undefined && this.#knownMax > 0 ? this.#knownMax : Number.POSITIVE_INFINITY;
  }

  startAfter(position: Position): void {
    this.#position = position;
  }

  async open(): Promise<ConsumerInfo> {
    const info = (await this.#find()) ?? (await this.#create());
    this.#assertOurs(info.config);
    await this.#adoptMax(info.config);
    const { stream_seq: floor } = info.ack_floor;
    // JetStream reports 0 until the first message was processed, wherever the consumer began.
    this.#position = this.#isOpen ? Math.max(this.#position ?? 0, floor) : floor;
    this.#isOpen = true;
    this.#createdMs = Date.parse(info.created);
    const isStuck = info.num_pending > 0 && info.delivered.stream_seq === this.#delivered;
    this.#delivered = info.delivered.stream_seq;
    // If that fails, the next opening tries again.
    if (isStuck) await this.#deleted.acknowledge(info).catch(() => undefined);
    return info;
  }

  takes(message: Message): boolean {
    this.reuse.note(placeOf(message));
    return true;
  }

  acknowledge(messages: Iterable<Message>, as: Acknowledgement): void {
    // If the connection is closed, JetStream delivers the messages again.
    for (const message of messages) respond(message, new TextEncoder().encode(as));
  }

  async warnIfFull(): Promise<void> {
    if (this.#chosenMax !== undefined || this.#hasWarned) return;
    const info = await this.#stream.find(this.#name).catch(() => undefined);
    if (info?.config.max_ack_pending !== UNACKNOWLEDGED_MAX) return;
    if (info.num_pending === 0 || info.num_ack_pending < UNACKNOWLEDGED_MAX) return;
    this.#hasWarned = true;
    warn(
      `The durable consumer ${this.#name} has ${info.num_ack_pending} unacknowledged decisions, so JetStream holds back the other ${info.num_pending} until some are acknowledged. Call ack() sooner, or set the option unacknowledgedMax.`,
    );
  }

  async hasWaitingPull(): Promise<boolean> {
    const info = await this.#stream.find(this.#name).catch(() => undefined);
    return info !== undefined && info.num_waiting > 0;
  }

  /** If nats-server 2.9.10 finds only such a pull for a message that is given back, it keeps that for `ack_wait`. */
  async dropCancelledPulls(): Promise<void> {
    // The server checks its pulls when it is asked about the consumer.
    await this.#stream.find(this.#name, ENDING_TIMEOUT_MS).catch(() => undefined);
  }

  async close(): Promise<void> {
    // The next loop with this name continues with the consumer.
  }

  /** Sets the chosen limit, but only once, so that loops with different limits do not take turns. */
  async #adoptMax(config: ConsumerConfig): Promise<void> {
    const chosen = this.#knownMax === undefined ? this.#chosenMax : undefined;
    // A request to create a consumer that exists changes its settings, and keeps its position.
    if (chosen !== undefined && chosen !== config.max_ack_pending)
      await this.#stream.create({ ...config, max_ack_pending: chosen });
    this.#knownMax = chosen ?? config.max_ack_pending;
  }

  /** Finds the consumer. If the stream has reused sequences, the consumer would skip those messages, so it is deleted. */
  async #find(): Promise<ConsumerInfo | undefined> {
    const known = await this.#stream.find(this.#name);
    if (!(await this.reuse.provesLoss())) return known;
    // Another user of the name may have deleted it and created a new one.
    const isStale = known !== undefined && Date.parse(known.created) <= this.#createdMs + CREATED_SLACK_MS;
    if (isStale) await this.#stream.remove(this.#name);
    this.reuse.forget();
    this.#position = 0;
    return isStale ? undefined : known;
  }

  async #create(): Promise<ConsumerInfo> {
    const max = this.#knownMax ?? this.#chosenMax;
    try {
      const info = await this.#stream.create({
        durable_name: this.#name,
        filter_subject: this.#subject,
        ack_policy: 'explicit',
        ack_wait: ACK_WAIT_MS * NANOSECONDS_PER_MS,
        ...(max !== undefined && { max_ack_pending: max }),
        ...startAfter(await withinStream(this.#stream, this.#subject, this.#position)),
      });
      this.#position = info.delivered.stream_seq;
      this.#isOpen = true;
      return info;
    } catch (error) {
      // Another reader may have created it at the same moment.
      const theirs = await this.#stream.find(this.#name);
      if (theirs === undefined) throw error;
      return theirs;
    }
  }

  #assertOurs({ filter_subject: subject, ack_policy, deliver_subject }: ConsumerConfig): void {
    if (subject === this.#subject && ack_policy === 'explicit' && deliver_subject === undefined) return;
    throw new BadInputError(
      `The durable consumer ${this.#name} already exists. It reads ${subject ?? 'all subjects'} or has other settings. Choose another name.`,
    );
  }
}

/** A consumer that reads a stream in order, for one loop, and keeps its position itself. */
export class OrderedConsumer implements Consumer {
  /** Only the next message shows that one was lost on the way, and a quiet stream may have no next one. */
  readonly freshMs = 60_000;
  readonly isShared = false;
  readonly unacknowledgedMax = Number.POSITIVE_INFINITY;
  readonly reuse: SequenceReuse;
  readonly #stream: JetStream;
  readonly #subject: string;
  #position: Position;
  /** The number of messages that the present consumer has delivered. */
  #delivered = 0;
  /** The name that JetStream gave the present consumer. */
  #name: string | undefined;
  #closed: Promise<void> | undefined;

  constructor(stream: JetStream, subject: string, from: Position) {
    this.reuse = new SequenceReuse(stream);
    this.#stream = stream;
    this.#subject = subject;
    this.#position = from;
  }

  startAfter(position: Position): void {
    this.#position = position;
  }

  async open(): Promise<ConsumerInfo> {
    await this.#discard();
    if (await this.reuse.provesLoss()) {
      // The stream has lost its end. It is unknown which messages replaced it, so everything is read again.
      this.reuse.forget();
      this.#position = 0;
    }
    const position = this.reuse.hasReceived
      ? this.#position
      : await withinStream(this.#stream, this.#subject, this.#position);
    const info = await this.#stream.create(ephemeralAfter(position, this.#subject));
    this.#name = info.name;
    // The loop may have ended while JetStream created the consumer.
    if (this.#closed !== undefined) await this.#discard();
    this.#delivered = 0;
    this.#position = info.delivered.stream_seq;
    return info;
  }

  takes(message: Message): boolean {
    const place = placeOf(message);
    if (place.delivery !== this.#delivered + 1) return false;
    this.#delivered = place.delivery;
    this.#position = place.sequence;
    this.reuse.note(place);
    return true;
  }

  acknowledge(): void {
    // JetStream expects no acknowledgement, and delivers nothing twice.
  }

  async warnIfFull(): Promise<void> {
    // It has no limit.
  }

  async hasWaitingPull(): Promise<boolean> {
    return false;
  }

  async dropCancelledPulls(): Promise<void> {
    // It gives nothing back.
  }

  close(): Promise<void> {
    this.#closed ??= this.#discard();
    return this.#closed;
  }

  /** Deletes the present consumer. A stream allows only so many, and JetStream keeps an idle one for a minute. */
  async #discard(): Promise<void> {
    const name = this.#name;
    this.#name = undefined;
    if (name !== undefined) await this.#stream.discard(name);
  }
}

/** Returns the settings of a consumer without a name, which JetStream forgets when nobody uses it. */
function ephemeralAfter(position: Position, subject: string): ConsumerConfig {
  return {
    filter_subject: subject,
    ack_policy: 'none',
    inactive_threshold: INACTIVE_MS * NANOSECONDS_PER_MS,
    mem_storage: true,
    num_replicas: 1,
    ...startAfter(position),
  };
}

/**
 * Limits a position to the end of the stream. A position beyond it comes from a stream that has lost messages since,
 * and the decisions that take their sequences must not be skipped. nats-server 2.9 does this by itself; 2.15 does not.
 */
async function withinStream(stream: JetStream, subject: string, position: Position): Promise<Position> {
  if (position === undefined || position === 0) return position;
  // Readers need no permission to ask for the state of the stream, but a new consumer shows where it ends.
  const { name, delivered } = await stream.create(ephemeralAfter(undefined, subject));
  await stream.discard(name);
  return Math.min(position, delivered.stream_seq);
}

function startAfter(position: Position): Pick<ConsumerConfig, 'deliver_policy' | 'opt_start_seq'> {
  if (position === undefined) return { deliver_policy: 'new' };
  return { deliver_policy: 'by_start_sequence', opt_start_seq: position + 1 };
}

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
