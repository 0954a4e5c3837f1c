import type { Registers } from '../../../index.ts';
import type { IdempotentRun } from '../../idempotent/options.ts';
import { Guard } from '../guard.ts';
import { closingIfUnread, exchangeOf, type NodeRequest } from '../node-request.ts';
import { Capture, pairsOf, send } from '../node-response.ts';
import type { HttpIdempotencyOptions } from '../options.ts';
import type { Answer, HttpResponse } from '../responses.ts';
import { setRun } from '../runs.ts';
import { flushCookies, pendingCookiesOf, routeOf } from './internals.ts';
import { finishReplay } from './replays.ts';
import { type Done, payloadOf, type Reply, responseIn, setHead } from './reply.ts';

/** The part of a `FastifyRequest` that the plugin uses. */
export interface FastifyRequestLike {
  readonly raw: NodeRequest;
  readonly headers: NodeRequest['headers'];
  readonly originalUrl: string;
  readonly body: unknown;
  readonly is404: boolean;
  readonly routeOptions: { readonly config: object };
}

/** Marks the routes that have the plugin's hook after their own. */
const HOOKED = Symbol('stele');

/**
 * Returns a plugin for Fastify that runs the handlers of its context once for each `Idempotency-Key`, and replays their
 * responses. Await its registration, so that it comes after the `preHandler` hooks of the routes.
 * @throws BadInputError for an invalid option.
 * @example
 * await app.register(fastifyIdempotency(registers, { scope: 'payments', callerOf }));
 */
export function fastifyIdempotency<Request extends FastifyRequestLike = FastifyRequestLike>(
  registers: Registers,
  options: HttpIdempotencyOptions<[request: Request]>,
): (app: { addHook(name: never, hook: never): unknown }) => Promise<void> {
  const guard = new Guard(registers, options);
  const passages = new WeakMap<Request, Passage<Request>>();
  const firstOnSend = (request: Request, _: Reply, payload: unknown, done: Done) => {
    const passage = passages.get(request);
    if (passage === undefined) done();
    else passage.onSend(payload, done);
  };
  const preHandler = (request: Request, reply: Reply, done: Done) => {
    const { onSend } = routeOf(request);
    if (!onSend.includes(firstOnSend)) onSend.unshift(firstOnSend);
    const passage = new Passage(request, reply);
    passages.set(request, passage);
    passage.begin(guard, done);
  };
  const hooks = {
    onRoute(route: { preHandler?: unknown; config?: object }) {
      route.preHandler = [route.preHandler ?? [], preHandler].flat();
      route.config = { ...route.config, [HOOKED]: true };
    },
    // Fastify does not call `onRoute` for the routes that were declared before the plugin had loaded.
    preHandler: (request: Request, reply: Reply, done: Done) =>
      request.is404 || HOOKED in request.routeOptions.config ? done() : preHandler(request, reply, done),
    onError(request: Request, _: Reply, error: unknown, done: Done) {
      passages.get(request)?.onError(error);
      done();
    },
    onSend(request: Request, _: Reply, payload: unknown, done: Done) {
      done(null, passages.get(request)?.afterEarlierHooks() ?? payload);
    },
  };
  const plugin = async (app: { addHook(name: never, hook: never): unknown }) => {
    for (const [name, hook] of Object.entries(hooks)) app.addHook(name as never, hook as never);
  };
  // The hooks apply to the context that registers the plugin, as with the package fastify-plugin.
  return Object.assign(plugin, { [Symbol.for('skip-override')]: true, [Symbol.for('fastify.display-name')]: 'stele' });
}

