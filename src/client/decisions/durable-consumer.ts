import { BadInputError } from '../../common/contract/errors.ts';
import { respond } from '../../common/nats-libraries/sending.ts';
import type { Message } from '../connection.ts';
import { warn } from '../warning.ts';
import { bookmarkIn, withBookmark } from './bookmark.ts';
import { startAfter, withinStream } from './consumer-start.ts';
import { ACK_WAIT_MS, type Acknowledgement, type Consumer, type Position, placeOf } from './consumers.ts';
import { DeletedPending } from './deleted-pending.ts';
import {
  type ConsumerConfig,
  type ConsumerInfo,
  ENDING_TIMEOUT_MS,
  type JetStream,
  NANOSECONDS_PER_MS,
} from './jetstream.ts';
import { SequenceReuse } from './sequence-reuse.ts';

/** The default of JetStream for `max_ack_pending`. */
const UNACKNOWLEDGED_MAX = 1_000;

/** After a restart, nats-server 2.9 reports a slightly later time for the creation of a consumer. */
const CREATED_SLACK_MS = 1_000;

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
  #hasReceived = false;
  #closed: Promise<void> | undefined;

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
    if (this.#hasReceived) await this.#saveBookmark(info);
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
    this.#hasReceived = true;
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

  close(): Promise<void> {
    // The next loop with this name continues with the consumer.
    const save = async () => this.#saveBookmark(await this.#stream.find(this.#name, ENDING_TIMEOUT_MS));
    this.#closed ??= this.#hasReceived ? save().catch(() => undefined) : Promise.resolve();
    return this.#closed;
  }

  async #saveBookmark(info: ConsumerInfo | undefined): Promise<void> {
    const { last } = this.reuse;
    const config = info && last && withBookmark(info.config, last);
    if (config !== undefined) await this.#stream.updateIfQuick(config);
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
    const bookmark = known && bookmarkIn(known.config);
    // A consumer that reads another pattern is refused, and must stay.
    if (bookmark !== undefined && !this.#isOpen && known?.config.filter_subject === this.#subject) {
      this.reuse.note(bookmark);
      this.#createdMs = Date.parse(known.created);
    }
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
