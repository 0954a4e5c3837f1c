import type { Msg, MsgHdrs, NatsConnection, ServicesAPI, Subscription } from 'nats';
import { ERROR_CODE_HEADER, ERROR_HEADER, readyHeaders } from '../../contract/headers.ts';
import { followClosed } from '../../nats-libraries/connection-status.ts';
import { listen } from '../../nats-libraries/guarded-callbacks.ts';
import type { OnFailure } from '../../timing/timers.ts';
import type { Replies, ServiceReply } from './reply.ts';
import { type NatsService, ProtocolService, type ServiceOptions } from './services-protocol.ts';

/**
 * The NATS library answers the requests of the services protocol (`$SRV.PING`, `$SRV.INFO`, `$SRV.STATS`)
 * itself. If NATS refuses such an answer, the library rejects a promise that nobody handles, which ends the
 * process. It also has no way to remove an endpoint and add it again. So the library receives a connection
 * that sends these answers through `Replies`, like all others, and whose subscriptions can be switched on and
 * off.
 */

const VERBS = '$SRV.';

export interface Guards {
  readonly connection: NatsConnection;
  readonly replies: Replies;
  /** Receives errors that the library threw for a message. */
  readonly onFailure: OnFailure;
  /** Returns the switch for the endpoint on a subject, or undefined if the endpoint is always on. */
  readonly switchOf: (subject: string) => Switch | undefined;
}

/** Adds a NATS service that no failed answer can end. */
export async function addGuardedService(guards: Guards, options: ServiceOptions): Promise<NatsService> {
  let unfollow: () => unknown = () => undefined;
  const closed = new Promise<void>((resolve) => {
    unfollow = followClosed(guards.connection, () => resolve());
  });
  // The library offers no other way to create a service over a connection that is not its own. A test fails
  // if a later version closes this way. `@nats-io/nats-core` has no services.
  const Services = guards.connection.services?.constructor as
    | (new (
        connection: NatsConnection,
      ) => ServicesAPI)
    | undefined;
  const connection = guarded(guards, closed);
  const service = await (Services === undefined
    ? new ProtocolService(connection, options, guards.onFailure)
    : new Services(connection).add(options));
  void service.stopped.finally(unfollow);
  return service;
}

/**
 * Wraps the connection of a service.
 * @param closed resolves once the connection is closed, and is released when the service has stopped.
 */
function guarded({ connection, replies, onFailure, switchOf }: Guards, closed: Promise<void>): NatsConnection {
  const subscribe: NatsConnection['subscribe'] = (subject, { callback = () => undefined, ...options } = {}) => {
    const answering: typeof callback = (error, message) =>
      callback(error, error === null ? answered(message, replies) : message);
    const all = { ...options, callback: subject.startsWith(VERBS) ? answering : callback };
    const begin = () => listen(connection, subject, all, onFailure);
    return switchOf(subject)?.subscription(begin) ?? begin();
  };
  return new Proxy(connection, {
    get(target, key) {
      if (key === 'subscribe') return subscribe;
      if (key === 'closed') return () => closed;
      const member: unknown = Reflect.get(target, key, target);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}

/** Returns the same message, but sends its answer through `replies`. */
function answered(message: Msg, replies: Replies): Msg {
  const respond = (payload: Uint8Array = new Uint8Array(0), options: { headers?: MsgHdrs } = {}) => {
    replies.send(message, { payload, ...options, ifTooLarge: (bytesMax) => shorter(payload, bytesMax, 1) });
    return true;
  };
  return Object.create(message, { respond: { value: respond } });
}

/** Returns the same answer with fewer endpoints. It keeps the first one, which has the status of the member. */
function shorter(payload: Uint8Array, bytesMax: number, endpoints: number): ServiceReply {
  const body = JSON.parse(Buffer.from(payload).toString()) as { readonly endpoints?: readonly unknown[] };
  const kept = { ...body, ...(body.endpoints === undefined ? {} : { endpoints: body.endpoints.slice(0, endpoints) }) };
  return {
    payload: endpoints < 0 ? new Uint8Array(0) : Buffer.from(JSON.stringify(kept)),
    headers: readyHeaders(
      `${ERROR_CODE_HEADER}: 413\r\n${ERROR_HEADER}: This answer is incomplete, because it is larger than the ${bytesMax} bytes that NATS carries (max_payload).\r\n`,
    ),
    ...(endpoints < 0 ? {} : { ifTooLarge: () => shorter(payload, bytesMax, endpoints - 1) }),
  };
}

/**
 * Switches several subscriptions on and off together. For the NATS services library, a switched subscription
 * never ends. So its endpoint stays visible in `nats micro`, whether or not it receives anything.
 */
export class Switch {
  readonly #subscriptions = new Set<SwitchedSubscription>();
  #isOn = false;

  /**
   * Creates a subscription that can be switched.
   * @param begin subscribes.
   */
  subscription(begin: () => Subscription): Subscription {
    const subscription = new SwitchedSubscription(begin);
    this.#subscriptions.add(subscription);
    // Subscribe now, so that a missing permission shows when the member starts, not when the endpoint is
    // needed.
    subscription.turn(true);
    subscription.turn(this.#isOn);
    // The library waits for the end of a subscription, and drains it when the service stops. It uses nothing
    // else of it.
    return subscription as unknown as Subscription;
  }

  /** Unsubscribes. Messages that were delivered before are still handled. */
  turn(on: boolean): void {
    this.#isOn = on;
    for (const subscription of this.#subscriptions) subscription.turn(on);
  }
}

class SwitchedSubscription {
  /** Settles once the subscription has ended for another reason than being switched off. */
  readonly closed: Promise<void>;
  readonly #begin: () => Subscription;
  #close!: () => void;
  #current: Subscription | undefined;
  #hasEnded = false;

  constructor(begin: () => Subscription) {
    this.#begin = begin;
    this.closed = new Promise((resolve) => {
      this.#close = resolve;
    });
  }

  turn(on: boolean): void {
    if (on === (this.#current !== undefined) || this.#hasEnded) return;
    if (on) this.#turnOn();
    else void this.#turnOff();
  }

  /** Ends the subscription. Resolves once all messages that were delivered before are handled. */
  async drain(): Promise<void> {
    this.#hasEnded = true;
    await this.#turnOff();
    this.#close();
  }

  #turnOn(): void {
    const subscription = this.#begin();
    this.#current = subscription;
    const onClosed = () => {
      if (this.#current !== subscription) return;
      this.#hasEnded = true;
      this.#close();
    };
    subscription.closed.then(onClosed, onClosed);
  }

  async #turnOff(): Promise<void> {
    const subscription = this.#current;
    this.#current = undefined;
    // The subscription of a closed connection has ended already.
    await subscription?.drain().catch(() => undefined);
  }
}
