import type { Registers } from '../../../index.ts';
import { drain } from '../drain.ts';
import { Guard } from '../guard.ts';
import type { NodeRequest } from '../node/request.ts';
import type { HttpIdempotencyOptions } from '../options.ts';
import { ensureRun } from '../runs.ts';
import type { Handler } from './handler-run.ts';
import { type Hook, type RouteContext, routeOf } from './internals.ts';
import { afterHooks, stelePlaceholder, takeLaterHooks } from './later-hooks.ts';
import { FastifyPassage } from './passage.ts';
import { tapBody } from './raw-body.ts';
import type { Done, Reply } from './reply.ts';

/** The part of a `FastifyRequest` that the plugin uses. */
export interface FastifyRequestLike {
  readonly raw: NodeRequest;
  readonly headers: NodeRequest['headers'];
  readonly originalUrl: string;
  readonly body: unknown;
  readonly is404: boolean;
  readonly routeOptions: { readonly config: object };
}

/** Each route's own handler, and the wrappers of the plugins that cover it, in the order of their registration. */
const wrappings = new WeakMap<RouteContext, { handler: Handler; wrappers: ((handler: Handler) => Handler)[] }>();

/**
 * Returns a plugin for Fastify that runs the handlers of its context once for each `Idempotency-Key`, and replays their
 * responses. Await its registration, so that it comes after all `preHandler` hooks. `close` waits for its handlers.
 * @throws BadInputError for an invalid option.
 * @example
 * await app.register(fastifyIdempotency(registers, { scope: 'payments', callerOf }));
 */
export function fastifyIdempotency<Request extends FastifyRequestLike = FastifyRequestLike>(
  registers: Registers,
  options: HttpIdempotencyOptions<[request: Request]>,
): (app: { addHook(name: never, hook: never): unknown }) => Promise<void> {
  const guard = new Guard(registers, options);
  // A property costs the garbage collector less than a WeakMap whose values refer to their keys.
  const slot = Symbol('stele.passage');
  const passageOf = (request: object): FastifyPassage<Request> | undefined => Reflect.get(request, slot);
  const wrap =
    (laterHooks: readonly Hook[], inner: Handler): Handler =>
    (given, reply) => {
      const request = given as Request;
      const handler = afterHooks(laterHooks, reply, inner);
      if (guard.passes(request.raw.method)) {
        ensureRun(request);
        return handler(request, reply);
      }
      const passage = new FastifyPassage(request, reply);
      Reflect.set(request, slot, passage);
      return passage.serve(guard, handler);
    };
  const hookOf =
    (name: 'onSend' | 'onError' | 'afterHooks') => (request: Request, reply: Reply, value: unknown, done: Done) => {
      const passage = passageOf(request);
      if (passage === undefined) done();
      else passage[name](reply, value, done);
    };
  const covered = new WeakSet<RouteContext>();
  const declaredAfter = Symbol('stele.declaredAfter');
  const cover = (request: Request) => {
    const route = routeOf(request);
    if (covered.has(route)) return;
    covered.add(route);
    const laterHooks = takeLaterHooks(route, declaredAfter in request.routeOptions.config);
    const { handler, wrappers } = wrappings.get(route) ?? { handler: route.handler, wrappers: [] };
    wrappers.push((inner) => wrap(laterHooks, inner));
    wrappings.set(route, { handler, wrappers });
    route.handler = wrappers.reduceRight((inner, wrapper) => wrapper(inner), handler);
    route.onError = [hookOf('onError'), ...(route.onError ?? [])];
    route.onSend.unshift(hookOf('onSend'));
    route.onSend.push(hookOf('afterHooks'));
  };
  const hooks = {
    onRoute(route: { config?: object }) {
      route.config = { ...route.config, [declaredAfter]: true };
    },
    preHandler: stelePlaceholder,
    // Each route is covered at its first request, because `onRoute` misses those declared before the plugin has loaded.
    onRequest(request: Request, _: Reply, done: Done) {
      if (!request.is404) cover(request);
      if (options.payloadOf === undefined && !guard.passes(request.raw.method)) tapBody(request.raw);
      done();
    },
    onSend: (request: Request, _reply: Reply, _payload: unknown, done: Done) =>
      done(null, passageOf(request)?.afterEarlierHooks()),
    // The hook that is added last runs first, and so before one of the service that closes the connection to NATS.
    preClose(this: { onClose(hook: () => Promise<void>): unknown }, done: Done) {
      this.onClose(() => drain(registers, guard));
      done();
    },
  };
  const plugin = async (app: { addHook(name: never, hook: never): unknown }) => {
    for (const [name, hook] of Object.entries(hooks)) app.addHook(name as never, hook as never);
  };
  // The hooks apply to the context that registers the plugin, as with the package fastify-plugin.
  return Object.assign(plugin, { [Symbol.for('skip-override')]: true, [Symbol.for('fastify.display-name')]: 'stele' });
}
