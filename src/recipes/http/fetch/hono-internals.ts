import { unknownVersion } from '../problems.ts';
import type { FullContext, Handler, Next, Route } from './hono-context.ts';

// This file has all that the middleware knows beyond the public interface of Hono.

const watchers = new WeakMap<object, (next: Next) => Promise<void>>();
/** Each entry of a route is wrapped once, even if another copy of this package wraps it too. */
const wrapped = new WeakSet<Entry>();

type Entry = [Handler, Route | undefined];

/** Returns the list that Hono runs. It is behind the only symbol of its request. */
function matchesOf(request: FullContext['req']): [Entry][] | undefined {
  const [symbol] = Object.getOwnPropertySymbols(Object.getPrototypeOf(request));
  const matches: unknown = symbol && Reflect.get(request, symbol)?.[0];
  return Array.isArray(matches) ? matches : undefined;
}

/** @throws BadInputError if later middleware cannot be watched. Its timeout would be taken for the handler's response. */
export function assertWatchable({ req: request }: FullContext): void {
  if (matchesOf(request) !== undefined) return;
  const later = request.matchedRoutes?.slice((request.routeIndex ?? 0) + 1);
  if (later === undefined || later.some(({ handler }) => handler.length >= 2)) throw unknownVersion('Hono');
}

/**
 * Lets a watcher make the calls of `next` for each later middleware, so that a timeout among them is not taken for the
 * handler.
 */
export function watchLaterMiddleware(context: FullContext, watcher: (next: Next) => Promise<void>): void {
  const { req: request } = context;
  const matches = matchesOf(request) ?? [];
  watchers.set(context, watcher);
  for (const [entry] of matches.slice((request.routeIndex ?? 0) + 1)) {
    const [handler] = entry;
    if (handler.length < 2 || wrapped.has(entry)) continue;
    entry[0] = (given, next) => {
      const watch = watchers.get(given);
      return handler(given, watch === undefined ? next : () => watch(next));
    };
    wrapped.add(entry);
  }
}

/** The last route or middleware that a request has entered. */
export interface Reached {
  readonly index: number;
  readonly route: Route | undefined;
}

/** Returns a function that tells how far a request has come. */
export function watchRoutes(request: FullContext['req']): () => Reached {
  const matches = Reflect.has(request, 'matchedRoutes') ? undefined : matchesOf(request);
  if (matches === undefined) {
    return () => ({ index: request.routeIndex ?? 0, route: request.matchedRoutes?.[request.routeIndex ?? 0] });
  }
  // Hono 5 has no `matchedRoutes`, and sets `routeIndex` back when `next` returns.
  let current = request.routeIndex ?? 0;
  let index = current;
  // An earlier instance of the middleware may be watching too.
  const earlier = Reflect.getOwnPropertyDescriptor(request, 'routeIndex')?.set;
  Reflect.defineProperty(request, 'routeIndex', {
    get: () => current,
    set: (next: number) => {
      earlier?.(next);
      current = next;
      index = Math.max(index, next);
    },
  });
  return () => ({ index, route: matches[index]?.[0][1] });
}

/** Returns a new context for the request of this one. */
export function spareContext(context: FullContext): FullContext {
  return Reflect.construct(context.constructor, [context.req.raw]);
}
