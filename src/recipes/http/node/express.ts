import type { Registers } from '../../../index.ts';
import { tagOf } from '../../idempotent/fingerprint.ts';
import type { Attempt } from '../attempt.ts';
import { Guard } from '../guard.ts';
import type { HttpIdempotencyOptions } from '../options.ts';
import { ensureRun } from '../runs.ts';
import { type Next, type RouteCall, type RouteWatcher, watchRouterNext, watchRoutes } from './express-internals.ts';
import { NodeGuardedRequest } from './guarded-request.ts';
import type { NodeRequest } from './request.ts';
import type { NodeResponse } from './response.ts';

/**
 * Returns middleware for Express that runs what follows it once for each `Idempotency-Key`, and replays its response.
 *
 * A request that meets it twice with the same scope, as in nested routers, runs once. The 404 for a path without a
 * route is not stored. While a handler runs, the middleware wraps the socket's `emit`, and masks flags such as
 * `destroyed`.
 *
 * It gets a response's body first, when the work is done. So behind `compression` it accepts any body that this can
 * convert, and behind other wrappers of `write` or `end` also an `ArrayBuffer` or a typed array.
 * @throws BadInputError for an invalid option.
 * @example
 * app.post('/payments', expressIdempotency(registers, { scope: 'payments', callerOf }), pay);
 */
export function expressIdempotency<
  Request extends NodeRequest = NodeRequest,
  Response extends NodeResponse = NodeResponse,
>(
  registers: Registers,
  options: HttpIdempotencyOptions<[request: Request, response: Response]>,
): (request: NodeRequest, response: NodeResponse, next: Next) => void {
  const guard = new Guard(registers, options);
  return (request, response, next) => {
    const guarded = new NodeGuardedRequest(request as Request, response as Response);
    let run: ExpressRun | undefined;
    const serving = guarded.serve(guard, (attempt) => {
      run = new ExpressRun(request, guarded, attempt, next);
      next();
    });
    const onServed = (isAnswered: boolean) => {
      if (isAnswered) return run?.end();
      ensureRun(request);
      next();
    };
    serving.then(onServed, (error: unknown) => (run === undefined ? next(error) : run.endWith(error)));
  };
}

/** Leaves other thenables alone: a query builder runs its query at each `then`. */
const isPromise = (value: unknown): value is Promise<unknown> => tagOf(value) === 'Promise';
const isError = (given: unknown) => Boolean(given) && given !== 'route' && given !== 'router';

type Guarded = Pick<NodeGuardedRequest, 'layers' | 'isRouted' | 'isInterrupted' | 'awaitsPageFor'>;

/**
 * Follows a request through the functions of its routes. It holds their errors back until the guard has dealt with the
 * key, because the page of an error handler would otherwise be taken for the handler's response. A thrown answer
 * passes at once for that reason.
 */
class ExpressRun implements RouteWatcher {
  readonly #guarded: Guarded;
  readonly #attempt: Attempt;
  /** The run of an earlier idempotency middleware with another scope. */
  readonly #outer: ExpressRun | undefined;
  /** Leads to the error handlers, from the place where the handler has failed. */
  #onward: Next;
  /** Passes on the errors that came after the outcome. Undefined once the guard has answered. */
  #late: (() => void)[] | undefined = [];
  /** Whether an error of the handler is on its way to an error handler of the same route. */
  #isRecovering = false;

  constructor(request: NodeRequest & { next?: Next }, guarded: Guarded, attempt: Attempt, next: Next) {
    this.#guarded = guarded;
    this.#attempt = attempt;
    this.#onward = next;
    this.#outer = watchRoutes(request, this) as ExpressRun | undefined;
    guarded.isRouted = false;
    watchRouterNext(request, (given, onward) =>
      isError(given) && guarded.layers.isInHandler ? this.#fail(given, onward) : onward(given),
    );
  }

  onCall(call: RouteCall): unknown {
    if (this.#late === undefined || (call.isErrorHandler && !this.#isRecovering)) return call.invoke(call.next);
    if (!call.isCatchAll) this.#setRouted();
    return this.#guarded.layers.enter((layer) => this.#invoke(call, layer));
  }

  onRefusal(error: Error): void {
    this.#attempt.fail(error);
  }

  end(): void {
    const late = this.#late ?? [];
    this.#late = undefined;
    for (const pass of late) pass();
  }

  endWith(error: unknown): void {
    this.#late = undefined;
    if (this.#outer === undefined) this.#onward(error);
    else this.#outer.#fail(error, this.#onward);
  }

  #invoke(call: RouteCall, layer: number): unknown {
    const { layers } = this.#guarded;
    let hasFailed = false;
    const fail = (error: unknown, onward: Next, toPage = onward) => {
      hasFailed = true;
      // Middleware that fails after it has passed the request on, such as a timeout, is not the handler.
      const isOwn = layer === layers.innermost;
      this.#isRecovering = isOwn && !this.#guarded.isInterrupted && call.canRecover();
      if (isOwn && !this.#isRecovering) this.#fail(error, onward, toPage);
      else onward(error);
    };
    const next: Next = (given) =>
      layers.within(layer, () => (isError(given) ? fail(given, call.next) : call.next(given)));
    try {
      const result = call.invoke(next);
      if (!isPromise(result)) return result;
      this.#watch(result);
      // A rejection stays one, because Express 4 and 5 treat it differently. A wrapper may have passed it on already.
      // A thrown answer goes on from here, so that its page has the handler's async context.
      const reject = (error: unknown) =>
        new Promise((resolve, pass) => fail(error, pass, () => resolve(call.next(error))));
      return result.then(undefined, (error) => (hasFailed ? undefined : reject(error)));
    } catch (error) {
      return next(error);
    }
  }

  #fail(error: unknown, onward: Next, toPage = onward): void {
    if (this.#late === undefined) onward(error);
    else if (this.#guarded.awaitsPageFor(error)) toPage(error);
    else if (this.#attempt.hasOutcome) this.#late.push(() => onward(error));
    else {
      this.#onward = onward;
      this.#attempt.fail(error);
    }
  }

  #watch(running: Promise<unknown>): void {
    this.#attempt.watch(running);
    if (this.#outer !== undefined) this.#outer.#watch(running);
  }

  #setRouted(): void {
    this.#guarded.isRouted = true;
    if (this.#outer !== undefined) this.#outer.#setRouted();
  }
}
