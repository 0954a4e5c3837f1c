import { LRUCache } from 'lru-cache';
import { RefusedError, type RegisterClient, type Registers } from '../../index.ts';
import { clientOf } from '../doubles.ts';
import { isRetired } from '../retired.ts';
import { warnOnce } from '../warnings.ts';
import { keepMsOf, type Scope } from './options.ts';
import { type OtherUse, otherKeysIn } from './unrecorded-scopes.ts';

/*
 * The names of a key's registers depend on `keep`, so a copy with another `keep` would run the key again. The first copy
 * with a `keep` records it in `<scope>.idempotency.keep`. A copy with another one warns, and looks for its keys under
 * the other names too. It does not refuse to run, because a scope may already hold keys of several kinds.
 */

/** A month that every time mark covers. */
const LONG_AGO = '1970-01';
const SCOPES_REMEMBERED = 10_000;

/** The scopes of each client that have passed the check, or are being checked. */
const checks = new WeakMap<Registers, LRUCache<string, Promise<Scope | undefined>>>();

/**
 * Checks the `keep` of a scope, and makes sure that the members retire its old keys. After one success it sends nothing.
 * @returns the scope with the other `keep` under which it has keys, if there is one and it is known.
 * @throws the errors of `RegisterClient.retire`.
 */
export function ensureScope(registers: Registers, { scope, keep }: Scope): Promise<Scope | undefined> {
  // With `max`, each client would reserve the room for all scopes at once.
  const scopes = checks.get(registers) ?? new LRUCache({ maxSize: SCOPES_REMEMBERED, sizeCalculation: () => 1 });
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

async function check(client: RegisterClient | undefined, { scope, keep }: Scope): Promise<Scope | undefined> {
  if (client === undefined) return undefined;
  const isMarked = await isRetired(client.read(`${scope}.${LONG_AGO}`));
  // Keys are only stored under a `keep` once their scope has a mark.
  if (keep === undefined && !isMarked) return undefined;
  const other = await otherUseOf(client, { scope, keep });
  if (other !== undefined) {
    warnOnce(
      `The scope ${scope} is in use ${other === 'unknown' ? 'with an unknown keep' : described(other.keep)}, and here ${described(keep)}. A key that reaches both may run twice. Give each keep a scope of its own, and name the present scope and keep in the option earlier.`,
    );
  }
  if (keep !== undefined && !isMarked) await setRule(client, scope, keep);
  return other === 'unknown' ? undefined : other;
}

const described = (keep: string | undefined) => (keep === undefined ? 'without keep' : `with keep "${keep}"`);

/** Returns how else a scope is used. Records its `keep` if it has no record and no other use. */
async function otherUseOf(client: RegisterClient, { scope, keep }: Scope): Promise<OtherUse> {
  const name = `${scope}.idempotency.keep`;
  let bytes = await client.readBytes(name);
  if (bytes === undefined) {
    const other = await otherKeysIn(client, { scope, keep });
    if (other !== undefined || keep === undefined) return other;
    ({ bytes } = await client.write(name, new TextEncoder().encode(keep)));
  }
  const recorded = new TextDecoder().decode(bytes);
  return keep !== undefined && keepMsOf(keep) === keepMsOf(recorded) ? undefined : { scope, keep: recorded };
}

/** Asks for the rule. A service needs no right to retire once an operator has set one. */
async function setRule(client: RegisterClient, scope: string, keep: string): Promise<void> {
  await client.retire(scope, { keep }).catch((error: unknown) => {
    if (!RefusedError.is(error) || error.status !== 403) throw error;
    const sentence = `The handler did not run: the option keep needs a rule that this user may not set. Ask an operator to run "stele retire ${scope} --keep ${keep}".`;
    throw new RefusedError(403, sentence, error);
  });
}
