import { type ConsumerConfig, type ConsumerInfo, NANOSECONDS_PER_MS } from '../../client/decisions/jetstream.ts';
import type { Clock } from '../../ports.ts';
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
  readonly stream: string;
  readonly name: string;
  readonly config: ConsumerConfig;
}

/** A message that was delivered and not acknowledged yet. */
interface Unacknowledged {
  readonly message: StoredMessage;
  /** The time from which it is delivered again. */
  dueMs: number;
}

const PULL_ENDED = 408;

/** A pull consumer of a `MemoryStream`. A pull ends as soon as it has got some messages. */
export class MemoryConsumer {
  readonly #parts: ConsumerParts;
  readonly #filter: RegExp;
  readonly #created = new Date().toISOString();
  /** The messages that were never delivered. */
  readonly #new: StoredMessage[];
  readonly #unacknowledged = new Map<number, Unacknowledged>();
  /** The pulls that wait for a message, by their inbox. */
  readonly #pulls = new Map<string, { readonly batch: number; readonly timer: unknown }>();
  #lastSequence: number;
  #deliveries = 0;

  /** @param messages the contents of the stream. */
  constructor(parts: ConsumerParts, messages: readonly StoredMessage[]) {
    const { filter_subject = '>', opt_start_seq = messages.length + 1 } = parts.config;
    this.#parts = parts;
    this.#filter = expressionOf(filter_subject);
    this.#lastSequence = Math.min(opt_start_seq - 1, messages.length);
    this.#new = messages.slice(this.#lastSequence).filter(({ subject }) => this.#filter.test(subject));
  }

  get info(): ConsumerInfo {
    const [firstOpen = this.#lastSequence + 1] = this.#unacknowledged.keys();
    return {
      name: this.#parts.name,
      created: this.#created,
      config: this.#parts.config,
      delivered: { stream_seq: this.#lastSequence },
      ack_floor: { stream_seq: firstOpen - 1 },
      num_pending: this.#new.length,
    };
  }

  /** Takes a new message of the stream. */
  offer(message: StoredMessage): void {
    if (!this.#filter.test(message.subject)) return;
    this.#new.push(message);
    this.#servePulls();
  }

  pull(inbox: string, { batch, expires }: PullRequest): void {
    const timer = this.#parts.clock.setTimeout(() => this.#endPull(inbox), expires / NANOSECONDS_PER_MS);
    this.#pulls.set(inbox, { batch, timer });
    this.#servePulls();
  }

  acknowledge(sequence: number, kind: string): void {
    const open = this.#unacknowledged.get(sequence);
    if (open === undefined) return;
    if (kind === '+WPI') open.dueMs = this.#dueMs();
    else if (kind === '-NAK') open.dueMs = 0;
    else this.#unacknowledged.delete(sequence);
    if (kind === '-NAK') this.#servePulls();
  }

  #servePulls(): void {
    for (const [inbox, { batch }] of this.#pulls) {
      if (!this.#parts.broker.hasSubscribers(inbox) || this.#deliver(inbox, batch) > 0) this.#endPull(inbox);
    }
  }

  /** Delivers the messages that are due again, then new ones. Returns their number. */
  #deliver(inbox: string, batch: number): number {
    const { broker, clock, stream, name, config } = this.#parts;
    const due = [...this.#unacknowledged.values()].filter(({ dueMs }) => dueMs <= clock.now());
    for (let count = 0; count < batch; count += 1) {
      const message = due[count]?.message ?? this.#new.shift();
      if (message === undefined) return count;
      const { sequence, storedMs } = message;
      if (config.ack_policy === 'explicit') this.#unacknowledged.set(sequence, { message, dueMs: this.#dueMs() });
      this.#lastSequence = Math.max(this.#lastSequence, sequence);
      this.#deliveries += 1;
      const place = `${sequence}.${this.#deliveries}.${storedMs}000000.${this.#new.length}`;
      broker.sendTo(inbox, { ...message, reply: `$JS.ACK.${stream}.${name}.1.${place}` });
    }
    return batch;
  }

  #endPull(inbox: string): void {
    this.#parts.clock.clearTimeout(this.#pulls.get(inbox)?.timer);
    this.#pulls.delete(inbox);
    this.#parts.broker.publish(statusMessage(inbox, PULL_ENDED));
  }

  #dueMs(): number {
    return this.#parts.clock.now() + (this.#parts.config.ack_wait ?? 0) / NANOSECONDS_PER_MS;
  }
}
