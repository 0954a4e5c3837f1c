import type { Attempt } from '../attempt.ts';
import { Capture } from '../node/capture.ts';
import { pairsOf, spareResponse } from '../node/response.ts';
import type { Answer } from '../responses.ts';
import { Delivery } from './delivery.ts';
import { pendingCookiesOf, spareReply, takeCookies } from './internals.ts';
import type { FastifyRequestLike } from './plugin.ts';
import { addCookies, type Reply, responseIn, setHead } from './reply.ts';

export type Handler = (request: object, reply: Reply) => unknown;

const HEAD_WRITERS = new Set<PropertyKey>(['code', 'status', 'header', 'headers', 'type', 'removeHeader']);

/**
 * Calls a handler as Fastify does, but also takes its result after a timeout, or when the client has left.
 *
 * The handler gets a proxy of the reply, which tells its calls from those of hooks. Async context would tell that too,
 * but slows every promise of the process. Once a hook has answered, the proxy leads to a spare reply.
 */
export class HandlerRun implements ProxyHandler<Reply> {
  readonly attempt: Attempt;
  readonly #request: FastifyRequestLike;
  readonly #earlierCookies: readonly unknown[];
  #reply: Reply;
  #spare: Reply | undefined;
  /** The status and headers after the handler's last change. */
  #head: { readonly status: number; readonly headers: ReturnType<Reply['getHeaders']> };
  #sent: { readonly payload: unknown; readonly status: number } | undefined;
  #usesRaw = false;
  /** Whether the handler is just calling a function that a hook has put on the reply, and may have bound to it. */
  #callsHelper = false;
  /** The signs that the handler has responded past the proxy. `weak`: a status of its own outweighs them. */
  #bypassSigns: 'none' | 'weak' | 'strong' = 'none';
  #hasFallback = false;
  readonly #awaitingReply: (() => void)[] = [];

  constructor(request: FastifyRequestLike, reply: Reply, attempt: Attempt) {
    this.#request = request;
    this.#reply = reply;
    this.attempt = attempt;
    this.#earlierCookies = pendingCookiesOf(reply);
    this.#head = headOf(reply);
  }

  /** The status with which the handler has called `send`. Undefined if it has not. */
  get sentStatus(): number | undefined {
    return this.#sent?.status ?? (this.#callsHelper ? this.#reply.statusCode : undefined);
  }

  /** Whether the handler has asked for the response of Node. */
  get usesRaw(): boolean {
    return this.#usesRaw;
  }

  isSpare(reply: Reply): boolean {
    return reply === this.#spare;
  }

