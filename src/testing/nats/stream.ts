import type { ConsumerConfig } from '../../client/decisions/jetstream.ts';
import { jsonIn } from '../../contract/json-bytes.ts';
import type { Clock } from '../../ports.ts';
import type { Broker, Published } from './broker.ts';
import { MemoryConsumer, type PullRequest, type StoredMessage } from './consumer.ts';

const NO_CONSUMER = { error: { code: 404, err_code: 10_014, description: 'consumer not found' } };
const NO_MESSAGE = { error: { code: 404, err_code: 10_037, description: 'no message found' } };

/**
 * A JetStream stream that keeps the first message of each subject, as the stream of decisions does. It answers the
 * requests that the client sends.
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
    broker.subscribe({ subject, receive: (message) => this.#store(message) });
    broker.subscribe({ subject: `$JS.ACK.${name}.>`, receive: (message) => this.#acknowledge(message) });
    const create = ({ config }: { config: ConsumerConfig }) => this.#create(config);
    this.#serve(`CONSUMER.CREATE.${name}`, create);
    this.#serve(`CONSUMER.DURABLE.CREATE.${name}.*`, create);
    this.#serve(`CONSUMER.INFO.${name}.*`, (_, consumer) => this.#consumers.get(consumer)?.info ?? NO_CONSUMER);
    this.#serve(`CONSUMER.DELETE.${name}.*`, (_, consumer) =>
      this.#consumers.delete(consumer) ? { success: true } : NO_CONSUMER,
    );
    this.#serve(`CONSUMER.MSG.NEXT.${name}.*`, (request: PullRequest, consumer, inbox) =>
      this.#consumers.get(consumer)?.pull(inbox, request),
    );
    this.#serve(`STREAM.MSG.GET.${name}`, ({ seq }: { seq: number }) => {
      const message = this.#messages[seq - 1];
      return message === undefined ? NO_MESSAGE : { message: { time: new Date(message.storedMs).toISOString() } };
    });
  }

  /** @param answer gets the body, the last token of the subject and the inbox. Returns the reply, if there is one. */
  #serve<Body>(verb: string, answer: (body: Body, last: string, inbox: string) => unknown): void {
    const receive = ({ subject, data, reply = '' }: Published) => {
      const body = answer(jsonIn(data) as Body, subject.slice(subject.lastIndexOf('.') + 1), reply);
      if (body !== undefined) this.#broker.publish({ subject: reply, data: Buffer.from(JSON.stringify(body)) });
    };
    this.#broker.subscribe({ subject: `$JS.API.${verb}`, receive });
  }

  #store(message: Published): void {
    if (this.#subjects.has(message.subject)) return;
    this.#subjects.add(message.subject);
    const stored = { ...message, sequence: this.#messages.length + 1, storedMs: Date.now() };
    this.#messages.push(stored);
    for (const consumer of this.#consumers.values()) consumer.offer(stored);
  }

  #create(config: ConsumerConfig): object {
    this.#created += 1;
    const name = config.durable_name ?? `ephemeral=${this.#created}`;
    const consumer =
      this.#consumers.get(name) ??
      new MemoryConsumer(
        { broker: this.#broker, clock: this.#clock, stream: this.#name, name, config },
        this.#messages,
      );
    this.#consumers.set(name, consumer);
    return consumer.info;
  }

  #acknowledge({ subject, data }: Published): void {
    const [, , , consumer = '', , sequence] = subject.split('.');
    this.#consumers.get(consumer)?.acknowledge(Number(sequence), new TextDecoder().decode(data));
  }
}
