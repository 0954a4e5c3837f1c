import { type Attempt, isGivingUp } from '../attempt.ts';
import type { Guard } from '../guard.ts';
import { Capture } from '../node/capture.ts';
import { closingIfUnread, exchangeOf } from '../node/request.ts';
import { pairsOf, send } from '../node/response.ts';
import type { Answer } from '../responses.ts';
import { ensureRun } from '../runs.ts';
import type { Delivery } from './delivery.ts';
import { type Handler, HandlerRun } from './handler-run.ts';
import type { FastifyRequestLike } from './plugin.ts';
import { takeTappedBody } from './raw-body.ts';
import { finishReplay } from './replays.ts';
import { type Done, payloadOf, type Reply, setHead } from './reply.ts';

/**
 * One request on its way through the hooks. The handler's response waits after all `onSend` hooks until it is stored.
 * That of a hook or a timeout goes on at once.
 */
export class FastifyPassage<Request extends FastifyRequestLike> {
  readonly #request: Request;
  readonly #reply: Reply;
  /** `open`: the client waits. `interrupted`: somebody else answers it. `over`: the guard has decided. */
  #state: 'open' | 'interrupted' | 'over' = 'open';
  #run: HandlerRun | undefined;
  #capture: Capture | undefined;
  #delivery: Delivery | undefined;
  readonly #acceptedEncodings: Request['headers'][string];
  /** Continues an error of the serializer, which waits like the errors that the handler throws. */
  #proceedWithError: Done | undefined;
  /** The guard's answer, on its way to the first hook. */
  #ready: Answer | undefined;
  /** A replay, on its way through the earlier hooks. */
  #replay: Answer | undefined;

  constructor(request: Request, reply: Reply) {
    this.#request = request;
    this.#reply = reply;
    this.#acceptedEncodings = request.raw.headers['accept-encoding'] as never;
  }

