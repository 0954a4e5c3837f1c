import { RefusedError, type Registers } from '../../index.ts';
import { clientOf } from '../doubles.ts';
import { isRetired } from '../retired.ts';

/** A month that every time mark covers. */
const LONG_AGO = '1970-01';

/** The scopes of each client whose rule is known to exist, or is being checked. */
const checks = new WeakMap<Registers, Map<string, Promise<void>>>();

/**
 * Makes sure that the members retire the old keys of a scope. It asks for the rule only if the scope has no time mark,
 * so a service needs no right to retire once an operator has set one. After one success it sends nothing.
 * @throws the errors of `RegisterClient.retire`.
 */
export function ensureKeepRule(registers: Registers, scope: string, keep: string): Promise<void> {
  const scopes = checks.get(registers) ?? new Map<string, Promise<void>>();
  checks.set(registers, scopes);
  const check =
    scopes.get(scope) ??
    setUnlessMarked(registers, scope, keep).catch((error: unknown) => {
      scopes.delete(scope);
      throw error;
    });
  scopes.set(scope, check);
  return check;
}

async function setUnlessMarked(registers: Registers, scope: string, keep: string): Promise<void> {
  const client = clientOf(registers)?.untyped();
  if (client === undefined || (await isRetired(client.read(`${scope}.${LONG_AGO}`)))) return;
  await client.retire(scope, { keep }).catch((error: unknown) => {
    if (!RefusedError.is(error) || error.status !== 403) throw error;
    const sentence = `The handler did not run: the option keep needs a rule that this user may not set. Ask an operator to run "stele retire ${scope} --keep ${keep}".`;
    throw new RefusedError(403, sentence, error);
  });
}
