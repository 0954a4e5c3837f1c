import { headers, type Msg, type NatsConnection, type Subscription } from 'nats';
import { readyHeaders } from '../../../../src/common/contract/headers.ts';
import { natsFaultOf } from '../../../../src/common/nats-libraries/nats-errors.ts';
import { PAYLOAD_BYTES_DEFAULT } from '../../../../src/common/nats-libraries/sending.ts';
import { Dice } from '../../simulation/dice.ts';
import type { Connect } from './networks.ts';

/** A call, or the messages that it caused. */
export interface Answered {
  readonly topic: string;
  readonly call: string;
  readonly answer: unknown;
}

const CLIENTS = 3;
const STEPS = 60;
const SUBJECTS = ['a', 'a.b', 'a.c', 'a.b.c', 'b.b', 'a=b/c', 'ab'];
const PATTERNS = [...SUBJECTS, '*', '>', 'a.*', 'a.>', '*.b', '*.*.c', 'a*'];
const HEADERS = [null, 'plain', 'ready'] as const;
/** Reaches a subscriber that never answers. */
const SILENT = 'silent';
const PATIENT_MS = 60_000;

/** Makes the random calls of a seed to core NATS. They depend on the seed alone, never on an answer. */
export async function callCore(connect: Connect, seed: number): Promise<Answered[]> {
  const clients = await Promise.all(Array.from({ length: CLIENTS + 1 }, connect));
  try {
    return await new CoreCalls(connect, clients, seed).run();
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

class CoreCalls {
  readonly #connect: Connect;
  /** The last one only listens to `SILENT`. */
  readonly #clients: NatsConnection[];
  readonly #dice: Dice;
  readonly #prefix: string;
  readonly #answers: Answered[] = [];
  readonly #subscriptions: Subscription[] = [];
  /** The messages of this step, by their receiver. */
  #received: Record<string, string[]> = {};
  #caller = 0;

  constructor(connect: Connect, clients: NatsConnection[], seed: number) {
    this.#connect = connect;
    this.#clients = clients;
    this.#dice = new Dice(seed);
    this.#prefix = `seed-${seed}.`;
  }

  async run(): Promise<Answered[]> {
    this.#clients[CLIENTS]?.subscribe(SILENT, { callback: () => undefined });
    await this.#settle();
    const common = [this.#subscribe, this.#publish, this.#publish, this.#request];
    const steps = [...common, ...common, this.#unsubscribe, this.#requestMany, this.#rare];
    for (let step = 0; step < STEPS; step += 1) {
      this.#caller = this.#dice.below(CLIENTS);
      await this.#dice.pick(steps).call(this);
      await this.#settle();
    }
    await this.#share();
    await this.#reuse();
    return this.#answers;
  }

  get #client(): NatsConnection {
    return this.#clients[this.#caller] as NatsConnection;
  }

  #rare(): Promise<void> {
    return this.#dice.pick([this.#timeOut, this.#reconnect, this.#close, this.#drain, this.#fill]).call(this);
  }

  /** Subscribes, and answers every request. Any subscriber of a queue group may get a message, so they count as one, in any order. */
  async #subscribe(): Promise<void> {
    const [pattern, queue] = [this.#dice.pick(PATTERNS), this.#dice.pick([null, null, '', 'q1', 'q2'])];
    const receiver = queue || `subscription ${this.#subscriptions.length}`;
    const client = `client ${this.#caller}`;
    const callback = (_: unknown, message: Msg) => {
      // Any subscription of a client may be told that there are no responders.
      const key = message.headers?.code === 503 ? client : receiver;
      const all = [...(this.#received[key] ?? []), JSON.stringify(this.#shown(message))];
      this.#received[key] = key === queue ? all.sort() : all;
      if (message.reply?.startsWith('_INBOX.')) message.respond(message.data, { headers: headersOf('answer') });
    };
    await this.#call('subscribing', `${receiver} to ${pattern}`, () => {
      const options = queue === null ? { callback } : { callback, queue };
      this.#subscriptions.push(this.#client.subscribe(this.#prefix + pattern, options));
    });
  }

  /** Ends a subscription of its own while a message is on its way there, or an earlier one, which may have ended. */
  async #unsubscribe(): Promise<void> {
    const way = this.#dice.pick(['unsubscribe', 'drain'] as const);
    const index = this.#dice.below(this.#subscriptions.length + 2);
    const earlier = this.#subscriptions[index];
    await this.#call('unsubscribing', `${way} ${earlier ? index : 'with a message under way'}`, async () => {
      if (earlier !== undefined) return await earlier[way]();
      let count = 0;
      const subscription = this.#client.subscribe('own', { callback: () => void count++ });
      this.#client.publish('own');
      await subscription[way]();
      await this.#client.flush();
      return count;
    });
  }

  /** Publishes a few messages at once. */
  async #publish(): Promise<void> {
    const messages = Array.from({ length: 1 + this.#dice.below(3) }, () => ({
      subject: this.#dice.pick(SUBJECTS),
      bytes: this.#dice.pick([0, 1, 300]),
      header: this.#dice.pick(HEADERS),
      reply: this.#dice.chance(0.3) ? this.#dice.pick(SUBJECTS) : undefined,
    }));
    await this.#call('publishing', JSON.stringify(messages), () => {
      for (const [index, { subject, bytes, header, reply }] of messages.entries()) {
        const data = new Uint8Array(bytes).fill(index + 1);
        const options = {
          ...(header && { headers: headersOf(header) }),
          ...(reply && { reply: this.#prefix + reply }),
        };
        this.#client.publish(this.#prefix + subject, data, options);
      }
    });
  }

  /** Publishes about as much as NATS carries. */
  async #fill(): Promise<void> {
    for (const spare of [-1, 0, 100]) {
      const header = this.#dice.pick(HEADERS);
      await this.#call('the largest payload', `${spare} bytes to spare, headers: ${header}`, () => {
        const data = new Uint8Array(PAYLOAD_BYTES_DEFAULT - spare);
        this.#client.publish(SILENT, data, header ? { headers: headersOf(header) } : {});
      });
    }
  }

  async #request(): Promise<void> {
    const subject = this.#dice.pick(SUBJECTS);
    const inbox = this.#dice.chance(0.5) ? { noMux: true, reply: `_INBOX.own.${this.#answers.length}` } : {};
    await this.#call('a request', `${subject} ${JSON.stringify(inbox)}`, async () => {
      const options = { timeout: PATIENT_MS, headers: headersOf('plain'), ...inbox };
      return contentOf(await this.#client.request(this.#prefix + subject, 'question', options));
    });
  }

  async #requestMany(): Promise<void> {
    const [subject, noMux] = [this.#dice.pick(SUBJECTS), this.#dice.chance(0.5)];
    await this.#call('a request for many answers', `${subject}, noMux: ${noMux}`, async () => {
      const replies = await this.#client.requestMany(this.#prefix + subject, 'all', { maxWait: PATIENT_MS, noMux });
      const stopping = this.#roundTrips().then(() => (replies as unknown as { stop(): void }).stop());
      const all: unknown[] = [];
      try {
        for await (const reply of replies) all.push(contentOf(reply));
      } finally {
        await stopping;
      }
      return all;
    });
  }

  #timeOut(): Promise<void> {
    return this.#call('a timeout', '', () => this.#client.request(SILENT, '', { timeout: 1 }));
  }

  async #reconnect(): Promise<void> {
    await this.#call('reconnecting', '', async () => {
      const statuses = this.#client.status()[Symbol.asyncIterator]();
      await this.#client.reconnect();
      const types: string[] = [];
      while (types.at(-1) !== 'reconnect') types.push((await statuses.next()).value.type);
      return types.filter((type) => type === 'disconnect' || type === 'reconnect');
    });
  }

  async #drain(): Promise<void> {
    await this.#call('draining a connection', '', () => this.#client.drain());
    await this.#client.close();
    await this.#close();
  }

  /** Closes a connection with a request in flight, uses it again, and replaces it. */
  async #close(): Promise<void> {
    const client = this.#client;
    const asking = this.#call('closing', 'a request', () => client.request(SILENT, '', { timeout: PATIENT_MS }));
    await this.#roundTrips();
    await this.#leave(client);
    await asking;
    await this.#call('closing', 'closed', async () => [await client.closed(), client.isClosed()]);
    await this.#call('closing', 'publish', () => client.publish(SILENT));
    await this.#call('closing', 'subscribe', () => client.subscribe(SILENT));
    await this.#call('closing', 'request', () => client.request(SILENT));
    await this.#call('closing', 'requestMany', () => client.requestMany(SILENT));
    await this.#call('closing', 'flush', () => client.flush());
    this.#clients[this.#caller] = await this.#connect();
  }

  /** Closes a connection, and waits until the server has dropped its subscriptions. */
  async #leave(client: NatsConnection): Promise<void> {
    if (client.isClosed()) return;
    const subject = `leaving.${this.#answers.length}`;
    client.subscribe(subject, { callback: () => undefined });
    await client.flush();
    await client.close();
    const witness = this.#clients[CLIENTS] as NatsConnection;
    const isGone = (error: unknown) => natsFaultOf(error) === 'no-responders';
    while (!(await witness.request(subject, '', { timeout: 20 }).catch(isGone)));
  }

  #share(): Promise<void> {
    return this.#call('sharing within a queue group', '', async () => {
      const busy = new Set<number>();
      for (const one of [1, 2]) this.#client.subscribe('work', { queue: 'q', callback: () => void busy.add(one) });
      for (let count = 0; count < 100; count += 1) this.#client.publish('work');
      await this.#roundTrips();
      return busy.size;
    });
  }

  #reuse(): Promise<void> {
    return this.#call('changing a payload after publishing it', '', async () => {
      const [data, received] = [Uint8Array.of(1), [] as number[]];
      this.#client.subscribe('reused', { callback: (_, message) => void received.push(...message.data) });
      this.#client.publish('reused', data);
      data.fill(2);
      await this.#roundTrips();
      return received;
    });
  }

  async #call(topic: string, what: string, call: () => unknown): Promise<void> {
    const answer = await (async () => call())().catch((error: unknown) => ({ fault: natsFaultOf(error) }));
    this.#answers.push({ topic, call: `client ${this.#caller}: ${topic} ${what}`, answer });
  }

  async #settle(): Promise<void> {
    await this.#roundTrips();
    this.#answers.push({ topic: 'the messages that arrive', call: '', answer: this.#received });
    this.#received = {};
  }

  /** Waits until messages have reached the server and their subscribers, and the answers have come back. */
  async #roundTrips(): Promise<void> {
    for (let hop = 0; hop < 4; hop += 1) {
      await Promise.all(this.#clients.map((client) => client.isClosed() || client.flush()));
    }
  }

  #shown(message: Msg): unknown {
    const reply = message.reply?.startsWith('_INBOX.') ? 'an inbox' : message.reply;
    return { subject: message.subject, reply, ...contentOf(message) };
  }
}

function headersOf(kind: 'plain' | 'ready' | 'answer') {
  if (kind === 'ready') return readyHeaders('Kind: ready\r\nOther: a: b\r\n');
  const plain = headers();
  plain.set('Kind', kind);
  return plain;
}

function contentOf({ data, headers: all }: Msg) {
  const values = ['Kind', 'kind', 'Other'].map((name) => all?.get(name));
  return { data: Buffer.from(data).toString('hex', 0, 8), bytes: data.length, code: all?.code, values };
}
