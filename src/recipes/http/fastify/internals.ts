import { keepingLayer } from '../layers.ts';
import { type NodeResponse, spareResponse } from '../node/response.ts';
import { unknownVersion } from '../problems.ts';
import type { Done, Reply } from './reply.ts';

/*
 * This file has all that the plugin knows beyond the public interfaces of Fastify and @fastify/cookie. Those offer no
 * way to run after all `preHandler` hooks and around all `onSend` hooks, to read a cookie before such a hook has written
 * it, or to serialize a result after a timeout.
 */

type Hook = (...args: never[]) => unknown;
type PayloadHook = (request: object, reply: Reply, payload: unknown, done: Done) => unknown;

/** Fastify's record of a route. It reads the handler and the hooks from here for each request. */
export interface RouteContext {
  handler(request: object, reply: Reply): unknown;
  preHandler: readonly Hook[] | null;
  onError: PayloadHook[] | null;
  preSerialization: PayloadHook[] | null;
  readonly onSend: PayloadHook[];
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
const notFoundIn = readerOf<RouteContext | null>('fastify.404ContextKey');
const serializerIn = readerOf<unknown>('fastify.reply.serializer');
const cookiesIn = readerOf<Map<string, { name: string; value: string; opts: unknown }> | null>(
  'fastify.reply.setCookies',
);

/** @throws BadInputError under a version of Fastify that keeps its routes in another way. */
export function routeOf(request: object): RouteContext {
  const route = contextIn(request);
  const hasHooks = Array.isArray(route?.onSend) && (route.preHandler === null || Array.isArray(route.preHandler));
  if (hasHooks && typeof route.Reply === 'function') return route;
  throw unknownVersion('Fastify');
}

/** @throws BadInputError if a reply keeps its serializer or its cookies in another way. Unused ones are null. */
export function assertKnown(request: object, reply: Reply): void {
  if (serializerIn(reply) === undefined) throw unknownVersion('Fastify');
  if (!reply.server.hasPlugin('@fastify/cookie') || cookiesIn(reply) !== undefined) return;
  // If a parent registers that plugin after this context, a reply gets its list only when it is first needed.
  const probe = new (routeOf(request).Reply)(spareResponse({}), Object.create(request), reply.log);
  probe.setCookie?.('probe', '', { signed: false });
  if (cookiesIn(probe) === undefined) throw unknownVersion('@fastify/cookie');
}

/** Adds a hook after all `preHandler` hooks. */
export function addLastHook(route: RouteContext, hook: Hook): void {
  route.preHandler = [...(route.preHandler ?? []), hook];
}

/** Returns a route, and its own record for `callNotFound`. The two share only their list of `onSend` hooks. */
const recordsOf = (route: RouteContext) => [route, notFoundIn(route) ?? []].flat();

/** Adds hooks before all `onError` hooks, and around all `onSend` hooks. */
export function surround(route: RouteContext, onError: PayloadHook, before: PayloadHook, after: PayloadHook): void {
  for (const record of recordsOf(route)) record.onError = [stayingInLayer(onError), ...(record.onError ?? [])];
  route.onSend.unshift(before);
  route.onSend.push(stayingInLayer(after));
}

/**
 * Keeps a response in its layer from one hook to the next, also if a hook calls back from a pool or a queue. In any other
 * layer the reply counts as sent, and Fastify would drop the response.
 */
export function keepHooksInLayer(route: RouteContext): void {
  for (const record of recordsOf(route)) record.preSerialization &&= record.preSerialization.map(stayingInLayer);
  route.onSend.splice(0, route.onSend.length, ...route.onSend.map(stayingInLayer));
}

function stayingInLayer(hook: PayloadHook): PayloadHook {
  return (request, reply, payload, done) => hook(request, reply, payload, keepingLayer(done));
}

/** Returns the key of the flag by which Fastify locks a reply: during the `onError` hooks, and after `handlerTimeout`. */
export function lockOf(reply: Reply): symbol[] {
  return Object.getOwnPropertySymbols(reply).filter((one) => one.description === 'fastify.reply.isRunningOnErrorHook');
}

/** Lets a timeout answer until an `onError` hook calls back. Its `send` would otherwise throw, and end the process. */
export function unlockedUntil(reply: Reply, done: Done): Done {
  const setLock = (isLocked: boolean) => {
    for (const lock of lockOf(reply)) Reflect.set(reply, lock, isLocked);
  };
  setLock(false);
  return () => {
    setLock(true);
    done();
  };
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