  start(handler: Handler): void {
    try {
      const result = handler(this.#request, new Proxy(this.#reply, this));
      if (isThenable(result)) this.attempt.watch(this.#finish(result));
      else if (result !== undefined) this.#send(result);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Reads the response that a reply is about to send, with the handler's cookies. */
  read(reply: Reply, payload: unknown): Promise<Answer> {
    addCookies(reply, takeCookies(reply, this.#earlierCookies));
    return responseIn(reply, payload);
  }

  deliver(): Delivery {
    return new Delivery(this.#reply, this.#earlierCookies);
  }

  /** Notes a response that went past the proxy, and may be the handler's. */
  fallBackOn(response: Answer | Promise<Answer>): void {
    this.attempt.fallBackOn(response);
    for (const resolve of this.#awaitingReply.splice(0)) resolve();
    this.#hasFallback = true;
  }

  /**
   * Lets the handler go on with a spare reply.
   * @param isForeign whether the response that the client gets is known not to be the handler's.
   */
  moveToSpare(isForeign: boolean): void {
    this.#watchForBypass(this.#reply, isForeign);
    const spare = spareReply(this.#request, this.#reply, spareResponse(this.#request.raw));
    new Capture(spare.raw, { isHandler: () => true, onEnd: (raw) => this.attempt.respond({ ...raw, form: 'raw' }) });
    setHead(spare, this.#head.status, pairsOf(this.#head.headers));
    const cookies = takeCookies(this.#reply, this.#earlierCookies);
    for (const reply of [this.#reply, spare]) addCookies(reply, cookies);
    this.#reply = spare;
    this.#spare = spare;
    // Its response was still in a `preSerialization` hook.
    if (this.#sent !== undefined) spare.send(this.#sent.payload);
  }

  get(_: Reply, name: PropertyKey, proxy: Reply): unknown {
    if (name === 'then') return (resolve: () => void) => this.#whenSent(resolve);
    if (name === 'sent') return this.#sent !== undefined || this.attempt.hasOutcome || this.#reply.sent;
    if (name === 'raw') this.#usesRaw = true;
    const value = Reflect.get(this.#reply, name);
    if (name !== 'send' && !HEAD_WRITERS.has(name)) {
      if (typeof value === 'function' && Object.hasOwn(this.#reply, name)) this.#noteHelper();
      return value;
    }
    // The handler may replace a method with one that calls it, so the method is the one of this moment.
    const owner = this.#reply;
    return (...args: unknown[]) => {
      const method = owner === this.#reply ? value : Reflect.get(this.#reply, name);
      if (name === 'send') this.#send(args[0], method);
      else {
        Reflect.apply(method, this.#reply, args);
        this.#noteHead();
      }
      return proxy;
    };
  }

  set(_: Reply, name: PropertyKey, value: unknown): boolean {
    const isSet = Reflect.set(this.#reply, name, value);
    if (name === 'statusCode') this.#noteHead();
    return isSet;
  }

  #noteHead(): void {
    // A handler that still changes its status has not responded.
    if (this.#reply.statusCode !== this.#head.status && this.#bypassSigns === 'strong') this.#bypassSigns = 'weak';
    this.#head = headOf(this.#reply);
  }

  #noteHelper(): void {
    this.#callsHelper = true;
    queueMicrotask(() => {
      this.#callsHelper = false;
    });
  }

  /** A handler that ends together with a response has probably sent it. So has one whose old reply is sent again. */
  #watchForBypass(reply: Reply, isForeign: boolean): void {
    const { send } = reply;
    let isSentAgain = false;
    reply.send = (payload) => {
      isSentAgain ||= reply.sent;
      if (isSentAgain) this.#bypassSigns = 'strong';
      return send.call(reply, payload);
    };
    if (this.#usesRaw) this.#bypassSigns = 'weak';
    if (isForeign) return;
    this.#bypassSigns = 'strong';
    const weaken = () => {
      if (!isSentAgain) this.#bypassSigns = 'weak';
    };
    reply.raw.once('close', () => setImmediate(weaken));
  }

  async #finish(result: PromiseLike<unknown>): Promise<void> {
    try {
      const payload = await result;
      const reply = this.#reply;
      if (this.#sent !== undefined || reply.raw.headersSent) return;
      // Returning nothing is an empty response, unless the handler may have responded past the proxy.
      const signs = this.#bypassSigns;
      const mayHaveResponded = signs === 'strong' || (signs === 'weak' && reply.statusCode === 200);
      if (payload !== undefined || !mayHaveResponded) this.#send(payload);
    } catch (error) {
      this.#fail(error);
    }
  }

  #send(payload: unknown, send = this.#reply.send): void {
    if (this.attempt.hasOutcome || this.#reply.sent) return;
    if (payload instanceof Error) {
      this.#fail(payload);
      return;
    }
    this.#sent = { payload, status: this.#reply.statusCode };
    send.call(this.#reply, payload);
  }

  #fail(error: unknown): void {
    if (this.attempt.hasOutcome) this.#reply.log.error({ err: error }, 'The handler failed after its response.');
    else this.attempt.fail(error);
  }

  /** Ends an `await reply` once the response is complete, because sending it may have to wait for the handler's end. */
  #whenSent(resolve: () => void): void {
    const settle = () => resolve();
    if (this.#hasFallback) settle();
    this.#awaitingReply.push(settle);
    this.attempt.outcome.then(settle, settle);
  }
}

export const isThenable = (value: unknown): value is PromiseLike<unknown> => typeof Object(value).then === 'function';
const headOf = (reply: Reply) => ({ status: reply.statusCode, headers: reply.getHeaders() });