  /** Takes the place of the handler. Fastify waits for a reply that is returned, and does not send it again. */
  async serve(guard: Guard<[Request]>, handler: Handler): Promise<unknown> {
    const [request, reply] = [this.#request, this.#reply];
    const exchange = exchangeOf<[Request]>(request.raw, {
      identities: [request, request.raw],
      url: request.originalUrl,
      parsed: { body: request.body, rawBody: takeTappedBody(request.raw) },
      presetHeaders: () => pairsOf(reply.getHeaders()),
      isAnswered: () => this.#state !== 'open' || reply.sent,
      args: () => [request],
      run: (_, attempt) => this.#start(handler, attempt),
    });
    let answer: Answer | undefined;
    try {
      answer = await guard.answer(exchange);
    } catch (error) {
      this.#fail(error);
      return reply;
    }
    if (!this.#letGo()) return reply;
    if (answer === undefined) {
      ensureRun(request, request.raw);
      const result = handler(request, reply);
      return result === undefined ? reply : result;
    }
    this.#send(answer);
    return reply;
  }

  /** Runs before all other `onError` hooks. The errors that the handler throws come here only after the guard. */
  onError(reply: Reply, error: unknown, done: Done): void {
    const run = this.#run;
    if (run?.isSpare(reply)) {
      run.attempt.fail(error);
      return;
    }
    const isSerializing = this.#state === 'open' && run?.sentStatus !== undefined && !run.attempt.hasOutcome;
    const isTimeout = Object(error).code === 'FST_ERR_HANDLER_TIMEOUT';
    if (this.#state === 'open' && this.#delivery !== undefined && !isTimeout) {
      this.#delivery.fail(error, done);
      return;
    }
    if (isSerializing && !isTimeout) {
      this.#proceedWithError = done;
      run.attempt.fail(error);
      return;
    }
    if (this.#isWritingRaw) return;
    this.#interrupt(isTimeout);
    this.#replay = undefined;
    done();
  }

  /** Runs before all other `onSend` hooks. */
  onSend(reply: Reply, payload: unknown, done: Done): void {
    const run = this.#run;
    if (run?.isSpare(reply)) run.attempt.respond(run.read(reply, payload));
    else if (this.#ready !== undefined) done(null, this.#apply(this.#ready));
    else if (this.#isWritingRaw) return;
    else if (this.#state === 'open' && run?.attempt.hasOutcome === false) this.#attribute(run, payload, done);
    else {
      this.#interrupt();
      done();
    }
  }

  /** Runs after all other `onSend` hooks. */
  afterHooks(_: Reply, payload: unknown, done: Done): void {
    if (this.#state === 'open' && this.#delivery !== undefined) this.#delivery.afterHooks(payload, done).catch(done);
    else done();
  }

  /** Runs after the `onSend` hooks of earlier middleware. Returns another payload, or undefined. */
  afterEarlierHooks(): unknown {
    const replay = this.#replay;
    this.#replay = undefined;
    return replay && finishReplay(this.#reply, replay, this.#request.headers.cookie?.toString());
  }

  /** Whether the handler has begun the response of Node, so that nobody else can answer. */
  get #isWritingRaw(): boolean {
    return this.#state === 'open' && this.#capture?.hasBegun === true;
  }

  #start(handler: Handler, attempt: Attempt): Promise<Answer> {
    const run = new HandlerRun(this.#request, this.#reply, attempt);
    const { raw } = this.#reply;
    this.#run = run;
    this.#capture = new Capture(raw, {
      isHandler: () => run.usesRaw,
      onEnd: (response, isOwn) => {
        if ((isOwn || !isGivingUp(response.status)) && !attempt.hasOutcome)
          return attempt.respond({ ...response, form: 'raw' });
        this.#interrupt();
        send(raw, response);
      },
    });
    run.start(handler);
    return attempt.outcome;
  }

  /** Decides whose a response is. The handler may also send through a function that a hook has bound to the reply. */
  #attribute(run: HandlerRun, payload: unknown, done: Done): void {
    const reply = this.#reply;
    if (reply.statusCode !== run.sentStatus && isGivingUp(reply.statusCode)) {
      this.#interrupt();
      done();
    } else if (run.sentStatus !== undefined || !run.attempt.isRunning) {
      if (this.#acceptedEncodings !== undefined) this.#request.raw.headers['accept-encoding'] = this.#acceptedEncodings;
      this.#delivery = run.deliver();
      run.attempt.respond(this.#delivery.outcome);
      this.#delivery.beforeHooks(payload, done);
    } else {
      this.#interrupt();
      const reading = run.read(reply, payload);
      run.fallBackOn(reading);
      reading.then((response) => done(null, this.#apply(response))).catch(done);
    }
  }

  #interrupt(isForeign = false): void {
    if (this.#state !== 'open') return;
    this.#state = 'interrupted';
    this.#capture?.restore();
    if (this.#run?.attempt.hasOutcome === false) this.#run.moveToSpare(isForeign);
  }

  /** Ends the hold on the response. Returns whether the client is still to be answered. */
  #letGo(): boolean {
    if (this.#state !== 'open') return false;
    this.#state = 'over';
    this.#capture?.restore();
    return this.#run !== undefined || !this.#reply.sent;
  }

  #send(answer: Answer): void {
    const reply = this.#reply;
    if (this.#proceedWithError !== undefined) this.#proceedWithError();
    else if (answer.form === 'raw' || reply.sent) send(reply.hijack().raw, answer);
    else if (this.#delivery?.proceed !== undefined) this.#delivery.proceed({ answer });
    else {
      this.#ready = closingIfUnread(this.#request.raw, answer);
      reply.code(answer.status).send();
    }
  }

  /** @throws the error, if Fastify's error handler can still answer it. */
  #fail(error: unknown): void {
    const reply = this.#reply;
    const isOpen = this.#letGo();
    if (isOpen && this.#proceedWithError !== undefined) {
      this.#proceedWithError();
      return;
    }
    if (isOpen && this.#delivery?.proceed !== undefined) {
      this.#delivery.proceed({ error });
      return;
    }
    if (isOpen && !reply.sent) throw error;
    reply.log.error({ err: error }, 'The request failed after its reply was taken over.');
    if (isOpen) reply.raw.destroy();
  }

  /** Gives the reply the head of a response, and returns its payload. */
  #apply(answer: Answer): unknown {
    this.#ready = undefined;
    if (answer.storedCookies !== undefined) this.#replay = answer;
    setHead(this.#reply, answer.status, answer.headers);
    return payloadOf(answer);
  }
}
