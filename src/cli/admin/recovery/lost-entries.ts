import { retirementEntryOf } from '../../../protocol/register.ts';
import type { Retirement } from '../../../protocol/retirement.ts';
import { encodeEntry } from '../../../protocol/retirement-log.ts';
import type { SavedRegister } from '../../../store/restored-registers.ts';
import type { DamagedStore } from '../../../store/salvage/damaged-store.ts';

/** No other state of such an entry exists, so any ballot will do. */
const BALLOT = { round: 1, member: 'salvage', incarnation: 1 };

/**
 * Rebuilds lost entries of the log of retirement from the latest snapshot of the rules, so that their names stay closed.
 * They remain in doubt: a snapshot does not show that a keep was ended, and early ones do not number their rules.
 */
export function rebuiltEntries(numbers: readonly number[], stores: readonly DamagedStore[]): SavedRegister[] {
  const [latest] = stores.map(({ snapshot }) => snapshot).sort((a, b) => b.entries - a.entries);
  const lost = new Map<number | undefined, Retirement[]>(numbers.map((number) => [number, []]));
  for (const rule of latest?.rules ?? []) lost.get(rule.entry)?.push(rule);
  return numbers.flatMap((number) => {
    const rules = lost.get(number) ?? [];
    const accepted = { ballot: BALLOT, proposal: { opId: 'salvaged', value: encodeEntry(rules) } };
    return rules.length === 0 ? [] : [{ name: retirementEntryOf(number), epoch: 0, accepted, decided: true }];
  });
}
