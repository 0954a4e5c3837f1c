import type { Emit, Listener, MemberEvent } from '../../common/events.ts';
import { asError } from '../../common/thrown.ts';

/**
 * Calls back in the next turn of the event loop: after all earlier calls, and when all promises are settled.
 * Simulated members also run in browsers, which have no `setImmediate`.
 */
export const inNextTurn: (callback: () => void) => void =
  typeof setImmediate === 'function' ? (callback) => void setImmediate(callback) : byMessage();

/** Returns a scheduler that uses messages, because browsers delay timers. */
function byMessage(): (callback: () => void) => void {
  const { port1, port2 } = new MessageChannel();
  const waiting: (() => void)[] = [];
  Object.assign(port1, { onmessage: () => waiting.shift()?.() });
  return (callback) => {
    waiting.push(callback);
    port2.postMessage(null);
  };
}

interface Subscriber {
  readonly listener: Listener;
  /** The only type of event that it receives, if there is one. */
  readonly only: MemberEvent['type'] | undefined;
  /** Whether it has received no event yet. */
  hasHeardNothing: boolean;
  isCancelled: boolean;
  hasFailed: boolean;
}

/**
 * Delivers the events of a member to its listeners. This is the one place that calls foreign code. An
 * error or rejection of a listener reaches neither the member nor another listener. Events stay in order,
 * even if a listener causes one.
 */
export class Listeners {
  /** Replaced, never changed in place: a listener may subscribe and unsubscribe during a delivery. */
  #subscribers: readonly Subscriber[] = [];
  #lastState: MemberEvent = { type: 'state', state: 'joining' };
  readonly #lasting: MemberEvent[] = [];
  /** Deliveries that wait until the current one is complete. */
  readonly #waiting: (() => void)[] = [];
  #isDelivering = false;

  /**
   * Subscribes a listener. It first receives the current state, in the next turn of the event
   * loop or before the next event.
   * @returns a function that unsubscribes.
   */
  subscribe(listener: Listener, only?: MemberEvent['type']): () => void {
    const subscriber: Subscriber = { listener, only, hasHeardNothing: true, isCancelled: false, hasFailed: false };
    this.#subscribers = [...this.#subscribers, subscriber];
    // Not a microtask: a listener that subscribes again at each event would block the event loop.
    inNextTurn(() => this.#inOrder(() => this.#deliverFirst(subscriber)));
    return () => {
      subscriber.isCancelled = true;
      this.#subscribers = this.#subscribers.filter((other) => other !== subscriber);
    };
  }

  /** Subscribes to one type of event, for as long as the member lives. */
  on<Type extends MemberEvent['type']>(
    type: Type,
    listener: (event: Extract<MemberEvent, { type: Type }>) => void,
  ): void {
    this.subscribe(listener as Listener, type);
  }

  readonly emit: Emit = (event) => this.#inOrder(() => this.#deliverToAll(event));

  /** Delivers an event to all listeners, and later to each new one. */
  emitLasting(event: MemberEvent): void {
    this.#inOrder(() => {
      this.#deliverToAll(event);
      this.#lasting.push(event);
    });
  }

  #inOrder(tell: () => void): void {
    if (this.#isDelivering) {
      this.#waiting.push(tell);
      return;
    }
    this.#isDelivering = true;
    tell();
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) next();
    this.#isDelivering = false;
  }

  #deliverToAll(event: MemberEvent, except?: Subscriber): void {
    if (event.type === 'state') this.#lastState = event;
    for (const subscriber of this.#subscribers) {
      if (subscriber === except) continue;
      const isTold = subscriber.hasHeardNothing && event.type === 'state';
      this.#deliverFirst(subscriber);
      if (!isTold) this.#deliver(subscriber, event);
    }
  }

  #deliverFirst(subscriber: Subscriber): void {
    if (!subscriber.hasHeardNothing) return;
    subscriber.hasHeardNothing = false;
    this.#deliver(subscriber, this.#lastState);
    for (const event of this.#lasting) this.#deliver(subscriber, event);
  }

  #deliver(subscriber: Subscriber, event: MemberEvent): void {
    if (subscriber.isCancelled || (subscriber.only ?? event.type) !== event.type) return;
    try {
      const outcome: unknown = subscriber.listener(event);
      if (!isThenable(outcome)) return;
      Promise.resolve(outcome).catch((error: unknown) => this.#onFailed(subscriber, event, error));
    } catch (error) {
      this.#onFailed(subscriber, event, error);
    }
  }

  /** Reports a failing listener to the others, but only once: it may throw at every event. */
  #onFailed(subscriber: Subscriber, { type }: MemberEvent, error: unknown): void {
    if (subscriber.hasFailed) return;
    subscriber.hasFailed = true;
    const what = `A listener of this member failed at an event "${type}": ${asError(error).message}. The member and its other listeners continue, and nothing is lost. The listener still receives events, but its further errors are not reported. Fix it.`;
    this.#inOrder(() => this.#deliverToAll({ type: 'trouble', what }, subscriber));
  }
}

function isThenable(outcome: unknown): outcome is PromiseLike<unknown> {
  return typeof outcome === 'object' && outcome !== null && 'then' in outcome;
}
