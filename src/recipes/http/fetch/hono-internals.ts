import { warnOfVersion } from '../problems.ts';
import type { FullContext, Handler, Next } from './hono-context.ts';

// This file has all that the middleware knows beyond the public interface of Hono.

const watchers = new WeakMap<object, (next: Next) => Promise<void>>();
/** Each entry of a route is wrapped once, even if another copy of this package wraps it too. */
const wrapped = new WeakSet<[Handler]>();

/**
 * Lets a watcher make the calls of `next` for each later middleware, so that a timeout among them is not taken for the
 * handler. The list that Hono runs is behind the only symbol of its request.
 */
export function watchLaterMiddleware(context: FullContext, watcher: (next: Next) => Promise<void>): void {
  const { req: request } = context;
  const [symbol] = Object.getOwnPropertySymbols(Object.getPrototypeOf(request));
  const matches: unknown = symbol && Reflect.get(request, symbol)?.[0];
  if (!Array.isArray(matches)) {
    warnOfVersion('Hono', 'It takes the response of a timeout that is mounted after it for that of the handler.');
    return;
  }
  watchers.set(context, watcher);
  for (const [entry] of matches.slice((request.routeIndex ?? 0) + 1) as [[Handler]][]) {
    const [handler] = entry;
    if (handler.length < 2 || wrapped.has(entry)) continue;
    entry[0] = (given, next) => {
      const watch = watchers.get(given);
      return handler(given, watch === undefined ? next : () => watch(next));
    };
    wrapped.add(entry);
  }
}

/** Returns a new context for the request of this one. */
export function spareContext(context: FullContext): FullContext {
  return Reflect.construct(context.constructor, [context.req.raw]);
}
