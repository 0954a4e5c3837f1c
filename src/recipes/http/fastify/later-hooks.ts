import { type Handler, isThenable } from './handler-run.ts';
import type { Hook, RouteContext } from './internals.ts';
import type { Done, Reply } from './reply.ts';

/*
 * In a route that was declared before the plugin had loaded, Fastify puts the route's own `preHandler` hooks after the
 * plugin's. Services rely on that order: such hooks run once for a key, and may call `idempotentRunOf`.
 */

/** A `preHandler` hook that only marks the place of the plugin among the others. */
export function stelePlaceholder(_request: object, _reply: Reply, done: Done): void {
  done();
}

/**
 * Removes the placeholder from a route, and returns the hooks that are to run with the handler.
 * @param isLast whether the plugin is to come after all hooks of the route.
 */
export function takeLaterHooks(route: RouteContext, isLast: boolean): Hook[] {
  const hooks = [...(route.preHandler ?? [])];
  const place = hooks.findIndex(({ name }) => name === `bound ${stelePlaceholder.name}`);
  if (place === -1) return [];
  const later = hooks.splice(place, isLast ? 1 : hooks.length).slice(1);
  route.preHandler = hooks.length === 0 ? null : hooks;
  return later;
}

/**
 * Returns a handler that first runs hooks, until one of them responds.
 * @param hooksReply the reply for the hooks. It is not the handler's, because one of them may be a timeout.
 */
export function afterHooks(hooks: readonly Hook[], hooksReply: Reply, handler: Handler): Handler {
  if (hooks.length === 0) return handler;
  return async (request, reply) => {
    let isAnswered = false;
    const answered = new Promise<void>((resolve) => {
      const note = () => {
        isAnswered = true;
        resolve();
      };
      if (isThenable(reply)) reply.then(note, note);
    });
    for (const hook of hooks) {
      // A hook with a callback does not call it after a response.
      await Promise.race([call(hook, request, hooksReply), answered]);
      if (isAnswered || hooksReply.sent) return reply;
    }
    const result = handler(request, reply);
    return result === undefined ? reply : result;
  };
}

function call(hook: Hook, request: object, reply: Reply): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const result = hook(request, reply, (error) => (error ? reject(error) : resolve(undefined)));
    if (isThenable(result)) result.then(resolve, reject);
  });
}
