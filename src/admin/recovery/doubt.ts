import type { Pulled } from '../../formats/journal.ts';
import { isOfSystem, isRetirementEntry, retirementEntryOf } from '../../protocol/register.ts';
import { Retirements } from '../../protocol/retirement.ts';
import { applyAmong } from '../../protocol/retirement-log.ts';
import { logOf, type SavedRegister } from '../../store/restored-registers.ts';
import type { DamagedStore } from '../../store/salvage/damaged-store.ts';
import { rebuiltEntries } from './lost-entries.ts';
import type { Remains } from './merge.ts';
import { savedIn } from './saved-registers.ts';
import type { Witnesses } from './witnesses.ts';

/** What damage may have taken from a cluster. */
export interface Doubt {
  /** The registers that may be missing, or have another value than the chosen one. */
  readonly names: readonly string[];
  /** An upper bound for the registers that may be missing, and whose names no source has. */
  readonly unnamed: number;
  /** Whether there may be more of those, because it is not known where a journal ended. */
  readonly mayBeMore: boolean;
  /** The numbers of the entries of the log of retirement that may be missing. */
  readonly rules: readonly number[];
}

export interface Examined {
  /** The entries of the log of retirement in all journals. */
  readonly entries: readonly SavedRegister[];
  readonly doubt: Doubt;
  /** Whether the merge certainly has every chosen value, and every rule. */
  readonly isProven: boolean;
}

/**
 * Reads all sources, and checks the conditions of docs/internals/PROTOCOL.md under which a salvage loses nothing.
 * @param onPage receives each page that was read.
 */
export async function examine(
  witnesses: Witnesses,
  { journals, streams }: Omit<Remains, 'entries'>,
  onPage: (page: Pulled) => void,
): Promise<Examined> {
  const { stores } = witnesses;
  const entries: SavedRegister[] = [];
  const hidden = new HiddenNames(witnesses);
  for await (const page of pagesOf(journals, onPage)) {
    hidden.add(page.registers);
    entries.push(...savedIn({ ...page, registers: page.registers.filter(({ name }) => isRetirementEntry(name)) }));
  }
  // Others than the members may have published to the stream, so it gives names, but proves no decision.
  for await (const { registers } of pagesOf(streams, onPage)) hidden.add(registers.map(({ name }) => ({ name })));
  const known = Math.max(logOf(entries).length, ...stores.map(({ appliedEntries }) => appliedEntries));
  const numbers = Array.from({ length: lastPossibleEntry(stores, known) }, (_, at) => at + 1);
  hidden.add(numbers.map((number) => ({ name: retirementEntryOf(number) })));
  hidden.settle(entries);
  // A decision may have come before the vote that put its register in doubt.
  for await (const { registers } of pagesOf(hidden.names.size === 0 ? [] : journals, onPage)) hidden.settle(registers);

  const held = new Set(entries.map(({ name }) => name));
  const isGap = (number: number) => number <= known && !held.has(retirementEntryOf(number));
  const rules = numbers.filter((number) => isGap(number) || hidden.names.has(retirementEntryOf(number)));
  entries.push(...rebuiltEntries(numbers.filter(isGap), stores));
  const retired = new Retirements();
  applyAmong(retired, new Map(logOf(entries).map((entry) => [entry.name, entry])));
  const names = [...hidden.names].filter((name) => !isOfSystem(name) && !retired.covers(name)).sort();
  const areAllNamed = witnesses.areMajority(isAccountedFor);
  const doubt = { names, ...unnamedIn(areAllNamed ? [] : stores), rules };
  return { entries, doubt, isProven: areAllNamed && names.length === 0 && rules.length === 0 };
}

type Named = readonly { readonly name: string; readonly decided?: boolean }[];

/** The recovered names whose values damage may hide. */
class HiddenNames {
  readonly names = new Set<string>();
  readonly #witnesses: Witnesses;

  constructor(witnesses: Witnesses) {
    this.#witnesses = witnesses;
  }

  /** Takes recovered registers. Their names also explain entries of the indexes. */
  add(registers: Named): void {
    for (const { name, decided } of registers) {
      for (const { evidence } of this.#witnesses.stores) evidence.explain(name);
      if (!decided && this.#witnesses.mayHide(name)) this.names.add(name);
    }
  }

  /** Removes the names of the decided ones among some registers. */
  settle(registers: Named): void {
    for (const { name, decided } of registers) if (decided) this.names.delete(name);
  }
}

async function* pagesOf(copies: Remains['journals'], onPage: (page: Pulled) => void): AsyncGenerator<Pulled> {
  for (const { pages } of copies) {
    for await (const page of pages()) {
      yield page;
      onPage(page);
    }
  }
}

/** The names of entries are known, so the indexes can be asked for those after the known ones. */
function lastPossibleEntry(stores: readonly DamagedStore[], known: number): number {
  if (known === 0 && !stores.some(({ mayRetire }) => mayRetire)) return 0;
  let last = known + 1;
  while (stores.some(({ evidence }) => evidence.pointsIntoGap(retirementEntryOf(last + 1)))) last += 1;
  return last;
}

/** Returns whether the name of every register of a store was recovered. */
function isAccountedFor({ isEndCertain, evidence }: DamagedStore): boolean {
  return isEndCertain && evidence.coversGaps && evidence.unexplained === 0;
}

/** Each store has its own hash, so a register that several have lost counts several times. */
function unnamedIn(stores: readonly DamagedStore[]): Pick<Doubt, 'unnamed' | 'mayBeMore'> {
  let [unnamed, mayBeMore] = [0, false];
  for (const { isEndCertain, evidence, gaps } of stores) {
    const counts = evidence.coversGaps ? [evidence.unexplained] : gaps.map(({ newRegisters }) => newRegisters);
    for (const count of counts) unnamed += count ?? 0;
    mayBeMore ||= !isEndCertain || counts.includes(undefined);
  }
  return { unnamed, mayBeMore };
}
