import { broken } from './invariant.ts';
import { type Change, isRetirementEntry, type RegisterState, retirementEntryOf } from './register.ts';
import type { Retirement, Retirements } from './retirement.ts';

/* The log of retirement as registers. The value of an entry is a JSON array of rules. */

const KINDS: readonly string[] = ['name', 'number', 'time', 'keep'] satisfies Retirement['kind'][];
/** The most entries that are loaded or copied at once. */
const ENTRIES_AT_ONCE = 256;

export function encodeEntry(rules: readonly Retirement[]): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(rules));
}

/** @throws InvariantError for a kind of rule that this release does not know. Overlooking it would open names again. */
export function decodeEntry(value: Uint8Array): readonly Retirement[] {
  const rules: readonly Retirement[] = JSON.parse(new TextDecoder().decode(value));
  const unknown = rules.find(({ kind }) => !KINDS.includes(kind));
  if (unknown !== undefined)
    broken(`A rule of retirement is of the kind "${unknown.kind}", which a later release made`);
  return rules;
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
  for (let applied = -1; applied !== retirements.entries; ) {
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
