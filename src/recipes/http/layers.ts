/*
 * All middleware shares one response with the handler. Only the async context tells who is using it: the timer of a
 * timeout fires in the context of the middleware that set it.
 */

const hooks = globalThis.process?.getBuiltinModule?.('node:async_hooks');

interface Context {
  readonly request: number;
  readonly layer: number;
  readonly job?: number;
}

/** Sockets and timers keep their context for long, so it holds numbers and no request. */
const context = hooks && new hooks.AsyncLocalStorage<Context>();
const requests = new WeakMap<object, number>();
let lastNumber = 0;

/** Stands for earlier middleware, and for callbacks that have lost their context. */
export const OUTSIDE = 0;

/** Returns whether the running code is in a layer of this request. */
export function isInLayerOf(identity: object): boolean {
  return requests.has(identity) && context?.getStore()?.request === requests.get(identity);
}

/** Returns a callback that runs in the present layer, whoever calls it. */
export function keepingLayer<Args extends unknown[]>(callback: (...args: Args) => void): (...args: Args) => void {
  const present = context?.getStore();
  return present === undefined ? callback : (...args) => context?.run(present, callback, ...args);
}

/** The functions that a request enters after the idempotency middleware. Later ones have higher numbers. */
export class Layers {
  readonly #request: number;
  readonly #start = ++lastNumber;
  #innermost = this.#start;

  /** @param identities the objects that stand for the request. */
  constructor(identities: readonly object[]) {
    this.#request = identities.map((identity) => requests.get(identity)).find(Boolean) ?? this.#start;
    for (const identity of identities) requests.set(identity, this.#request);
  }

  /** The layer that was entered last, which counts as the handler. */
  get innermost(): number {
    return this.#innermost;
  }

  /** The layer whose code is running. In a runtime without async context, all code counts as the handler's. */
  get current(): number {
    if (context === undefined) return this.#innermost;
    const found = context.getStore();
    return found?.request === this.#request && found.layer > this.#start ? found.layer : OUTSIDE;
  }

  get isInHandler(): boolean {
    return this.current >= this.#innermost;
  }

  /**
   * Returns a number for code that runs outside the layers, such as a job of a queue. Whatever that code starts has the
   * same number. A timer that was set before has another one. Undefined inside a layer.
   */
  markJob(): number | undefined {
    if (this.current !== OUTSIDE) return undefined;
    const found = context?.getStore();
    if (found?.job !== undefined && found.job > this.#request) return found.job;
    context?.enterWith({ request: OUTSIDE, layer: OUTSIDE, ...found, job: ++lastNumber });
    return lastNumber;
  }

  enter<Result>(work: (layer: number) => Result): Result {
    const layer = ++lastNumber;
    this.#innermost = layer;
    return this.within(layer, () => work(layer));
  }

  within<Result>(layer: number, work: () => Result): Result {
    return context === undefined ? work() : context.run({ request: this.#request, layer }, work);
  }
}
