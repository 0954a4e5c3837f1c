import { BadInputError, RefusedError, type RegisterClient, type Registers } from '../../index.ts';
import { clientOf } from '../doubles.ts';
import { isRetired } from '../retired.ts';
import { keepMsOf, type Scope } from './options.ts';
import { Recent } from './recent.ts';
import { otherKeysIn } from './unrecorded-scopes.ts';

/*
 * The names of a key's registers depend on `keep`, so a copy with another `keep` would run the key again. The first copy
 * with a `keep` records it in `<scope>.idempotency.keep`, and all copies with another one refuse to run.
 */

/** A month that every time mark covers. */
const LONG_AGO = '1970-01';
const SCOPES_REMEMBERED = 10_000;

/** The scopes of each client that have passed the check, or are being checked. */
const checks = new WeakMap<Registers, Recent<Promise<void>>>();

/**
 * Makes sure that a scope has this `keep`, and that the members retire its old keys. After one success it sends nothing.
 * @throws BadInputError if the scope has another `keep`.
 * @throws the errors of `RegisterClient.retire`.
 */
export function ensureScope(registers: Registers, { scope, keep }: Scope): Promise<void> {
  const scopes = checks.get(registers) ?? new Recent<Promise<void>>(SCOPES_REMEMBERED);
  const both = `${scope} ${keep}`;
  const known = scopes.get(both);
  if (known !== undefined) return known;
  const checking = check(clientOf(registers)?.untyped(), { scope, keep }).catch((error: unknown) => {
    scopes.delete(both);
    throw error;
  });
  checks.set(registers, scopes.set(both, checking));
  return checking;
}

async function check(client: RegisterClient | undefined, { scope, keep }: Scope): Promise<void> {
  if (client === undefined) return;
  const isMarked = await isRetired(client.read(`${scope}.${LONG_AGO}`));
  // Keys are only stored under a `keep` once their scope has a mark.
  if (keep === undefined && !isMarked) return;
  const other = await otherUseOf(client, { scope, keep });
  if (other !== undefined) {
    throw new BadInputError(
      `The handler did not run: the scope ${scope} is in use ${other}, so its keys would run again ${keep === undefined ? 'without keep' : `with keep "${keep}"`}. To change keep, take a new scope, and pass the present scope and keep as the option earlier.`,
    );
  }
  if (keep !== undefined && !isMarked) await setRule(client, scope, keep);
}

/** Records the `keep` of a scope that has none. Returns how else the scope is used; undefined if it is not. */
async function otherUseOf(client: RegisterClient, { scope, keep }: Scope): Promise<string | undefined> {
  const name = `${scope}.idempotency.keep`;
  let bytes = await client.readBytes(name);
  if (bytes === undefined) {
    const other = await otherKeysIn(client, { scope, keep });
    if (other !== undefined || keep === undefined) return other;
    ({ bytes } = await client.write(name, new TextEncoder().encode(keep)));
  }
  const recorded = new TextDecoder().decode(bytes);
  return keep !== undefined && keepMsOf(keep) === keepMsOf(recorded) ? undefined : `with keep "${recorded}"`;
}

/** Asks for the rule. A service needs no right to retire once an operator has set one. */
async function setRule(client: RegisterClient, scope: string, keep: string): Promise<void> {
  await client.retire(scope, { keep }).catch((error: unknown) => {
    if (!RefusedError.is(error) || error.status !== 403) throw error;
    const sentence = `The handler did not run: the option keep needs a rule that this user may not set. Ask an operator to run "stele retire ${scope} --keep ${keep}".`;
    throw new RefusedError(403, sentence, error);
  });
}
