import { broken } from './invariant.ts';
import { type Change, isRetirementEntry, type RegisterState, retirementEntryOf } from './register.ts';
import type { Retirement, Retirements, RuleOfKind } from './retirement.ts';

/* The log of retirement as registers. The value of an entry is a JSON array of rules. */

/**
 * Strict time marks that differ only in their names, as the log has them. They are a kind of their own, so that a
 * reader that knows no strict marks stops at them, instead of covering more than they do.
 */
type StrictMarks = Omit<RuleOfKind<'time'>, 'kind' | 'name' | 'isStrict'> & {
  readonly kind: 'strict';
  readonly names: string[];
};
type StoredRule = Retirement | StrictMarks;

const KINDS: readonly string[] = ['name', 'number', 'time', 'keep', 'strict'] satisfies StoredRule['kind'][];
/** The most entries that are loaded or copied at once. */
const ENTRIES_AT_ONCE = 256;

export function encodeEntry(rules: readonly Retirement[]): Uint8Array {
  const stored: StoredRule[] = [];
  const strict = new Map<string, StrictMarks>();
  for (const rule of rules) {
    if (rule.kind !== 'time' || !rule.isStrict) {
      stored.push(rule);
      continue;
    }
    const { kind: _kind, isStrict: _isStrict, name, ...shared } = rule;
    const key = JSON.stringify(shared);
    const marks = strict.get(key) ?? { kind: 'strict', ...shared, names: [] };
    if (marks.names.push(name) === 1) stored.push(marks);
    strict.set(key, marks);
  }
  return new TextEncoder().encode(JSON.stringify(stored));
}

/** @throws InvariantError for a kind of rule that this release does not know. Overlooking it would open names again. */
export function decodeEntry(value: Uint8Array): readonly Retirement[] {
  const stored: readonly StoredRule[] = JSON.parse(new TextDecoder().decode(value));
  return stored.flatMap((rule): Retirement | Retirement[] => {
    if (!KINDS.includes(rule.kind))
      broken(`A rule of retirement is of the kind "${rule.kind}", which a later release made`);
    if (rule.kind !== 'strict') return rule;
    const { names, ...shared } = rule;
    return names.map((name) => ({ ...shared, kind: 'time', name, isStrict: true }));
  });
}

/** Lists the registers of the entries after a number, up to `last` or as many as are handled at once. */
export function entriesAfter(entries: number, last = Number.POSITIVE_INFINITY): string[] {
  const length = Math.min(ENTRIES_AT_ONCE, last - entries);
  return Array.from({ length }, (_, index) => retirementEntryOf(entries + 1 + index));
}

/** Returns whether a save decides an entry of the log. */
export function decidesEntry(changes: readonly Change[]): boolean {
  return changes.some(({ name, after }) => after.decided && isRetirementEntry(name));
}

/**
 * Applies the entries that a store has saved as decided, up to the first one that it lacks. A store calls it when it is
 * opened, and before it reports a save that decides an entry.
 * @param load loads states that are on disk.
 */
export async function applySaved(
  retirements: Retirements,
  load: (names: readonly string[]) => Promise<ReadonlyMap<string, RegisterState>>,
): Promise<void> {
  for (let applied = -1; applied !== retirements.entries;) {
    applied = retirements.entries;
    applyAmong(retirements, await load(entriesAfter(applied)));
  }
}

/** Applies the next entries of the log, as far as some states have them as decided. */
export function applyAmong(
  retirements: Retirements,
  states: ReadonlyMap<string, Pick<RegisterState, 'accepted' | 'decided'> | undefined>,
): void {
  for (;;) {
    const next = states.get(retirementEntryOf(retirements.entries + 1));
    if (!next?.decided || next.accepted === null) return;
    retirements.apply(decodeEntry(next.accepted.proposal.value));
  }
}
