import type { NatsConnection, Subscription } from 'nats';
import { followStatus } from '../../common/nats-libraries/connection-status.ts';
import { isSubscriptionLimit } from '../../common/nats-libraries/nats-errors.ts';
import { resubscriberOf } from '../../common/nats-libraries/resubscribing.ts';
import type { OnFailure } from '../../common/timing/timers.ts';

/*
 * Draws requests away from a silent member, whose subscriptions NATS keeps until its pings run out. NATS picks among the
 * subscriptions of a queue group, not among its clients. So a member that subscribes several times gets more requests,
 * and each request still reaches one member. A wrong weight only shifts load between members that serve.
 */

/**
 * The number of subscriptions to each subject, while a member has weight. One member takes the writes, and at least two
 * take the rest. The home of nine members must stay within the 100 subscriptions of docs/DEPLOY.md.
 */
export const WEIGHTS = { write: 13, read: 7, passedRead: 4, command: 3 } as const;

interface Repeated {
  readonly weight: number;
  readonly subscribe: () => Subscription;
  readonly extras: Subscription[];
}

/** Holds the extra subscriptions of a member. */
export class QueueWeight {
  readonly #connection: NatsConnection;
  readonly #onFailure: OnFailure;
  /** Without it, the member takes no weight: an extra subscription could take the place of a necessary one for good. */
  readonly #resubscribe: (() => void) | undefined;
  readonly #repeated = new Set<Repeated>();
  readonly #unfollow: () => void;
  /** `refused` lasts until the weight is no longer wanted. */
  #state: 'unwanted' | 'wanted' | 'refused' = 'unwanted';
  #isConnected = true;

  constructor(connection: NatsConnection, onFailure: OnFailure) {
    this.#connection = connection;
    this.#onFailure = onFailure;
    this.#resubscribe = resubscriberOf(connection);
    this.#unfollow = followStatus(connection, (status) => {
      if (status.type === 'disconnect') this.#onDisconnect();
      else if (status.type === 'reconnect') this.#onReconnect();
      else if (status.type === 'error' && isSubscriptionLimit(status, connection)) this.#onRefusal();
    });
  }

  /** Takes the weight, or gives it back. Requests that are on their way still arrive. */
  set(isWanted: boolean): void {
    if (isWanted === (this.#state !== 'unwanted')) return;
    this.#state = isWanted ? 'wanted' : 'unwanted';
    if (isWanted) this.#takeSoon();
    else this.#repeated.forEach(drainExtras);
  }

  /**
   * Repeats a subscription of the caller whenever the member has weight.
   * @returns a function that ends that. Requests that are on their way still arrive.
   */
  repeat(weight: number, subscribe: () => Subscription): () => void {
    const repeated = { weight, subscribe, extras: [] };
    this.#repeated.add(repeated);
    this.#takeSoon();
    return () => {
      this.#repeated.delete(repeated);
      drainExtras(repeated);
    };
  }

  stop(): void {
    this.set(false);
    this.#unfollow();
  }

  /** Lets the caller make all its necessary subscriptions first. */
  #takeSoon(): void {
    if (this.#state === 'wanted')
      Promise.resolve()
        .then(() => this.#take())
        .catch(this.#onFailure);
  }

  #take(): void {
    const isOpen = this.#isConnected && !this.#connection.isClosed() && !this.#connection.isDraining();
    if (this.#state !== 'wanted' || !isOpen || this.#resubscribe === undefined) return;
    for (const { weight, subscribe, extras } of this.#repeated)
      while (extras.length < weight - 1) extras.push(subscribe());
  }

  /** The next server may have a lower limit, so it gets the necessary subscriptions first. */
  #onDisconnect(): void {
    this.#isConnected = false;
    for (const { extras } of this.#repeated) for (const extra of extras.splice(0)) extra.unsubscribe();
  }

  #onReconnect(): void {
    this.#isConnected = true;
    this.#takeSoon();
  }

  /** The refused subscription may be a later one of this member, or of the service that embeds it. */
  #onRefusal(): void {
    if (![...this.#repeated].some(({ extras }) => extras.length > 0)) return;
    this.#state = 'refused';
    this.#repeated.forEach(drainExtras);
    this.#resubscribe?.();
  }
}

function drainExtras({ extras }: Repeated): void {
  // It fails if the subscription has ended already, as that of a closed connection has.
  for (const extra of extras.splice(0)) extra.drain().catch(() => undefined);
}
