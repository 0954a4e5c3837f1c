import type { NatsConnection } from 'nats';
import type { Message } from '../../../../src/client/connection.ts';
import { placeOf } from '../../../../src/client/decisions/consumers.ts';
import { type ConsumerConfig, type ConsumerInfo, JetStream } from '../../../../src/client/decisions/jetstream.ts';
import { streamAddressOf } from '../../../../src/common/contract/decisions-stream.ts';
import { EXPECTED_SEQUENCE_HEADER, MESSAGE_ID_HEADER, readyHeaders } from '../../../../src/common/contract/headers.ts';
import { subjectsOf } from '../../../../src/common/contract/subjects.ts';
import { natsFaultOf } from '../../../../src/common/nats-libraries/nats-errors.ts';

export const SUBJECTS = subjectsOf();
export const STREAM = streamAddressOf(SUBJECTS, undefined);
const PATIENT = { timeout: 60_000 };

/** One stream of decisions, real or not. Its answers leave out the names and times that a server chooses. */
export class StreamSide {
  /** The calls of the shipped client. */
  readonly client: JetStream;
  readonly #connection: NatsConnection;
  /** The names of the consumers, by the labels that both sides share. */
  readonly #names = new Map<string, string>();
  /** The last delivery of each message, by its consumer and sequence. */
  readonly #deliveries = new Map<string, Message>();

  /** Deletes a message, as the members do with a retired decision. */
  readonly retire: (sequence: number) => Promise<unknown>;

  constructor(connection: NatsConnection, retire: StreamSide['retire']) {
    this.retire = retire;
    this.#connection = connection;
    this.client = new JetStream(connection, STREAM);
  }

  /** Publishes as a member does. Which of its checks rejects a duplicate depends on the time since the original. */
  async publish(name: string, value: string, expectsNone: boolean): Promise<number | 'rejected'> {
    const expected = expectsNone ? `${EXPECTED_SEQUENCE_HEADER}: 0\r\n` : '';
    const headers = readyHeaders(`${MESSAGE_ID_HEADER}: ${SUBJECTS.messageIdOf(name)}\r\n${expected}`);
    const { data } = await this.#connection.request(SUBJECTS.decidedOf(name), value, { ...PATIENT, headers });
    const { error, duplicate, seq } = JSON.parse(textOf(data));
    return error !== undefined || duplicate ? 'rejected' : seq;
  }

  async create(label: string, config: ConsumerConfig): Promise<ConsumerInfo | 'refused'> {
    const info = await this.client.create(config).catch(() => 'refused' as const);
    if (info !== 'refused') this.#names.set(label, info.name);
    return info;
  }

  find(label: string): Promise<ConsumerInfo | undefined> {
    return this.client.find(this.#nameOf(label));
  }

  remove(label: string): Promise<void> {
    return this.client.remove(this.#nameOf(label));
  }

  /** Pulls as the client does, which waits for seconds if there is no message. */
  async pull(label: string, batch: number) {
    const messages: Message[] = [];
    const { isSound } = await this.client.pull(this.#nameOf(label), batch, (message) => messages.push(message) > 0);
    return { isSound, messages: messages.map((message) => this.#take(label, message)) };
  }

  /** Pulls where no message is expected, and returns the status that ends the pull at once. */
  async pullBriefly(label: string): Promise<number | undefined> {
    const subject = `${STREAM.api}.CONSUMER.MSG.NEXT.${STREAM.name}.${this.#nameOf(label)}`;
    const request = JSON.stringify({ batch: 1, no_wait: true, expires: 2_000_000 });
    const inbox = `_INBOX.pull.${crypto.randomUUID()}`;
    return await new Promise((resolve) => {
      const subscription = this.#connection.subscribe(inbox, {
        callback: (_, { headers }) => {
          subscription.unsubscribe();
          resolve(headers?.code);
        },
      });
      this.#connection.publish(subject, request, { reply: inbox });
    });
  }

  /** Resolves once a pull waits at the consumer. */
  async untilPulled(label: string): Promise<void> {
    while (Object(await this.find(label)).num_waiting === 0);
  }

  /** Acknowledges a message, and waits until the stream has taken that in. */
  async acknowledge(label: string, sequence: number, kind: string): Promise<void> {
    await this.#connection.request(this.#deliveries.get(`${label} ${sequence}`)?.reply ?? '', kind, PATIENT);
  }

  /** Asks for a delivered message as the client does. Returns the next sequence, and whether its time is the delivered one. */
  async nextFrom(label: string, sequence: number) {
    const { storedMs } = placeOf(this.#deliveries.get(`${label} ${sequence}`) as Message);
    const next = await this.client.nextFrom(sequence);
    return next?.sequence === sequence ? { sequence, isSame: next.storedMs === storedMs } : next?.sequence;
  }

  /** Returns whether a call of the API is answered. */
  answers(verb: string, body: object): Promise<unknown> {
    const asking = this.#connection.request(`${STREAM.api}.${verb}.${STREAM.name}`, JSON.stringify(body), PATIENT);
    return asking.then(() => true, natsFaultOf);
  }

  #take(label: string, message: Message) {
    const { sequence, delivery, pending } = placeOf(message);
    this.#deliveries.set(`${label} ${sequence}`, message);
    const { subject, data, headers, reply = '' } = message;
    const times = Number(reply.split('.').at(-5));
    return { sequence, delivery, times, pending, subject, value: textOf(data), id: headers?.get(MESSAGE_ID_HEADER) };
  }

  #nameOf(label: string): string {
    return this.#names.get(label) ?? label;
  }
}

function textOf(data: Uint8Array): string {
  return new TextDecoder().decode(data);
}
