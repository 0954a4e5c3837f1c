import type { Guard } from '../guard.ts';
import { closingIfUnread, encodingRestorer, exchangeOf } from '../node/exchange.ts';
import { pairsOf, send } from '../node/response.ts';
import type { Answer } from '../responses.ts';
import { ensureRun } from '../runs.ts';
import { HandlerRun } from './handler-run.ts';
import { unlockedUntil } from './internals.ts';
import { takeTappedBody } from './raw-body.ts';
import { finishReplay } from './replays.ts';
import { type Done, type FastifyRequestLike, isUnsendable, payloadOf, type Reply, setHead } from './reply.ts';

/** One request on its way through the hooks. The handler's response waits after them until it is stored. */
export class FastifyGuardedRequest<Request extends FastifyRequestLike> {
  run: HandlerRun | undefined;
  readonly #request: Request;
  readonly #reply: Reply;
  readonly #outer: HandlerRun | undefined;
  readonly #restoreEncoding: () => void;
  /** Whether somebody has answered the client before the handler began, or while its outcome was being stored. */
  #isAnswered = false;
  /** The guard's answer, on its way to the first hook. */
  #ready: Answer | undefined;
  /** A replay, on its way through the hooks. */
  #replay: Answer | undefined;

  constructor(request: Request, reply: Reply, outer: HandlerRun | undefined) {
    this.#outer = outer;
    this.#request = request;
    this.#reply = reply;
    this.#restoreEncoding = encodingRestorer(request.raw);
  }

  /** Runs as a `preHandler` hook. @param next leads to the later hooks and the handler, or to the error handler. */
  serve(guard: Guard<[Request]>, next: Done): void {
    const [request, reply] = [this.#request, this.#reply];
    const exchange = exchangeOf<[Request]>(request.raw, {
      identities: [request, request.raw],
      url: request.originalUrl,
      parsed: { body: request.body, ...takeTappedBody(request.raw) },
      presetHeaders: () => pairsOf(reply.getHeaders()),
      isAnswered: () => {
        // A response that has interrupted an earlier plugin may not have reached the hooks yet.
        this.#isAnswered ||= this.#outer?.held.isInterrupted === true;
        return this.#isAnswered || reply.sent;
      },
      args: () => [request],
      run: (_, attempt, isAnswer) => {
        this.run = new HandlerRun(request, reply, attempt, this.#outer, { isAnswer, toErrorHandler: next });
        this.run.enter(() => next());
        return attempt.outcome;
      },
    });
    guard
      .answer(exchange)
      .then((answer) => this.#send(answer, next))
      .catch((error: unknown) => this.#fail(error, next));
  }

  /** Runs before all other `onError` hooks. The handler's errors come here only after the guard, unless they are answers. */
  onError(reply: Reply, error: unknown, done: Done): void {
    this.#replay = undefined;
    if (this.run?.awaitsErrorPage(reply)) {
      done();
      return;
    }
    this.run?.deliveryOf(reply, error);
    const delivery = this.run?.takeDelivery(reply, error);
    if (delivery === undefined) this.#pass(done);
    else delivery.fail(error, unlockedUntil(reply, done));
    if (reply === this.#reply && !delivery?.isOwn) delivery?.proceed();
  }

  /** Runs before all other `onSend` hooks. */
  beforeHooks(reply: Reply, payload: unknown, done: Done): void {
    const [ready, delivery] = [this.#ready, this.run?.deliveryOf(reply)];
    this.#ready = undefined;
    this.#restoreEncoding();
    if (delivery !== undefined) this.run?.toHooks(delivery, () => delivery.beforeHooks(payload, done));
    else if (ready === undefined) this.#pass(done);
    else {
      if (ready.storedCookies !== undefined) this.#replay = ready;
      setHead(reply, ready.status, ready.headers);
      done(null, payloadOf(ready));
    }
  }

  /** Runs after the `onSend` hooks of earlier middleware. Returns another payload, or undefined. */
  afterEarlierHooks(): unknown {
    return this.#replay && finishReplay(this.#reply, this.#replay, this.#request.headers.cookie?.toString());
  }

  /** Runs after all other `onSend` hooks. */
  afterHooks(reply: Reply, payload: unknown, done: Done): void {
    for (const [name, value] of Object.entries(this.#replay?.hookHeaders ?? {})) reply.header(name, value);
    // Fastify throws its own error for such a payload, and `onError` then ends the delivery.
    const delivery = isUnsendable(reply, payload) ? undefined : this.run?.takeDelivery(reply);
    if (delivery === undefined) {
      done();
      return;
    }
    // The handler's response goes on to the end of a spare reply too, because a plugin with another scope may follow.
    // One of unknown origin goes on to such a plugin as well, which would otherwise wait for it.
    const goesOn = reply === this.#reply ? !delivery.isOwn : delivery.isOwn || this.run?.hasInner === true;
    delivery.afterHooks(payload, done);
    const proceed = () => delivery.proceed();
    if (goesOn) delivery.outcome.then(proceed, proceed).catch(done);
  }

  /** Lets a response pass that decides nothing, unless the handler has begun the response of Node. */
  #pass(done: Done): void {
    const held = this.run?.held;
    if (held?.isTaken) return;
    this.#isAnswered = true;
    held?.release();
    done();
  }

  /** Ends the hold on the response. Returns whether the client is still to be answered. */
  #letGo(): boolean {
    this.run?.letGo();
    return !this.#isAnswered && (this.run === undefined ? !this.#reply.sent : !this.run.held.isInterrupted);
  }

  #send(answer: Answer | undefined, next: Done): void {
    const [request, reply] = [this.#request, this.#reply];
    if (!this.#letGo()) return;
    if (answer === undefined) {
      ensureRun(request, request.raw);
      next();
    } else if (this.run?.own !== undefined) this.run.own.proceed({ answer });
    else if (answer.form === 'raw' || reply.sent) send(reply.hijack().raw, answer);
    else {
      this.#ready = closingIfUnread(request.raw, answer);
      reply.code(answer.status).send();
    }
  }

  #fail(error: unknown, next: Done): void {
    const [reply, isOpen] = [this.#reply, this.#letGo()];
    const own = this.run?.own;
    if (isOpen && own?.isHeld) own.proceed({ error });
    else if (isOpen && own === undefined && !reply.sent) next(error || new Error(`The handler threw ${error}.`));
    else {
      reply.log.error({ err: error }, 'The request failed after its reply was taken over.');
      if (isOpen) reply.raw.destroy();
    }
  }
}
