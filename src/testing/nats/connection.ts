import { EventEmitter, on } from 'node:events';
import type { Connection, Message, MessageHeaders } from '../../client/connection.ts';
import { PAYLOAD_BYTES_DEFAULT } from '../../common/nats-libraries/sending.ts';
import type { Clock } from '../../common/ports.ts';
import { type Broker, NO_RESPONDERS, type Published } from './broker.ts';

type Payload = Uint8Array | string | undefined;
type Callback = (error: Error | null, message: Message) => void;

interface PublishOptions {
  readonly reply?: string | undefined;
  readonly headers?: MessageHeaders | undefined;
}

interface Waiter {
  readonly waitMs: number | undefined;
  readonly mayEnd: () => boolean;
  readonly onReply: (reply: Message) => void;
  readonly onEnd: () => void;
}

/** Builds an error as the package `nats` throws it. */
function natsError(code: '503' | 'TIMEOUT' | 'CONNECTION_CLOSED' | 'SUB_CLOSED' | 'MAX_PAYLOAD_EXCEEDED'): Error {
  return Object.assign(new Error(code), { name: 'NatsError', code });
}

/** A connection to a `Broker`, with those parts of a connection to NATS that clients and members use. */
export class MemoryConnection implements Connection {
  readonly info = { headers: true, max_payload: PAYLOAD_BYTES_DEFAULT };
  readonly #broker: Broker;
  readonly #clock: Clock;
  readonly #mayTimeOut: () => boolean;
  /** The functions that end the subscriptions. */
  readonly #endings = new Set<() => void>();
  readonly #closed = new Promise<void>((resolve) => this.#endings.add(resolve));
  #isClosed = false;
  /** The deliveries that wait while the connection is paused. */
  #held: (() => void)[] | undefined;

  /**
   * @param clock measures the timeouts of requests.
   * @param mayTimeOut returns whether a request whose time is up fails now. Otherwise it gets the same time again.
   */
  constructor(broker: Broker, clock: Clock, mayTimeOut = () => true) {
    this.#mayTimeOut = mayTimeOut;
    this.#broker = broker;
    this.#clock = clock;
  }

  publish(subject: string, payload: Payload = '', { reply, headers }: PublishOptions = {}): void {
    if (this.#isClosed) throw natsError('CONNECTION_CLOSED');
    const data = typeof payload === 'string' ? new TextEncoder().encode(payload) : payload;
    const headerBytes = headers === undefined ? 0 : Buffer.byteLength(String(headers));
    if (headerBytes + data.length > this.info.max_payload) throw natsError('MAX_PAYLOAD_EXCEEDED');
    this.#broker.publish({ subject, data, reply, headers }, this);
  }

  subscribe(subject: string, { queue, callback }: { queue?: string | undefined; callback?: Callback } = {}) {
    if (this.#isClosed) throw natsError('CONNECTION_CLOSED');
    const receive = (message: Published) => {
      if (this.#held !== undefined) this.#held.push(() => receive(message));
      else if (this.#endings.has(unsubscribe)) callback?.(null, this.#received(message));
    };
    const remove = this.#broker.subscribe({ subject, queue, client: this, receive });
    const { promise: closed, resolve: onEnded } = Promise.withResolvers<void>();
    const unsubscribe = () => {
      remove();
      this.#endings.delete(unsubscribe);
      onEnded();
    };
    this.#endings.add(unsubscribe);
    const drain = async () => {
      if (!this.#endings.has(unsubscribe)) throw natsError(this.#isClosed ? 'CONNECTION_CLOSED' : 'SUB_CLOSED');
      remove();
      await this.flush().finally(unsubscribe);
    };
    return { closed, unsubscribe, drain };
  }

  request(subject: string, payload?: Payload, options?: PublishOptions & { timeout: number }): Promise<Message> {
    return new Promise((resolve, reject) => {
      const stop = this.#ask(subject, payload, options, {
        waitMs: options?.timeout,
        mayEnd: this.#mayTimeOut,
        onReply: (reply) => {
          if (reply.headers?.code === NO_RESPONDERS) reject(natsError('503'));
          else resolve(reply);
          stop();
        },
        // A request that was sent may have started something, so a close counts as a timeout too.
        onEnd: () => reject(natsError('TIMEOUT')),
      });
    });
  }

  async requestMany(subject: string, payload?: Payload, options?: PublishOptions & { maxWait?: number }) {
    const events = new EventEmitter();
    const replies = on(events, 'reply');
    const emit = (reply?: Message) => void events.emit('reply', reply);
    const waiter = { waitMs: options?.maxWait, mayEnd: () => true, onReply: emit, onEnd: emit };
    const stop = this.#ask(subject, payload, options, waiter);
    async function* untilEnd(): AsyncGenerator<Message, void> {
      try {
        for await (const [reply] of replies) {
          if (reply === undefined) return;
          if (reply.headers?.code === NO_RESPONDERS) throw natsError('503');
          yield reply;
        }
      } finally {
        stop();
      }
    }
    return Object.assign(untilEnd(), { stop });
  }

  /** Resolves once all messages that are on their way to this connection have arrived. */
  async flush(): Promise<void> {
    const inbox = this.#broker.newInbox();
    await new Promise<void>((resolve) => {
      const { closed, unsubscribe } = this.subscribe(inbox, { callback: () => unsubscribe() });
      void closed.then(resolve);
      this.publish(inbox);
    });
  }

  /** Yields nothing, because the connection is never lost. */
  async *status(): AsyncGenerator<never, void> {}

  closed(): Promise<void> {
    return this.#closed;
  }

  isClosed(): boolean {
    return this.#isClosed;
  }

  isDraining(): boolean {
    return false;
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#endings) end();
  }

  get isPaused(): boolean {
    return this.#held !== undefined;
  }

  /** Holds back all messages for this connection, as if its process were frozen. */
  pause(): void {
    this.#held ??= [];
  }

  /** Delivers the messages that were held back. */
  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const deliver of held) deliver();
  }

  /**
   * Sends a request, and passes on its replies until the time is up or the connection is closed.
   * @returns a function that ends this early.
   */
  #ask(
    subject: string,
    payload: Payload,
    { reply = this.#broker.newInbox(), headers }: PublishOptions = {},
    { waitMs = 1_000, mayEnd, onReply, onEnd }: Waiter,
  ): () => void {
    const { closed, unsubscribe } = this.subscribe(reply, { callback: (_, message) => onReply(message) });
    try {
      this.publish(subject, payload, { reply, headers });
    } catch (error) {
      unsubscribe();
      throw error;
    }
    const onTimeUp = () => {
      if (mayEnd()) unsubscribe();
      else timer = this.#clock.setTimeout(onTimeUp, waitMs);
    };
    let timer = this.#clock.setTimeout(onTimeUp, waitMs);
    void closed.then(() => {
      this.#clock.clearTimeout(timer);
      onEnd();
    });
    return unsubscribe;
  }

  #received({ subject, data, reply = '', headers }: Published) {
    const respond = (payload?: Payload, options?: PublishOptions) => {
      if (reply !== '') this.publish(reply, payload, options);
      return reply !== '';
    };
    return { subject, data, reply, respond, ...(headers === undefined ? {} : { headers }) };
  }
}
