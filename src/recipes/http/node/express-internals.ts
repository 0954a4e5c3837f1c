import { unknownVersion } from '../problems.ts';
import type { NodeRequest } from './request.ts';

/*
 * This file has all that the middleware knows beyond the public interface of Express, which tells middleware nothing of
 * what happens after it. So the functions of each route that a request enters are wrapped, once. The wrappers do nothing
 * for other requests.
 */

/** The `next` of a middleware of Express. */
export type Next = (error?: unknown) => void;

interface Layer {
  handle: (...args: unknown[]) => unknown;
  readonly method?: string;
}

interface Route {
  readonly path: unknown;
  readonly stack?: readonly Layer[];
  readonly dispatch?: unknown;
  readonly methods?: Record<string, boolean>;
}

/** A call that Express makes of a function of a route. */
export interface RouteCall {
  readonly next: Next;
  readonly isErrorHandler: boolean;
  /** Whether the route takes every method and a wildcard, as those for logins and for unknown paths do. */
  readonly isCatchAll: boolean;
  /** Returns whether the route has an error handler after this function. */
  canRecover(): boolean;
  invoke(next: Next): unknown;
}

export interface RouteWatcher {
  onCall(call: RouteCall): unknown;
  /** Learns that the request is refused, because the functions of its route cannot be wrapped. */
  onRefusal(error: Error): void;
}

const watchers = new WeakMap<object, RouteWatcher>();
const wrapped = new WeakSet<Layer>();

/**
 * Lets a watcher make the further calls of routes for a request. Returns the watcher that it replaces.
 * @throws BadInputError for a route of an unknown shape, now or when Express enters it.
 */
export function watchRoutes(request: NodeRequest & { route?: Route }, watcher: RouteWatcher): RouteWatcher | undefined {
  const replaced = watchers.get(request);
  watchers.set(request, watcher);
  let { route } = request;
  const set = (entered: Route | undefined) => {
    route = entered;
    // Services also put labels for their metrics here.
    if (entered?.stack === undefined && entered?.dispatch === undefined) return;
    if (!(Array.isArray(entered.stack) && entered.stack.every(({ handle }) => typeof handle === 'function'))) {
      const error = unknownVersion('Express');
      watcher.onRefusal(error);
      throw error;
    }
    for (const layer of entered.stack) if (!wrapped.has(layer)) wrap(entered, layer);
  };
  set(route);
  Object.defineProperty(request, 'route', { configurable: true, enumerable: true, get: () => route, set });
  return replaced;
}

/** `render`, `sendFile` and `format` report their errors to `request.next`, past the route. Each router replaces it. */
export function watchRouterNext(request: { next?: Next }, onCall: (given: unknown, onward: Next) => void): void {
  let watched: Next | undefined;
  const set = (next: Next = () => undefined) => {
    watched = (given) => onCall(given, next);
  };
  set(request.next);
  Object.defineProperty(request, 'next', { configurable: true, enumerable: true, get: () => watched, set });
}

/** Express knows an error handler by its four parameters. */
const handlesErrors = ({ handle }: Layer) => handle.length === 4;

function wrap({ path, stack = [], methods = {} }: Route, layer: Layer): void {
  const isErrorHandler = handlesErrors(layer);
  const isCatchAll = Boolean(methods._all || methods.trace) && String(path).includes('*');
  const apply = (handle: Layer['handle'], self: unknown, args: unknown[]) => {
    const [request, , next] = args.slice(-3) as [NodeRequest, unknown, Next];
    const watcher = watchers.get(request);
    if (watcher === undefined) return Reflect.apply(handle, self, args);
    const fits = ({ method }: Layer) => method === undefined || method === request.method?.toLowerCase();
    const canRecover = () => stack.slice(stack.indexOf(layer) + 1).some((one) => handlesErrors(one) && fits(one));
    const invoke = (given: Next) => Reflect.apply(handle, self, [...args.slice(0, -1), given]);
    return watcher.onCall({ next, isErrorHandler, isCatchAll, canRecover, invoke });
  };
  wrapped.add(layer);
  // A proxy keeps the name, the length and the properties of the function.
  layer.handle = new Proxy(layer.handle, { apply });
}
