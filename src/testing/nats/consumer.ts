import { isDeepStrictEqual } from 'node:util';
import { type ConsumerConfig, type ConsumerInfo, NANOSECONDS_PER_MS } from '../../client/decisions/jetstream.ts';
import type { Clock } from '../../common/ports.ts';
import { type Broker, expressionOf, type Published, statusMessage } from './broker.ts';

export interface StoredMessage extends Published {
  readonly sequence: number;
  readonly storedMs: number;
}

export interface PullRequest {
  readonly batch: number;
  /** In nanoseconds. */
  readonly expires: number;
}

interface ConsumerParts {
  readonly broker: Broker;
  readonly clock: Clock;
  /** Measures the delays of `-NAK`. */
  readonly delayClock: Clock;
  readonly stream: string;
  readonly name: string;
  readonly config: ConsumerConfig;
}

/** A message that was delivered and not acknowledged yet. */
interface Unacknowledged {
  readonly message: StoredMessage;
  /** The number of its deliveries. */
  times: number;
  /** Cancels the timer that makes it due again. */
  cancel?: () => void;
}

interface Pull {
  readonly batch: number;
  readonly timer: unknown;
  delivered: number;
}

const PULL_ENDED = 408;
const CONSUMER_DELETED = 409;
/** The defaults of JetStream. */
const UNACKNOWLEDGED_MAX = 1_000;
const ACK_WAIT_NS = 30_000 * NANOSECONDS_PER_MS;

/** A pull consumer of a `MemoryStream`. A pull ends once it has got some messages, and no more are waiting. */
export class MemoryConsumer {
  readonly #parts: ConsumerParts;
  readonly #filter: RegExp;
  readonly #created = new Date().toISOString();
  /** The messages that were never delivered. */
  readonly #new: Set<StoredMessage>;
  readonly #unacknowledged = new Map<number, Unacknowledged>();
  /** Those of them to deliver again, in that order. */
  readonly #due = new Set<Unacknowledged>();
  /** The pulls that wait for a message, by their inbox. */
  readonly #pulls = new Map<string, Pull>();
  #config: ConsumerConfig & { readonly max_ack_pending: number };
  #lastSequence: number;
  #deliveries = 0;

  constructor(
    parts: ConsumerParts,
    stream: { readonly messages: readonly StoredMessage[]; readonly lastSequence: number },
  ) {
    const { filter_subject = '>', opt_start_seq: start = stream.lastSequence + 1 } = parts.config;
    this.#parts = parts;
    this.#config = { max_ack_pending: UNACKNOWLEDGED_MAX, ...parts.config };
    this.#filter = expressionOf(filter_subject);
    this.#lastSequence = Math.min(start - 1, stream.lastSequence);
    this.#new = new Set(
      stream.messages.filter(({ subject, sequence }) => sequence >= start && this.#filter.test(subject)),
    );
  }

