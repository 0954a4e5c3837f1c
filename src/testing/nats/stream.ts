import type { ConsumerConfig } from '../../client/decisions/jetstream.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import type { Clock } from '../../common/ports.ts';
import { type Broker, expressionOf, type Published } from './broker.ts';
import { MemoryConsumer, type PullRequest, type StoredMessage } from './consumer.ts';

const NO_CONSUMER = { error: { code: 404, err_code: 10_014, description: 'consumer not found' } };
const NO_MESSAGE = { error: { code: 404, err_code: 10_037, description: 'no message found' } };
const DUPLICATE = { error: { code: 503, err_code: 10_077, description: 'maximum messages per subject exceeded' } };
const OTHER_SETTINGS = { error: { code: 500, err_code: 10_012, description: 'consumer can not be updated' } };

type MessageRequest = { readonly seq: number; readonly next_by_subj?: string } | { readonly last_by_subj: string };

/**
 * A JetStream stream that keeps the first message of each subject, as the stream of decisions does. It answers the
 * requests that the client sends. `test/faults/doubles/` compares it with JetStream.
 */
export class MemoryStream {
  readonly #broker: Broker;
  readonly #clock: Clock;
  readonly #delayClock: Clock;
  readonly #name: string;
  /** The messages by their subjects, in the order of their sequences. */
  readonly #messages = new Map<string, StoredMessage>();
  readonly #consumers = new Map<string, MemoryConsumer>();
  #created = 0;
  #lastStoredMs = 0;
  #lastSequence = 0;

  /** @param delayClock measures the delays of `-NAK`. Unlike `clock`, it may skip ahead without a loop losing messages. */
  constructor(broker: Broker, clock: Clock, name: string, subject: string, delayClock = clock) {
    this.#delayClock = delayClock;
    this.#broker = broker;
    this.#clock = clock;
    this.#name = name;
    broker.subscribe({ subject, receive: (message) => this.#answer(message.reply, this.#store(message)) });
    broker.subscribe({ subject: `$JS.ACK.${name}.>`, receive: (message) => this.#acknowledge(message) });
    const create = ({ config }: { config: ConsumerConfig }) => this.#create(config);
    this.#serve(`CONSUMER.CREATE.${name}`, create);
    this.#serve(`CONSUMER.DURABLE.CREATE.${name}.*`, create);
    this.#serve(`CONSUMER.INFO.${name}.*`, (_, consumer) => this.#consumers.get(consumer)?.info ?? NO_CONSUMER);
    this.#serve(`CONSUMER.DELETE.${name}.*`, (_, consumer) => this.#delete(consumer));
    this.#serve(`CONSUMER.MSG.NEXT.${name}.*`, (request: PullRequest, consumer, inbox) =>
      this.#consumers.get(consumer)?.pull(inbox, request),
    );
    this.#serve(`STREAM.MSG.GET.${name}`, (request: MessageRequest) => this.#get(request));
  }

  get messages(): readonly StoredMessage[] {
    return [...this.#messages.values()];
  }

  get consumers(): Iterable<MemoryConsumer> {
    return this.#consumers.values();
  }

  get lastSequence(): number {
    return this.#lastSequence;
  }

  /** Deletes a message, as a member does once its name is retired. The consumers keep their positions. */
  remove(message: StoredMessage): void {
    this.#messages.delete(message.subject);
    for (const consumer of this.consumers) consumer.withdraw(message);
  }

  /** Returns the message that a request asks for. */
  find(request: MessageRequest): StoredMessage | undefined {
    const isLast = 'last_by_subj' in request;
    const expression = expressionOf(isLast ? request.last_by_subj : (request.next_by_subj ?? '>'));
    if (isLast) return this.messages.findLast(({ subject }) => expression.test(subject));
    const next = this.messages.find(({ subject, sequence }) => sequence >= request.seq && expression.test(subject));
    return request.next_by_subj !== undefined || next?.sequence === request.seq ? next : undefined;
  }

  /** @param answer gets the body, the last token of the subject and the inbox. Returns the reply, if there is one. */
  #serve<Body>(verb: string, answer: (body: Body, last: string, inbox: string) => unknown): void {
    const receive = ({ subject, data, reply = '' }: Published) => {
      const body = answer(jsonIn(data) as Body, subject.slice(subject.lastIndexOf('.') + 1), reply);
      if (body !== undefined) this.#answer(reply, body);
    };
    this.#broker.subscribe({ subject: `$JS.API.${verb}`, receive });
  }

  #answer(reply: string | undefined, body: unknown): void {
    if (reply) this.#broker.publish({ subject: reply, data: Buffer.from(JSON.stringify(body)) });
  }

  #store(message: Published): object {
    if (this.#messages.has(message.subject)) return { ...DUPLICATE, stream: this.#name };
    this.#lastSequence += 1;
    // Readers rely on times that rise, and a test may set its clock back.
    this.#lastStoredMs = Math.max(this.#lastStoredMs, Date.now());
    const stored = { ...message, sequence: this.#lastSequence, storedMs: this.#lastStoredMs };
    this.#messages.set(stored.subject, stored);
    for (const consumer of this.consumers) consumer.offer(stored);
    return { stream: this.#name, seq: stored.sequence };
  }

  #get(request: MessageRequest): object {
    const message = this.find(request);
    if (message === undefined) return NO_MESSAGE;
    const { subject, sequence: seq, storedMs } = message;
    return { message: { subject, seq, time: new Date(storedMs).toISOString() } };
  }

  #create(config: ConsumerConfig): object {
    this.#created += 1;
    const name = config.durable_name ?? `ephemeral=${this.#created}`;
    const consumer =
      this.#consumers.get(name) ??
      new MemoryConsumer(
        { broker: this.#broker, clock: this.#clock, delayClock: this.#delayClock, stream: this.#name, name, config },
        this,
      );
    this.#consumers.set(name, consumer);
    return consumer.update(config) ? consumer.info : OTHER_SETTINGS;
  }

  #delete(name: string): object {
    this.#consumers.get(name)?.end();
    return this.#consumers.delete(name) ? { success: true } : NO_CONSUMER;
  }

  #acknowledge({ subject, data, reply }: Published): void {
    const [, , , consumer = '', , sequence] = subject.split('.');
    this.#consumers.get(consumer)?.acknowledge(Number(sequence), new TextDecoder().decode(data));
    if (reply) this.#broker.publish({ subject: reply, data: new Uint8Array() });
  }
}
