import { isDeepStrictEqual } from 'node:util';
import { jsonIn } from '../../contract/json-bytes.ts';
import type { Clock } from '../../ports.ts';
import { type Broker, expressionOf, type Published } from './broker.ts';
import { type ConsumerSettings, MemoryConsumer, type PullRequest, type StoredMessage } from './consumer.ts';

const NO_CONSUMER = { error: { code: 404, err_code: 10_014, description: 'consumer not found' } };
const NO_MESSAGE = { error: { code: 404, err_code: 10_037, description: 'no message found' } };
const DUPLICATE = { error: { code: 503, err_code: 10_077, description: 'maximum messages per subject exceeded' } };
const OTHER_SETTINGS = { error: { code: 500, err_code: 10_012, description: 'consumer can not be updated' } };

type MessageRequest = { readonly seq: number } | { readonly last_by_subj: string };

/**
 * A JetStream stream that keeps the first message of each subject, as the stream of decisions does. It answers the
 * requests that the client sends. `test/doubles/` compares it with JetStream.
 */
export class MemoryStream {
  readonly #broker: Broker;
  readonly #clock: Clock;
  readonly #name: string;
  readonly #messages: StoredMessage[] = [];
  readonly #subjects = new Set<string>();
  readonly #consumers = new Map<string, MemoryConsumer>();
  #created = 0;

  constructor(broker: Broker, clock: Clock, name: string, subject: string) {
    this.#broker = broker;
    this.#clock = clock;
    this.#name = name;
    broker.subscribe({ subject, receive: (message) => this.#answer(message.reply, this.#store(message)) });
    broker.subscribe({ subject: `$JS.ACK.${name}.>`, receive: (message) => this.#acknowledge(message) });
    const create = ({ config }: { config: ConsumerSettings }) => this.#create(config);
    this.#serve(`CONSUMER.CREATE.${name}`, create);
    this.#serve(`CONSUMER.DURABLE.CREATE.${name}.*`, create);
    this.#serve(`CONSUMER.INFO.${name}.*`, (_, consumer) => this.#consumers.get(consumer)?.info ?? NO_CONSUMER);
    this.#serve(`CONSUMER.DELETE.${name}.*`, (_, consumer) => this.#delete(consumer));
    this.#serve(`CONSUMER.MSG.NEXT.${name}.*`, (request: PullRequest, consumer, inbox) =>
      this.#consumers.get(consumer)?.pull(inbox, request),
    );
    this.#serve(`STREAM.MSG.GET.${name}`, (request: MessageRequest) => this.#get(request));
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
    if (this.#subjects.has(message.subject)) return DUPLICATE;
    this.#subjects.add(message.subject);
    const stored = { ...message, sequence: this.#messages.length + 1, storedMs: Date.now() };
    this.#messages.push(stored);
    for (const consumer of this.#consumers.values()) consumer.offer(stored);
    return { stream: this.#name, seq: stored.sequence };
  }

  #get(request: MessageRequest): object {
    const message = 'seq' in request ? this.#messages[request.seq - 1] : this.#lastOn(request.last_by_subj);
    if (message === undefined) return NO_MESSAGE;
    return { message: { seq: message.sequence, time: new Date(message.storedMs).toISOString() } };
  }

  #lastOn(pattern: string): StoredMessage | undefined {
    const expression = expressionOf(pattern);
    return this.#messages.findLast(({ subject }) => expression.test(subject));
  }

  #create(config: ConsumerSettings): object {
    this.#created += 1;
    const name = config.durable_name ?? `ephemeral=${this.#created}`;
    const consumer =
      this.#consumers.get(name) ??
      new MemoryConsumer(
        { broker: this.#broker, clock: this.#clock, stream: this.#name, name, config },
        this.#messages,
      );
    this.#consumers.set(name, consumer);
    return isDeepStrictEqual(consumer.info.config, config) ? consumer.info : OTHER_SETTINGS;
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
