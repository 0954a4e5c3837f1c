import { BadInputError } from '../../../index.ts';
import type { NodeResponse } from '../node/response.ts';
import { warnOfVersion } from '../problems.ts';
import type { Reply } from './reply.ts';

/*
 * This file has all that the plugin knows beyond the public interfaces of Fastify and @fastify/cookie. Those offer no
 * way to run before and after all `onSend` hooks, to read a cookie before such a hook has written it, or to
 * serialize a result after a timeout.
 */

type Hook = (...args: never[]) => unknown;

/** Fastify's record of a route. It reads the handler and the hooks from here for each request. */
export interface RouteContext {
  handler(request: object, reply: Reply): unknown;
  readonly preHandler: readonly Hook[] | null;
  onError: Hook[] | null;
  readonly onSend: Hook[];
  readonly Reply: new (raw: NodeResponse, request: object, log: unknown) => Reply;
}

/** Returns a function that reads the property whose symbol has this description. */
function readerOf<Value>(description: string, onMissing?: () => void): (object: object) => Value | undefined {
  let symbol: symbol | undefined;
  return (object) => {
    if (symbol === undefined || !(symbol in object)) {
      symbol = Object.getOwnPropertySymbols(object).find((one) => one.description === description);
    }
    if (symbol === undefined) onMissing?.();
    return symbol && Reflect.get(object, symbol);
  };
}

const contextIn = readerOf<RouteContext>('fastify.context');
const serializerIn = readerOf<unknown>('fastify.reply.serializer', () =>
  warnOfVersion('Fastify', 'After a timeout, it ignores `reply.serializer`.'),
);
const cookiesIn = readerOf<Map<string, { name: string; value: string; opts: unknown }>>(
  'fastify.reply.setCookies',
  () => warnOfVersion('@fastify/cookie', "A replay may lack the handler's cookies."),
);

/** @throws BadInputError under a version of Fastify that keeps its routes in another way. */
export function routeOf(request: object): RouteContext {
  const route = contextIn(request);
  if (Array.isArray(route?.onSend) && typeof route.Reply === 'function') return route;
  throw new BadInputError('The handler did not run: the idempotency plugin does not know this version of Fastify.');
}

/** Adds hooks before all `onError` hooks, and around all `onSend` hooks. `callNotFound` shares the list of the latter. */
export function surround(route: RouteContext, onError: Hook, before: Hook, after: Hook): void {
  route.onError = [onError, ...(route.onError ?? [])];
  route.onSend.unshift(before);
  route.onSend.push(after);
}

/** Returns whether a `preHandler` hook, other than the ignored ones, follows this one. Fastify keeps bound copies. */
export function hasHooksAfter({ preHandler }: RouteContext, hook: Hook, ignored: readonly Hook[]): boolean {
  const names = (preHandler ?? []).map(({ name }) => name.replace(/^bound /, ''));
  const place = names.indexOf(hook.name);
  return place !== -1 && names.slice(place).some((name) => !ignored.some((one) => one.name === name));
}

/** Returns the cookies of `reply.setCookie` that are not in the headers yet. */
export function pendingCookiesOf(reply: Reply): unknown[] {
  return 'setCookie' in reply ? [...(cookiesIn(reply)?.values() ?? [])] : [];
}

/** Removes the pending cookies, except for those of earlier middleware, and returns them as headers. */
export function takeCookies(reply: Reply, earlier: readonly unknown[]): string[] {
  const pending = 'setCookie' in reply ? cookiesIn(reply) : undefined;
  return [...(pending ?? [])].flatMap(([key, cookie]) => {
    if (earlier.includes(cookie)) return [];
    pending?.delete(key);
    return reply.server.serializeCookie?.(cookie.name, cookie.value, cookie.opts) ?? [];
  });
}

/** Returns a new reply to a request, with the decorations and the serializer of the present one. */
export function spareReply(request: object, reply: Reply, raw: NodeResponse): Reply {
  const spare = new (routeOf(request).Reply)(raw, request, reply.log);
  const decorations = Object.keys(reply).filter((name) => name !== 'raw' && !(name in Object.getPrototypeOf(spare)));
  for (const name of decorations) Reflect.set(spare, name, Reflect.get(reply, name));
  return spare.serializer(serializerIn(reply) ?? null);
}
