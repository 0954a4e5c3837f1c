import { type Attempt, isTimeoutStatus } from '../attempt.ts';
import { divert } from '../divert.ts';
import { Layers } from '../layers.ts';
import { HeldResponse } from '../node/held-response.ts';
import { pairsOf } from '../node/response.ts';
import { override } from '../override.ts';
import { type IsAnswer, responseFor } from '../thrown.ts';
import { Delivery } from './delivery.ts';
import { lockOf, pendingCookiesOf, spareReply, takeCookies } from './internals.ts';
import { addCookies, type FastifyRequestLike, type Reply, setHead } from './reply.ts';

const STATUS_WRITERS = ['code', 'status', 'redirect'];
const HEAD_WRITERS = [...STATUS_WRITERS, 'header', 'type', 'removeHeader'];
const MEMBERS = [
  ...HEAD_WRITERS,
  ...['getHeader', 'getHeaders', 'hasHeader', 'serializer', 'hijack', 'setCookie', 'cookie', 'clearCookie'],
];

const isThenable = (value: unknown): value is PromiseLike<unknown> => typeof Object(value).then === 'function';
const errorIn = (payload: unknown) => (payload instanceof Error ? payload : undefined);
const isHandlerTimeout = (error: unknown) => Object(error).code === 'FST_ERR_HANDLER_TIMEOUT';

/** The way of a thrown answer, whose error page is the handler's response. */
interface ThrownAnswers {
  readonly isAnswer: IsAnswer;
  toErrorHandler(thrown: unknown): void;
}

/**
 * Calls a handler as Fastify does, but also takes its result after a timeout, or when the client has left. Once somebody
 * else has answered, the handler's calls of its reply lead to a spare one.
 */
export class HandlerRun {
  readonly attempt: Attempt;
  readonly held: HeldResponse;
  /** The handler's response, if the client is to get it. */
  own: Delivery | undefined;
  readonly #request: FastifyRequestLike;
  readonly #reply: Reply;
  /** The run of an earlier plugin with another scope. */
  readonly #outer: HandlerRun | undefined;
  #inner: HandlerRun | undefined;
  readonly #layers: Layers;
  /** The layer in which the handler's response passes the hooks, which are no part of the handler. */
  readonly #hooksLayer: number;
  readonly #earlierCookies: readonly unknown[];
  /** The responses that are in the hooks. */
  readonly #deliveries = new Map<Reply, Delivery>();
  readonly #onInterrupt: (() => void)[] = [];
  readonly #toErrorHandler: ThrownAnswers['toErrorHandler'];
  #spare: Reply | undefined;
  #handlersCookies: readonly string[] = [];
  #hasSent = false;
  #hasAwaitedReply = false;
  /** The answer that the handler has thrown. */
  #thrown: unknown;

