import { randomUUID } from 'node:crypto';
import type { Msg, NatsConnection, Subscription } from 'nats';
import { resubscriberOf } from '../../common/nats-libraries/resubscribing.ts';
import { send } from '../../common/nats-libraries/sending.ts';
import type { OnFailure } from '../../common/timing/timers.ts';
import { receiveOn } from './connection.ts';

const NO_RESPONDERS = 503;

/**
 * Sends requests whose answers share one subscription, which lasts while any of them waits. Outside its own inbox the
 * library subscribes for each request, and all NATS servers hear of that. It doubles the cost of a batch.
 */
export class SharedInbox {
  readonly #connection: NatsConnection;
  readonly #prefix: string;
  readonly #onFailure: OnFailure;
  readonly #waiting = new Map<string, (answer: Msg | undefined) => void>();
  #subscription: Subscription | undefined;
  #requests = 0;

  /** @param subjectOf returns a subject that ends in a token, and to which the connection may subscribe. */
  constructor(connection: NatsConnection, subjectOf: (token: string) => string, onFailure: OnFailure) {
    this.#connection = connection;
    this.#prefix = subjectOf(randomUUID());
    this.#onFailure = onFailure;
  }

  /** Returns the first answer, which may be a status of NATS. Undefined if none comes in time, or none can come. */
  async request(subject: string, payload: string, timeoutMs: number): Promise<Msg | undefined> {
    this.#subscription ??= this.#subscribe();
    const subscription = this.#subscription;
    this.#requests += 1;
    const reply = `${this.#prefix}.${this.#requests}`;
    let timer: ReturnType<typeof setTimeout> | undefined;
    try {
      const answer = await new Promise<Msg | undefined>((resolve, reject) => {
        this.#waiting.set(reply, resolve);
        timer = setTimeout(resolve, timeoutMs, undefined);
        // A process whose connection is closed need not wait for it.
        timer.unref();
        const failure = send(this.#connection, subject, payload, { reply });
        if (failure !== undefined) reject(failure);
      });
      // NATS may have refused the subscription at its limit. Requests that overlap would never make a new one.
      if (answer === undefined && !subscription.isClosed()) resubscriberOf(this.#connection)?.(subscription);
      return answer;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(reply);
      if (this.#waiting.size === 0) {
        this.#subscription?.unsubscribe();
        this.#subscription = undefined;
      }
    }
  }

  #subscribe(): Subscription {
    const receive = (answer: Msg) => this.#waiting.get(answer.subject)?.(answer);
    const subscription = receiveOn(this.#connection, `${this.#prefix}.*`, receive, this.#onFailure);
    // It also ends with the connection, or if NATS denies it.
    const giveUp = () => {
      if (this.#subscription === subscription) for (const resolve of this.#waiting.values()) resolve(undefined);
    };
    subscription.closed.then(giveUp, giveUp);
    return subscription;
  }
}

/** Returns whether an answer is the status with which NATS says that nobody subscribes to the request's subject. */
export function hasNoResponders(answer: Msg): boolean {
  return answer.headers?.code === NO_RESPONDERS;
}
