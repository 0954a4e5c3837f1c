import { BadInputError } from '../../../index.ts';
import type { NodeResponse } from '../node/response.ts';
import type { Done, Reply } from './reply.ts';

/*
 * This file has all that the plugin knows beyond the public interfaces of Fastify and @fastify/cookie. Those offer no
 * way to run before an `onSend` hook that was added earlier, to read a cookie before such a hook has written it, or to
 * serialize a result after a timeout.
 */

export type Hook = (request: object, reply: Reply, done: Done) => unknown;

/** Fastify's record of a route. It reads the handler and the hooks from here for each request. */
export interface RouteContext {
  handler(request: object, reply: Reply): unknown;
  preHandler: readonly Hook[] | null;
  onError: unknown[] | null;
  readonly onSend: unknown[];
  readonly Reply: new (raw: NodeResponse, request: object, log: unknown) => Reply;
}

/** Returns a function that reads the property whose symbol has this description. */
function readerOf<Value>(description: string): (object: object) => Value | undefined {
  let symbol: symbol | undefined;
  return (object) => {
    if (symbol === undefined || !(symbol in object)) {
      symbol = Object.getOwnPropertySymbols(object).find((one) => one.description === description);
    }
    return symbol && Reflect.get(object, symbol);
  };
}

const contextIn = readerOf<RouteContext>('fastify.context');
const serializerIn = readerOf<unknown>('fastify.reply.serializer');
const cookiesIn = readerOf<Map<string, { name: string; value: string; opts: unknown }>>('fastify.reply.setCookies');

/** @throws BadInputError under a version of Fastify that keeps its routes in another way. */
export function routeOf(request: object): RouteContext {
  const route = contextIn(request);
  if (Array.isArray(route?.onSend)) return route;
  throw new BadInputError('The handler did not run: the idempotency plugin does not know this version of Fastify.');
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
  const decorations = Object.entries(reply).filter(([name]) => name !== 'raw' && name !== 'send');
  Object.assign(spare, Object.fromEntries(decorations));
  return spare.serializer(serializerIn(reply) ?? null);
}
