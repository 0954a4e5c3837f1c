import type { Registers } from '../../index.ts';
import { Guard } from './guard.ts';
import type { NodeRequest } from './node-request.ts';
import type { NodeResponse } from './node-response.ts';
import { serve } from './node-serve.ts';
import type { HttpIdempotencyOptions } from './options.ts';
import { setRun } from './runs.ts';

type Next = (error?: unknown) => void;
type OnError = (error: unknown, next: Next) => void;
/** A route of Express has a function for each method, which adds a handler. */
type Route = Record<string, (handler: unknown) => unknown> & { readonly methods?: Record<string, boolean> };

/**
 * Returns middleware for Express that runs what follows it once for each `Idempotency-Key`, and replays its response.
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
    /** Leads to the error handlers, from the last place that the request has reached. */
    let onward = next;
    const serving: Promise<boolean> = serve(guard, [request as Request, response as Response], (run, fail) => {
      setRun(request, run);
      catchErrors(request, (error, fromRoute) => {
        // An error after the end of the response does not change it, and reaches the error handlers once it is sent.
        if (response.writableEnded)
          return void serving.then(
            () => fromRoute(error),
            () => undefined,
          );
        onward = fromRoute;
        fail(error);
      });
      next();
    });
    const pass = (isAnswered: boolean) => {
      if (isAnswered) return;
      setRun(request);
      next();
    };
    serving.then(pass, (error: unknown) => onward(error));
  };
}

/*
 * Express tells middleware nothing of later errors, and the page of an error handler would be kept as the response. So
 * each route that a request enters gets one more error handler, at its end.
 */

const catchers = new WeakMap<object, OnError>();
/** The methods of each route that have the error handler. */
const watched = new WeakMap<Route, Set<string>>();

function catchErrors(request: NodeRequest & { route?: Route }, onError: OnError): void {
  catchers.set(request, onError);
  const method = request.method?.toLowerCase() ?? '';
  let { route } = request;
  watch(route, method);
  const set = (entered: Route | undefined) => {
    route = entered;
    watch(route, method);
  };
  Object.defineProperty(request, 'route', { configurable: true, enumerable: true, get: () => route, set });
}

function watch(route: Route | undefined, asked: string): void {
  if (route === undefined) return;
  // Express answers HEAD with the handlers of GET, unless the route has any for HEAD.
  const method = asked === 'head' && !route.methods?.head ? 'get' : asked;
  const methods = watched.get(route) ?? new Set();
  if (!methods.has(method)) route[method]?.(passError);
  watched.set(route, methods.add(method));
}

/** Express knows an error handler by its four parameters. */
function passError(error: unknown, request: object, _response: unknown, next: Next): void {
  const onError = catchers.get(request);
  catchers.delete(request);
  if (onError === undefined) next(error);
  else onError(error, next);
}
