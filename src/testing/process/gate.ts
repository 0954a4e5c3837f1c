import { Client } from '../../client/client.ts';
import type { RegisterClient } from '../../client/registers.ts';
import { RefusedError } from '../../common/contract/errors.ts';

const ignore = (): void => undefined;

/**
 * Stands between a client and its callers. Once it is shut, no call returns or throws, and no loop goes on. So neither
 * `catch` nor `finally` runs, as in a process that was killed.
 */
export class Gate {
  readonly #proxies = new WeakMap<object, object>();
  /** Rejects when the test is over. */
  readonly #released: Promise<never>;
  #reject: (error: unknown) => void = ignore;
  #isShut = false;

  constructor() {
    this.#released = new Promise((_, reject) => {
      this.#reject = reject;
    });
    this.#released.catch(ignore);
  }

  get isShut(): boolean {
    return this.#isShut;
  }

  shut(): void {
    this.#isShut = true;
  }

  /** Makes the calls that are held throw, so that their callers clear their timers, and the test's process can end. */
  release(): void {
    this.#reject(new RefusedError(503, 'This process was killed, and its test registers are disposed of.'));
  }

  /** Returns a client behind this gate, with all the clients and loops that it returns. */
  guard(client: RegisterClient): RegisterClient {
    return this.#guarded(client) as RegisterClient;
  }

  #guarded(value: unknown): unknown {
    if (value instanceof Client) return this.#proxyOf(value);
    if (Symbol.asyncIterator in Object(value)) return this.#proxyOf(value as object);
    return typeof Object(value).then === 'function' ? this.#held(value as PromiseLike<unknown>) : value;
  }

  #proxyOf(object: object): object {
    const get = (_: object, key: string | symbol) => {
      const member = Reflect.get(object, key);
      if (typeof member !== 'function' || key === 'constructor') return member;
      // `await` runs the loop of `writeMany`.
      if (key === 'then') return (...handlers: []) => this.#held(object as PromiseLike<unknown>).then(...handlers);
      return (...given: unknown[]) => this.#call(key, () => Reflect.apply(member, object, given));
    };
    // Recipes remember things by the identity of their registers.
    const proxy = this.#proxies.get(object) ?? new Proxy(object, { get });
    this.#proxies.set(object, proxy);
    return proxy;
  }

  #call(method: string | symbol, call: () => unknown): unknown {
    // It would throw at once, because the connection is closed.
    if (method === 'watch' && this.#isShut) return this.#silentWatch();
    const result = this.#guarded(call());
    // As that of the client, this promise may be ignored.
    if (method === 'waitFor') (result as Promise<unknown>).catch(ignore);
    return result;
  }

  #held(promise: PromiseLike<unknown>): Promise<unknown> {
    const holdIfShut = () => {
      if (!this.#isShut) return undefined;
      held.catch(ignore);
      return this.#released;
    };
    const held: Promise<unknown> = Promise.resolve(promise)
      .then((value) => (value instanceof Client ? this.#proxyOf(value) : value))
      .finally(holdIfShut);
    return held;
  }

  #silentWatch(): object {
    const wait = () => this.#released;
    return { [Symbol.asyncIterator]: () => ({ next: wait }), stop: ignore, [Symbol.asyncDispose]: wait };
  }
}
