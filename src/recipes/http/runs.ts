import { BadInputError } from '../../index.ts';
import { type IdempotentRun, runOf, type Settings } from '../idempotent/options.ts';

interface HeldKey {
  readonly settings: Settings;
  readonly caller: string;
  readonly key: string;
}

/** The latest run of each request, and the keys that it holds: one for each middleware that it has passed. */
const runs = new WeakMap<object, { readonly run: IdempotentRun; readonly held: HeldKey[] }>();

/**
 * Returns the `id`, `attempt` and `signal` of a request that has passed the middleware.
 *
 * One that just runs, without a key or with a safe method, has a random id, and a signal that never aborts.
 * @param request the request of Express or Fastify, or the context of Hono.
 * @example
 * await bank.charge(request.body, { idempotencyKey: idempotentRunOf(request).id });
 */
export function idempotentRunOf(request: object): IdempotentRun {
  const run = runs.get(request)?.run;
  if (run === undefined) throw new BadInputError('This request has not passed an idempotency middleware of stele.');
  return run;
}

/** Notes that a request holds a key, until the returned function is called. */
export function setRun(identities: readonly object[], run: IdempotentRun, key: HeldKey): () => void {
  const entry = { run, held: [...heldBy(identities), key] };
  for (const identity of identities) runs.set(identity, entry);
  return () => void entry.held.splice(0);
}

/** Returns whether a request holds this key already, also under the scope that came before or after. */
export function holdsKey(identities: readonly object[], { settings, caller, key }: HeldKey): boolean {
  const scopesOf = ({ scope, earlier }: Settings) => [scope, earlier?.scope ?? scope];
  const sharesScope = (held: HeldKey) => scopesOf(held.settings).some((scope) => scopesOf(settings).includes(scope));
  return heldBy(identities).some((held) => held.caller === caller && held.key === key && sharesScope(held));
}

function heldBy(identities: readonly object[]): HeldKey[] {
  return identities.map((identity) => runs.get(identity)).find(Boolean)?.held ?? [];
}

/** Returns the run of a request that just runs: that of an earlier middleware, or else one with a random id. */
export function ensureRun(request: object, raw = request): IdempotentRun {
  const entry = runs.get(request) ??
    runs.get(raw) ?? { run: runOf(1, crypto.randomUUID(), new AbortController()), held: [] };
  runs.set(request, entry);
  return entry.run;
}
