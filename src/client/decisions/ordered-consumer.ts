import type { Message } from '../connection.ts';
import { ephemeralAfter, withinStream } from './consumer-start.ts';
import { type Consumer, type Position, placeOf } from './consumers.ts';
import type { ConsumerInfo, JetStream } from './jetstream.ts';
import { SequenceReuse } from './sequence-reuse.ts';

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
    const position =
      this.reuse.last === undefined ? await withinStream(this.#stream, this.#subject, this.#position) : this.#position;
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
