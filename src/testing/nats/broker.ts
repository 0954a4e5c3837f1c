import type { MessageHeaders } from '../../client/connection.ts';

/** A message as it is published. */
export interface Published {
  readonly subject: string;
  readonly data: Uint8Array;
  readonly reply?: string | undefined;
  readonly headers?: MessageHeaders | undefined;
}

export interface Subscriber {
  readonly subject: string;
  /** A message reaches one subscriber of each queue group. */
  readonly queue?: string | undefined;
  /** The connection that it belongs to. The server's own subscribers have none. */
  readonly client?: object;
  readonly receive: (message: Published) => void;
}

export const NO_RESPONDERS = 503;

/** Builds a message of the server itself, which has a status and no payload. */
export function statusMessage(subject: string, code: number): Published {
  return { subject, data: new Uint8Array(), headers: { code, get: () => '' } };
}

/** Routes messages by their subjects, as one NATS server does. It loses none, and keeps their order. */
export class Broker {
  readonly #deliver: (delivery: () => void) => void;
  /** The subscribers without wildcards, by subject. Each request in flight has one. */
  readonly #literal = new Map<string, Set<Subscriber>>();
  readonly #wild = new Map<Subscriber, RegExp>();
  #inboxes = 0;

  /** @param deliver runs a delivery later, in the order of the calls. */
  constructor(deliver: (delivery: () => void) => void) {
    this.#deliver = deliver;
  }

  newInbox(): string {
    this.#inboxes += 1;
    return `_INBOX.${this.#inboxes}`;
  }

  /**
   * Adds a subscriber.
   * @returns a function that removes it. Messages that are on their way still arrive.
   */
  subscribe(subscriber: Subscriber): () => void {
    const { subject } = subscriber;
    if (/[*>]/.test(subject)) {
      this.#wild.set(subscriber, expressionOf(subject));
      return () => void this.#wild.delete(subscriber);
    }
    const all = this.#literal.get(subject) ?? new Set();
    this.#literal.set(subject, all.add(subscriber));
    return () => {
      if (all.delete(subscriber) && all.size === 0) this.#literal.delete(subject);
    };
  }

  /** Publishes a message. If nobody listens to a request, its sender is told so. */
  publish(message: Published, sender?: object): void {
    const { subject, reply } = message;
    if (this.sendTo(subject, message) || !reply) return;
    const inbox = this.#subscribersOf(reply).find(({ client, queue }) => client === sender && !queue);
    if (inbox !== undefined) this.#deliver(() => inbox.receive(statusMessage(reply, NO_RESPONDERS)));
  }

  /**
   * Sends a message to the subscribers of a subject, which may differ from its own, as in the answer to a pull.
   * @returns whether there are any.
   */
  sendTo(subject: string, message: Published): boolean {
    const subscribers = this.#subscribersOf(subject);
    const queues = new Set<string>();
    for (const { queue, receive } of subscribers) {
      if (queue && queues.has(queue)) continue;
      if (queue) queues.add(queue);
      // Senders reuse their buffers, and receivers may change what they get.
      const copy = { ...message, data: new Uint8Array(message.data) };
      this.#deliver(() => receive(copy));
    }
    return subscribers.length > 0;
  }

  hasSubscribers(subject: string): boolean {
    return this.#subscribersOf(subject).length > 0;
  }

  #subscribersOf(subject: string): readonly Subscriber[] {
    const subscribers = [...(this.#literal.get(subject) ?? [])];
    for (const [subscriber, expression] of this.#wild) if (expression.test(subject)) subscribers.push(subscriber);
    return subscribers;
  }
}

/** Returns the expression that matches the same subjects as one with wildcards. */
export function expressionOf(subject: string): RegExp {
  const tokens = subject.split('.').map((token) => WILDCARDS.get(token) ?? token.replaceAll(/\W/g, '\\$&'));
  return new RegExp(`^${tokens.join('\\.')}$`);
}

const WILDCARDS: ReadonlyMap<string, string> = new Map([
  ['*', '[^.]+'],
  ['>', '.+'],
]);