  get info(): ConsumerInfo {
    const [firstOpen = this.#lastSequence + 1] = this.#unacknowledged.keys();
    return {
      name: this.#parts.name,
      created: this.#created,
      config: this.#config,
      delivered: { stream_seq: this.#lastSequence },
      ack_floor: { stream_seq: firstOpen - 1 },
      num_pending: this.#new.size,
      num_ack_pending: this.#unacknowledged.size,
      num_waiting: this.#pulls.size,
    };
  }

  /**
   * Changes the limit of unacknowledged messages and the description. Returns false, and changes nothing, if other
   * settings differ.
   */
  update(given: ConsumerConfig): boolean {
    const config = { max_ack_pending: UNACKNOWLEDGED_MAX, ...given };
    const fixedIn = (all: ConsumerConfig) => ({ ...all, max_ack_pending: 0, description: '' });
    if (!isDeepStrictEqual(fixedIn(this.#config), fixedIn(config))) return false;
    this.#config = config;
    this.#servePulls();
    return true;
  }

  /** Takes a new message of the stream. */
  offer(message: StoredMessage): void {
    if (!this.#filter.test(message.subject)) return;
    this.#new.add(message);
    this.#servePulls();
  }

  /** Forgets a message that was removed from the stream. */
  withdraw(message: StoredMessage): void {
    this.#new.delete(message);
    this.acknowledge(message.sequence, '+ACK');
  }

  pull(inbox: string, { batch, expires }: PullRequest): void {
    const timer = this.#parts.clock.setTimeout(() => this.#endPull(inbox, PULL_ENDED), expires / NANOSECONDS_PER_MS);
    this.#pulls.set(inbox, { batch, timer, delivered: 0 });
    this.#servePulls();
  }

  acknowledge(sequence: number, kind: string): void {
    const open = this.#unacknowledged.get(sequence);
    if (open === undefined) return;
    if (kind === '+WPI') this.#awaitAcknowledgement(open);
    else if (kind === '-NAK') this.#due.add(open);
    else if (kind.startsWith('-NAK ')) this.#redeliver(open, this.#parts.delayClock, JSON.parse(kind.slice(5)).delay);
    else this.#finish(open);
    this.#servePulls();
  }

  /** Tells the waiting pulls that the consumer is deleted. */
  end(): void {
    for (const inbox of this.#pulls.keys()) this.#endPull(inbox, CONSUMER_DELETED);
    for (const { cancel } of this.#unacknowledged.values()) cancel?.();
  }

  #servePulls(): void {
    for (const [inbox, pull] of this.#pulls) {
      const isHeard = this.#parts.broker.hasSubscribers(inbox);
      if (isHeard) pull.delivered += this.#deliver(inbox, pull.batch - pull.delivered);
      const isServed = pull.delivered === pull.batch || (pull.delivered > 0 && this.#new.size === 0);
      if (isServed || !isHeard) this.#endPull(inbox, PULL_ENDED);
    }
  }

  /** Delivers up to a batch of messages. Returns their number. */
  #deliver(inbox: string, batch: number): number {
    const { broker, stream, name, config } = this.#parts;
    for (let count = 0; count < batch; count += 1) {
      const open = this.#takeNext();
      if (open === undefined) return count;
      const { sequence, storedMs } = open.message;
      open.times += 1;
      this.#lastSequence = Math.max(this.#lastSequence, sequence);
      this.#deliveries += 1;
      if (config.ack_policy === 'explicit') this.#awaitAcknowledgement(open);
      const place = `${open.times}.${sequence}.${this.#deliveries}.${storedMs}000000.${this.#new.size}`;
      broker.sendTo(inbox, { ...open.message, reply: `$JS.ACK.${stream}.${name}.${place}` });
    }
    return batch;
  }

  /** Takes a message that is due again, or else a new one, unless too many are unacknowledged. */
  #takeNext(): Unacknowledged | undefined {
    const [due] = this.#due;
    if (due !== undefined && this.#due.delete(due)) return due;
    const [message] = this.#unacknowledged.size < this.#config.max_ack_pending ? this.#new : [];
    return message !== undefined && this.#new.delete(message) ? { message, times: 0 } : undefined;
  }

  #awaitAcknowledgement(open: Unacknowledged): void {
    this.#unacknowledged.set(open.message.sequence, open);
    this.#redeliver(open, this.#parts.clock, this.#config.ack_wait ?? ACK_WAIT_NS);
  }

  #redeliver(open: Unacknowledged, clock: Clock, delayNs: number): void {
    open.cancel?.();
    const timer = clock.setTimeout(() => this.acknowledge(open.message.sequence, '-NAK'), delayNs / NANOSECONDS_PER_MS);
    open.cancel = () => clock.clearTimeout(timer);
  }

  #finish(open: Unacknowledged): void {
    open.cancel?.();
    this.#due.delete(open);
    this.#unacknowledged.delete(open.message.sequence);
  }

  #endPull(inbox: string, status: number): void {
    this.#parts.clock.clearTimeout(this.#pulls.get(inbox)?.timer);
    this.#pulls.delete(inbox);
    this.#parts.broker.publish(statusMessage(inbox, status));
  }
}
