import type { Registers } from '../../../index.ts';
import { drain } from '../../in-progress.ts';
import { Guard } from '../guard.ts';
import type { HttpIdempotencyOptions } from '../options.ts';
import { ensureRun } from '../runs.ts';
import { FastifyGuardedRequest } from './guarded-request.ts';
import { addLastHook, assertKnown, keepHooksInLayer, type RouteContext, routeOf, surround } from './internals.ts';
import { tapBody } from './raw-body.ts';
import type { Done, FastifyRequestLike, Reply } from './reply.ts';

/** The passage of a request through each plugin. A property costs the garbage collector less than a WeakMap. */
const GUARDED_REQUESTS = Symbol('stele.passages');
type GuardedRequests = Map<object, FastifyGuardedRequest<never>>;
const guardedRequestsOf = (request: object): GuardedRequests | undefined => Reflect.get(request, GUARDED_REQUESTS);
const lastRunOf = (request: object) =>
  [...(guardedRequestsOf(request)?.values() ?? [])].findLast(({ run }) => run)?.run;
const wrapped = new WeakSet<RouteContext>();

/**
 * Returns a plugin for Fastify that runs the handlers of its context once for each `Idempotency-Key`, and replays their
 * responses. It runs after all `preHandler` hooks of a route. `close` waits for its handlers.
 *
 * A timeout does not interrupt a response that is in the `onSend` hooks, because a hook may commit. `await reply` ends
 * when the response has passed them, before it is sent. After a timeout, the hooks run again with another `reply`. If
 * only an `onSend` hook can serialize a payload, the body is stored as the hooks leave it.
 * @throws BadInputError for an invalid option.
 * @example
 * await app.register(fastifyIdempotency(registers, { scope: 'payments', callerOf }));
 */
export function fastifyIdempotency<Request extends FastifyRequestLike = FastifyRequestLike>(
  registers: Registers,
  options: HttpIdempotencyOptions<[request: Request]>,
): (app: { addHook(name: never, hook: never): unknown }) => Promise<void> {
  const guard = new Guard(registers, options);
  function stele(request: Request, reply: Reply, done: Done): void {
    if (guard.passes(request.raw.method)) {
      done();
      return;
    }
    const guarded = new FastifyGuardedRequest(request, reply, lastRunOf(request));
    Reflect.set(request, GUARDED_REQUESTS, (guardedRequestsOf(request) ?? new Map()).set(guard, guarded));
    guarded.serve(guard, done);
  }
  const hookOf =
    (name: 'onError' | 'beforeHooks' | 'afterHooks') => (request: object, reply: Reply, value: unknown, done: Done) => {
      const guarded = guardedRequestsOf(request)?.get(guard);
      if (guarded === undefined) done();
      else guarded[name](reply, value, done);
    };
  const covered = new WeakSet<RouteContext>();
  const cover = (request: Request, reply: Reply) => {
    const route = routeOf(request);
    if (covered.has(route)) return;
    assertKnown(request, reply);
    covered.add(route);
    if (!wrapped.has(route)) {
      wrapHandler(route);
      keepHooksInLayer(route);
    }
    // A replay skips whatever follows. The hooks of a route are complete only now, whenever the plugin was registered.
    addLastHook(route, stele);
    surround(route, hookOf('onError'), hookOf('beforeHooks'), hookOf('afterHooks'));
  };
  const hooks = {
    onRequest(request: Request, reply: Reply, done: Done) {
      if (guard.passes(request.raw.method)) ensureRun(request);
      else if (!request.is404) {
        cover(request, reply);
        if (options.payloadOf === undefined) tapBody(request.raw);
      }
      done();
    },
    onSend: (request: Request, _reply: Reply, _payload: unknown, done: Done) =>
      done(null, guardedRequestsOf(request)?.get(guard)?.afterEarlierHooks()),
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

/** Lets the last plugin that holds a key for a request call its handler. */
function wrapHandler(route: RouteContext): void {
  const { handler } = route;
  wrapped.add(route);
  route.handler = (request, reply) => {
    const run = lastRunOf(request);
    return run === undefined ? handler(request, reply) : run.start(() => handler(request, reply));
  };
}
