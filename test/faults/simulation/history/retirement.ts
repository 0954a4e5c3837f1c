import { type Call, formatCall, isSame, type RetireCall, type Rule, type Violation } from './history.ts';

/*
 * What clients may see of retired names. The other checks apply to these names too: they never have two values, never
 * read as empty after they had one, and a write that was refused takes no effect.
 */

const ULID_DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

/** Returns a ULID with a time, and a serial number in place of its random part. */
export function ulidOf(timeMs: number, serial: number): string {
  const digits = [...Math.floor(timeMs).toString(32)].map((digit) => ULID_DIGITS[Number.parseInt(digit, 32)]);
  return digits.join('').padStart(10, '0') + String(serial).padStart(16, '0');
}

/** Returns the time of a token that `ulidOf` made, and NaN for any other. */
export function timeOf(token: string): number {
  if (token.length !== 26) return Number.NaN;
  return [...token.slice(0, 10)].reduce((timeMs, digit) => 32 * timeMs + ULID_DIGITS.indexOf(digit), 0);
}

/** Returns whether a rule covers a name. It knows only the forms of names that the clients here use. */
export function covers(rule: Rule, name: string): boolean {
  if (!name.startsWith(`${rule.name}.`)) return rule.kind === 'name' && name === rule.name;
  const [token = ''] = name.slice(rule.name.length + 1).split('.');
  if (rule.kind === 'time') return timeOf(token) < rule.before && (rule.isStrict === false || !/^\d+$/.test(token));
  if (rule.kind !== 'number') return rule.kind === 'name';
  const digits = token.startsWith(rule.stem) ? token.slice(rule.stem.length) : '';
  return /^\d+$/.test(digits) && Number(digits) < rule.before;
}

/** Returns whether a request may have retired a name by an instant. Clients cannot tell how far a `keep` has got. */
export function mayBeRetired(requests: readonly RetireCall[], name: string, at = Number.POSITIVE_INFINITY): boolean {
  return requests.some(({ rule, invokedAt, outcome }) => {
    if (invokedAt > at || outcome === 'refused') return false;
    if (rule.kind !== 'keep') return covers(rule, name);
    return rule.keepMs !== null && covers({ kind: 'time', name: rule.name, before: Number.POSITIVE_INFINITY }, name);
  });
}

/** Checks the calls on one register against the requests to retire. */
export function checkRetirement(
  register: string,
  calls: readonly Call[],
  requests: readonly RetireCall[],
): Violation[] {
  const violations: Violation[] = [];
  const flag = (property: string, call: Call | undefined, since = '') => {
    if (call !== undefined) violations.push({ property, register, detail: `${since}${formatCall(call)}` });
  };
  flag(
    'only names that a requested rule covers are retired',
    calls.find(({ isRetired, returnedAt }) => isRetired && !mayBeRetired(requests, register, returnedAt)),
  );
  const closedAt = requests
    .filter(({ rule, outcome }) => outcome === 'retired' && covers(rule, register))
    .reduce((first, { returnedAt = first }) => Math.min(first, returnedAt), Number.POSITIVE_INFINITY);
  if (closedAt === Number.POSITIVE_INFINITY) return violations;
  const since = `retired by ${closedAt}; `;
  const empty = calls.find(({ outcome, invokedAt }) => outcome === 'empty' && invokedAt > closedAt);
  flag('a retired name is never read as empty', empty, since);
  // A member that lacks the rule may still report an earlier decision, also to a retry of the write that won.
  const earlier = calls.flatMap((call) => (call.kind === 'write' && call.invokedAt < closedAt ? [call.proposal] : []));
  const won = calls.find(({ seen }) => seen !== undefined && !earlier.some((proposal) => isSame(proposal, seen)));
  flag('a retired name is never newly won', won, since);
  return violations;
}
