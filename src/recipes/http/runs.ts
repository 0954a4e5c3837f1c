import { BadInputError } from '../../index.ts';
import type { IdempotentRun } from '../idempotent/options.ts';

const runs = new WeakMap<object, IdempotentRun>();

/**
 * Returns the `id` and the `attempt` of a request that has passed the middleware. One that just runs, without a key or
 * with a safe method, has a random id.
 * @param request the request of Express or Fastify, or the context of Hono.
 * @example
 * await bank.charge(request.body, { idempotencyKey: idempotentRunOf(request).id });
 */
export function idempotentRunOf(request: object): IdempotentRun {
  const run = runs.get(request);
  if (run === undefined) throw new BadInputError('This request has not passed an idempotency middleware of stele.');
  return run;
}

export function setRun(request: object, run: IdempotentRun = keylessRun()): void {
  runs.set(request, run);
}

export function keylessRun(): IdempotentRun {
  return { attempt: 1, id: crypto.randomUUID() };
}
