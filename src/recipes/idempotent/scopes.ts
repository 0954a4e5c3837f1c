import { BadInputError, type RegisterClient, type Registers } from '../../index.ts';
import { clientOf } from '../doubles.ts';
import { ignoreRetired } from '../retired.ts';
import { warnOnce } from '../warnings.ts';
import type { Scope } from './options.ts';
import { described, hasMark, isSameKeep, ScopeChecks, withAdviceOnRule } from './scope-checks.ts';
import { hasPermanentKeys, type OtherUse, otherKeysIn } from './unrecorded-scopes.ts';

/*
 * The names of a key's registers depend on `keep`, so all copies of a service must agree on it. The first copy with a
 * `keep` decides the layout of a scope for ever, in the record `<scope>.idempotency.keep`.
 *
 * - Nested: the keys, their `keep` and their rule are below `<scope>._keys`, so the rule covers nobody else's registers.
 *   Any other `keep` is refused. The record is `NESTED`, and is then retired: a release that knows only the flat layout
 *   fails when it reads the record, before it sets a rule or runs a key again.
 * - Flat, if the scope itself had a time mark: the keys are directly below it, and the record is their `keep`. Such a
 *   scope may hold keys of several kinds, or have held them until they expired. So a copy with another `keep` warns, and
 *   looks for its keys under the other names too.
 *
 * Keys without a `keep` are directly below their scope, and need neither a record nor a rule.
 */

/** Where the keys of a scope are. */
export interface Layout extends Scope {
  /** The name below which they are. */
  readonly root: string;
  /** The other settings under which the scope may have keys. */
  readonly other?: Layout | undefined;
}

/** A scope that a service only names in `earlier` is taken as it is, and never refused. */
type Role = 'present' | 'earlier';

const NESTED = 'nested';

const checks = new ScopeChecks<Layout>();

/**
 * Returns the layout of a scope, and makes sure that the members retire its old keys. After one success it sends nothing.
 * @throws BadInputError if the scope cannot be used with this `keep`.
 * @throws the errors of `RegisterClient.retire`.
 */
export function ensureScope(registers: Registers, { scope, keep }: Scope, role: Role): Promise<Layout> {
  return checks.once(registers, `${scope} ${keep} ${role}`, () =>
    check(clientOf(registers)?.untyped(), { scope, keep }, role),
  );
}

async function check(client: RegisterClient | undefined, wanted: Scope, role: Role): Promise<Layout> {
  if (client === undefined) return flat(wanted);
  const { scope, keep } = wanted;
  const [record, isMarked] = await Promise.all([recordIn(client, scope), hasMark(client, scope)]);
  // Keys are only stored under a `keep` once they have a mark.
  if (keep === undefined && !isMarked && record !== NESTED) return flat(wanted);
  if (record !== undefined) return await recorded(client, wanted, role, record);
  if (isMarked) {
    const other = await otherKeysIn(client, wanted);
    if (other !== undefined || keep === undefined) return beside(wanted, other);
    return await recorded(client, wanted, role, await propose(client, scope, keep));
  }
  if (await hasPermanentKeys(client, scope)) {
    if (role === 'present') throw usedOtherwise(wanted, undefined);
    return { ...flat({ scope }), other: flat(wanted) };
  }
  await client.write(`${rootOf(scope)}.keep`, bytesOf(keep));
  return await recorded(client, wanted, role, await propose(client, scope, NESTED));
}

/** Returns the layout that the record of a scope stands for. */
async function recorded(client: RegisterClient, wanted: Scope, role: Role, record: string): Promise<Layout> {
  if (record === NESTED) return await nested(client, wanted, role);
  const used = { scope: wanted.scope, keep: record };
  if (role === 'present' && !(await hasMark(client, used.scope))) {
    throw new BadInputError(
      `The handler did not run: an earlier release has chosen keep "${record}" for the scope ${used.scope}, which has no rule for it. Take a new scope, and set the option earlier to ${spelled(used)}.`,
    );
  }
  return beside(wanted, isSameKeep(wanted.keep, record) ? undefined : used);
}

/** Returns the layout of a nested scope, once it has its rule. */
async function nested(client: RegisterClient, wanted: Scope, role: Role): Promise<Layout> {
  const { scope } = wanted;
  const root = rootOf(scope);
  const [bytes, isMarked] = await Promise.all([client.readBytes(`${root}.keep`), hasMark(client, root)]);
  if (bytes === undefined) {
    // Somebody else has retired the record.
    if (wanted.keep === undefined) return flat(wanted);
    throw new BadInputError(
      `The handler did not run: keep needs ${recordOf(scope)}, which is retired. Take a new scope.`,
    );
  }
  const keep = textOf(bytes);
  if (role === 'present' && !isSameKeep(wanted.keep, keep)) throw usedOtherwise(wanted, keep);
  if (!isMarked) await setRules(client, scope, keep);
  return { scope, keep, root };
}

/** Asks for the rules of a nested scope. A service needs no right to retire once an operator has set the mark. */
async function setRules(client: RegisterClient, scope: string, keep: string): Promise<void> {
  try {
    await client.retire(recordOf(scope));
    await client.retire(rootOf(scope), { keep });
  } catch (error) {
    throw withAdviceOnRule(error, 'The handler', rootOf(scope), keep);
  }
}

/** Returns the layout of a flat scope, and warns if it has another use. */
function beside({ scope, keep }: Scope, other: OtherUse): Layout {
  if (other === undefined) return flat({ scope, keep });
  warnOnce(
    `The scope ${scope} is in use ${other === 'unknown' ? 'with an unknown keep' : described(other.keep)}, and here ${described(keep)}. A key that reaches both may run twice. Give each keep a scope of its own, and name the present scope and keep in the option earlier.`,
  );
  return { ...flat({ scope, keep }), other: other === 'unknown' ? undefined : flat(other) };
}

function usedOtherwise({ scope, keep }: Scope, used: string | undefined): BadInputError {
  return new BadInputError(
    `The handler did not run: the scope ${scope} is in use ${described(used)}, and here ${described(keep)}, so a key could run twice. Take a new scope, and set the option earlier to ${spelled({ scope, keep: used })}.`,
  );
}

/** Returns the record of a scope. Undefined if it has none. */
function recordIn(client: RegisterClient, scope: string): Promise<string | undefined> {
  return client.readBytes(recordOf(scope)).then((bytes) => bytes && textOf(bytes), nestedIfRetired);
}

/** Proposes the record of a scope, and returns the one that wins. */
function propose(client: RegisterClient, scope: string, record: string): Promise<string> {
  return client.write(recordOf(scope), bytesOf(record)).then(({ bytes }) => textOf(bytes), nestedIfRetired);
}

const nestedIfRetired = (error: unknown) => ignoreRetired(error) ?? NESTED;
const flat = ({ scope, keep }: Scope): Layout => ({ scope, keep, root: scope });
const rootOf = (scope: string) => `${scope}._keys`;
const recordOf = (scope: string) => `${scope}.idempotency.keep`;
const spelled = ({ scope, keep }: Scope) => `{ scope: "${scope}"${keep === undefined ? '' : `, keep: "${keep}"`} }`;
const bytesOf = (text?: string) => new TextEncoder().encode(text);
const textOf = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