  constructor(
    request: FastifyRequestLike,
    reply: Reply,
    attempt: Attempt,
    outer: HandlerRun | undefined,
    { isAnswer, toErrorHandler }: ThrownAnswers,
  ) {
    this.#toErrorHandler = toErrorHandler;
    this.#outer = outer;
    if (outer !== undefined) outer.#inner = this;
    this.#request = request;
    this.#reply = reply;
    this.attempt = attempt;
    this.#layers = new Layers([request, request.raw]);
    this.#hooksLayer = this.#layers.enter((layer) => layer);
    this.#earlierCookies = pendingCookiesOf(reply);
    this.held = new HeldResponse(request.raw, reply.raw, attempt, this.#layers, {
      headers: () => pairsOf(reply.getHeaders()),
      isAnswer,
      outcomeOf: (written) => ({ ...written, form: 'raw' }),
      onInterrupt: () => {
        this.#handlersCookies = takeCookies(reply, this.#earlierCookies);
        addCookies(reply, this.#handlersCookies);
        divert(reply, MEMBERS, (_, name) => {
          if (STATUS_WRITERS.includes(name) && this.#layers.isInHandler) this.held.isEmptyInDoubt = false;
          // The last plugin sends the response, so its spare reply must get the head.
          return this.#inner?.held.isInterrupted ? undefined : this.#spareReply();
        });
        divert(reply, lockOf(reply), () => this.#spareReply());
        for (const resolve of this.#onInterrupt) resolve();
      },
    });
    this.held.watchHead(reply, HEAD_WRITERS);
    this.#intercept(reply);
  }

  /** Whether a later plugin with another scope runs the handler. */
  get hasInner(): boolean {
    return this.#inner !== undefined;
  }

  /** Runs the later `preHandler` hooks, or the handler, in a new layer. */
  enter<Result>(work: () => Result): Result {
    return this.#layers.enter(work);
  }

  start(handler: () => unknown): void {
    // A hook after the plugin has been interrupted, or has answered from a callback.
    if (this.held.isInterrupted) this.attempt.takeFallback();
    else this.enter(() => this.#call(handler));
  }

  /** Lets the guard's answer be sent. */
  letGo(): void {
    this.held.release();
    this.#hasSent &&= this.held.isInterrupted;
  }

  /** Returns whether the handler has thrown its answer, and no page for that is on its way yet. */
  awaitsErrorPage(reply: Reply): boolean {
    return this.#thrown !== undefined && !this.attempt.hasOutcome && !this.#deliveries.has(reply);
  }

  /** Continues with the hooks. Fastify's own error page reaches them past `send`, and so in the handler's layer. */
  toHooks(delivery: Delivery, proceed: () => void): void {
    if (delivery.isOwn && !this.#isInHooks) this.#layers.within(this.#hooksLayer, proceed);
    else proceed();
  }

  /** Returns the delivery of a response that has reached the hooks. Undefined if the response decides nothing. */
  deliveryOf(reply: Reply, error?: unknown): Delivery | undefined {
    return this.#deliveries.get(reply) ?? this.#deliver(reply, error);
  }

  /** Ends a delivery, whose response has passed the hooks or failed. The page for `handlerTimeout` is a response. */
  takeDelivery(reply: Reply, error?: unknown): Delivery | undefined {
    const delivery = isHandlerTimeout(error) ? undefined : this.#deliveries.get(reply);
    if (delivery !== undefined) this.#deliveries.delete(reply);
    return delivery;
  }

  #intercept(reply: Reply): void {
    const { send, then } = reply;
    const layers = this.#layers;
    const sendTo = (target: Reply, payload: unknown) => (target === reply ? send : target.send).call(target, payload);
    override(reply, 'send', (payload) => {
      const target = this.#spareReply() ?? reply;
      const error = errorIn(payload);
      if (this.#isSent) this.#deliveries.get(target)?.resetStatus();
      else if (this.#isBlank(target, payload)) this.attempt.takeFallback();
      else if (this.#leadsToErrorPage(target, payload)) sendTo(target, payload);
      else if (error !== undefined && layers.isInHandler && !this.attempt.hasOutcome) this.#fail(error);
      else if (this.#deliveries.has(target) || !this.#deliver(target, error)?.isOwn) sendTo(target, payload);
      else layers.within(this.#hooksLayer, () => sendTo(target, payload));
      return reply;
    });
    // Fastify's own `then` never calls back if the connection closes before the response is sent.
    const sending = () =>
      new Promise<void>((resolve, reject) => {
        if (reply.sent) resolve();
        // In a layer, its listeners do not count as those of a sender that a premature close would fail.
        else layers.within(this.#hooksLayer, () => then.call(reply, resolve, reject));
        this.held.whenSent(resolve);
      });
    // Sending a response may have to wait for the handler's end, so `await reply` ends when the response is complete.
    override(reply, 'then', (resolve, reject = () => undefined) => {
      this.#hasAwaitedReply ||= layers.isInHandler;
      void (layers.isInHandler ? this.#answered() : sending()).then(() => resolve(), reject);
    });
    divert(reply, ['sent'], () => (this.#isSent ? { sent: true } : this.#spareReply()));
  }

  /** Returns whether the handler sends nothing after a response of unknown origin, and so may only be cleaning up. */
  #isBlank(target: Reply, payload: unknown): boolean {
    return payload === undefined && target !== this.#reply && this.#layers.isInHandler && this.held.isEmptyInDoubt;
  }

  /** Returns whether a payload is the thrown answer, or an error that an error handler passes on for it. */
  #leadsToErrorPage(target: Reply, payload: unknown): boolean {
    return this.awaitsErrorPage(target) && (payload instanceof Error || payload === this.#thrown);
  }

  /** Resolves once the handler has responded, or may have. */
  #answered(): Promise<void> {
    return new Promise((resolve) => {
      if (this.held.isInterrupted) resolve();
      this.#onInterrupt.push(resolve);
      this.attempt.outcome.then(
        () => resolve(),
        () => resolve(),
      );
    });
  }

  /** Whether the handler has responded, so that nobody may respond again while its response is in the hooks. */
  get #isSent(): boolean {
    if (!this.#hasSent || this.#isInHooks) return false;
    return this.#layers.isInHandler || this.#deliveries.get(this.#reply)?.isOwn === true;
  }

  get #isInHooks(): boolean {
    if (this.#layers.current === this.#hooksLayer) return true;
    return this.#outer === undefined ? false : this.#outer.#isInHooks;
  }

  #spareReply(): Reply | undefined {
    const raw = this.held.spare;
    if (raw === undefined) return undefined;
    if (this.#spare?.raw !== raw) {
      this.#spare = spareReply(this.#request, this.#reply, raw);
      setHead(this.#spare, raw.statusCode, this.held.handlersHead.allHeaders ?? []);
      addCookies(this.#spare, this.#handlersCookies);
    }
    return this.#spare;
  }

  /** Decides whose a new response is, and what follows from it. */
  #deliver(reply: Reply, error: unknown): Delivery | undefined {
    const { attempt, held } = this;
    const { isInterrupted } = held;
    if (attempt.hasOutcome || held.isTaken || (isInterrupted && held.spare === undefined)) return undefined;
    const mayBeTimeout = isTimeoutStatus(error === undefined ? reply.statusCode : responseFor(error).status);
    const isOwn = this.#layers.isInHandler || attempt.takesAtOnce(mayBeTimeout);
    const delivery = new Delivery(reply, this.#earlierCookies, isOwn);
    this.#deliveries.set(reply, delivery);
    this.#hasSent ||= isOwn;
    if (!isOwn) {
      held.fallBackOn(delivery.outcome, mayBeTimeout);
      if (isHandlerTimeout(error)) held.isEmptyInDoubt = false;
      if (isInterrupted) held.renewSpare();
      else held.interrupt();
    } else if (isInterrupted) {
      // The hooks have run for the other response, and may fail only because they run twice. That response then stands.
      const fail = (cause: unknown) => (delivery.hasReachedHooks ? attempt.takeFallback() : attempt.fail(cause));
      this.#watch(delivery.outcome.then((response) => attempt.respond(response), fail));
    } else {
      this.own = delivery;
      attempt.respond(delivery.outcome);
    }
    return delivery;
  }

  #call(handler: () => unknown): void {
    try {
      const result = handler();
      if (isThenable(result)) this.#watch(this.#finish(result));
      else if (result !== undefined) this.#reply.send(result);
    } catch (error) {
      this.#fail(error);
    }
  }

  #watch(running: Promise<void>): void {
    this.attempt.watch(running);
    if (this.#outer !== undefined) this.#outer.#watch(running);
  }

  async #finish(result: PromiseLike<unknown>): Promise<void> {
    try {
      const [payload, reply] = [await result, this.#reply];
      if (this.attempt.hasOutcome || this.#thrown !== undefined || reply.sent || reply.raw.headersSent) return;
      if (payload !== undefined || !this.#hasAwaitedReply) reply.send(payload);
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#hasSent || this.#thrown !== undefined || this.attempt.hasOutcome) {
      this.#reply.log.error({ err: error }, 'The handler failed after its response.');
      return;
    }
    if (this.held.awaitsPageFor(error)) {
      this.#thrown = error;
      this.#toErrorHandler(error);
      return;
    }
    this.#hasSent = true;
    this.attempt.fail(error);
  }
}