/** One request on its way through the hooks. The response is held in `onSend` until it is stored. */
class Passage<Request extends FastifyRequestLike> {
  readonly #request: Request;
  readonly #reply: Reply;
  /** `running`: the handler has begun. `holding`: it has sent a response, which waits. `over`: hooks have no effect. */
  #state: 'waiting' | 'running' | 'holding' | 'over' = 'waiting';
  #handler: { resolve(response: HttpResponse | Promise<HttpResponse>): void; reject(error: unknown): void } | undefined;
  #capture: Capture | undefined;
  #failure: { readonly error: unknown } | undefined;
  /** Continues the response that waits in `onSend`. Undefined if the handler wrote to the response of Node. */
  #proceed: Done | undefined;
  /** A response without a run. */
  #ready: Answer | undefined;
  #sent: Answer | undefined;
  #earlierCookies: unknown[] = [];

  constructor(request: Request, reply: Reply) {
    this.#request = request;
    this.#reply = reply;
  }

  begin(guard: Guard<[Request]>, next: Done): void {
    const request = this.#request;
    const exchange = exchangeOf<[Request]>(request.raw, {
      url: request.originalUrl,
      parsed: { body: request.body },
      presetHeaders: pairsOf(this.#reply.getHeaders()),
      args: () => [request],
      run: (run) => this.#run(run, next),
    });
    guard
      .answer(exchange)
      .then((answer) => this.#answer(answer, next))
      .catch((error: unknown) => this.#fail(error, next));
  }

  onError(error: unknown): void {
    if (this.#state === 'running') this.#failure ??= { error };
  }

  onSend(payload: unknown, done: Done): void {
    const ready = this.#ready;
    this.#ready = undefined;
    if (ready !== undefined) done(null, this.#apply(ready));
    else if (this.#state === 'running') this.#hold(payload, done);
    // Fastify sends again, with nothing, when an async handler returns while its response waits.
    else if (this.#state !== 'holding') done();
  }

  afterEarlierHooks(): unknown {
    const sent = this.#sent;
    this.#sent = undefined;
    return sent?.storedCookies && finishReplay(this.#reply, sent, this.#request.headers.cookie?.toString());
  }

  #run(run: IdempotentRun, next: Done): Promise<HttpResponse> {
    return new Promise((resolve, reject) => {
      this.#state = 'running';
      this.#earlierCookies = pendingCookiesOf(this.#reply);
      this.#handler = { resolve, reject };
      this.#capture = new Capture(this.#reply.raw, resolve);
      setRun(this.#request, run);
      next();
    });
  }

  #hold(payload: unknown, done: Done): void {
    this.#state = 'holding';
    this.#proceed = done;
    flushCookies(this.#reply, this.#earlierCookies);
    this.#capture?.restore();
    if (this.#failure === undefined) this.#handler?.resolve(responseIn(this.#reply, payload));
    else this.#handler?.reject(this.#failure.error);
  }

  #answer(answer: HttpResponse | undefined, next: Done): void {
    const hasRun = this.#end();
    if (answer === undefined) {
      setRun(this.#request);
      next();
    } else if (this.#proceed !== undefined) this.#proceed(null, this.#apply(answer));
    else if (hasRun) send(this.#reply.raw, answer);
    else {
      this.#ready = closingIfUnread(this.#request.raw, answer);
      this.#reply.send();
    }
  }

  #fail(error: unknown, next: Done): void {
    const hasRun = this.#end();
    // The error handler has already made a response of the handler's error.
    if (this.#failure !== undefined && error === this.#failure.error) this.#proceed?.();
    else if (this.#proceed !== undefined) {
      this.#reply.code(500);
      this.#proceed(error);
    } else if (hasRun) this.#reply.raw.destroy();
    else next(error);
  }

  /** Returns whether the handler has run. */
  #end(): boolean {
    if (this.#state === 'running') this.#capture?.restore();
    this.#state = 'over';
    return this.#handler !== undefined;
  }

  /** Gives the reply the head of a response, and returns its payload. */
  #apply(answer: Answer): unknown {
    this.#sent = answer;
    setHead(this.#reply, answer.status, answer.headers);
    return payloadOf(answer);
  }
}
