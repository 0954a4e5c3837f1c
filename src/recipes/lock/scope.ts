import { BadInputError, type RegisterClient } from '../../index.ts';
import { foreignValue } from '../foreign-value.ts';
import { keepMsOf } from '../idempotent/options.ts';
import { described, hasMark, isSameKeep, ScopeChecks, withAdviceOnRule } from '../idempotent/scope-checks.ts';
import type { Settings } from './options.ts';

/*
 * The names of a lock's registers depend on `keep`, so callers that differ in it would not exclude each other. The first
 * one decides it for ever, in `<scope>._locks.keep`. The rule is on `<scope>._locks`, so it covers no other registers.
 */

const FOREVER = 'forever';

const checks = new ScopeChecks<void>();

export const rootOf = (scope: string) => `${scope}._locks`;

/**
 * Makes sure that a scope has this `keep`, and its rule. After one success it sends nothing.
 * @throws BadInputError if the scope has another `keep`.
 */
export function ensureScope(client: RegisterClient, { scope, keep }: Settings): Promise<void> {
  return checks.once(client, `${scope} ${keep}`, () => check(client, scope, keep));
}

async function check(client: RegisterClient, scope: string, keep: string | undefined): Promise<void> {
  const root = rootOf(scope);
  const record = await client.write(`${root}.keep`, new TextEncoder().encode(keep ?? FOREVER));
  const text = new TextDecoder().decode(record.bytes);
  if (text !== FOREVER && keepMsOf(text) === 0) throw foreignValue(record, 'the keep of a scope');
  if (text === FOREVER ? keep !== undefined : !isSameKeep(keep, text)) {
    throw new BadInputError(
      `The work did not run: the locks of ${scope} are in use ${described(text === FOREVER ? undefined : text)}, and here ${described(keep)}, so two calls could hold one. Use the same keep, or a new scope.`,
    );
  }
  // A service needs no right to retire once an operator has set the mark.
  if (keep === undefined || (await hasMark(client, root))) return;
  await client.retire(root, { keep }).catch((error: unknown) => {
    throw withAdviceOnRule(error, 'The work', root, keep);
  });
}
