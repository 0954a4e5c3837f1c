import { sameBallot } from '../../../protocol/ballot.ts';
import { isOfSystem, isRetirementEntry, retirementEntryOf } from '../../../protocol/register.ts';
import { Retirements } from '../../../protocol/retirement.ts';
import { applyAmong } from '../../../protocol/retirement-log.ts';
import { logOf, type SavedRegister } from '../../../store/restored-registers.ts';
import type { DamagedStore } from '../../../store/salvage/damaged-store.ts';
import type { LastState } from '../../../store/salvage/latest-states.ts';
import { rebuiltEntries } from './lost-entries.ts';
import { type Remains, shareOf } from './merge.ts';
import type { Copy } from './one-cluster.ts';
import { type Evidence, type Finding, findingOn, type Nameless, type Vote, type Witnesses } from './salvage-verdict.ts';
import { batchesOf, salvagedCopyOf, withoutLostRules } from './salvaged-copy.ts';
import { savedIn } from './saved-registers.ts';

const NO_VOTES: readonly Vote[] = [];

export interface Examined extends Evidence<DamagedStore> {
  /** The entries of the log of retirement in all journals. */
  readonly entries: readonly SavedRegister[];
}

/** Receives a step of the work, and its completed part, from 0 to 1. */
export type OnStep = (step: string, share: number) => void;

/** Reads all sources, and collects the evidence for `verdictOnSalvage`. */
export async function examine(
  witnesses: Witnesses<DamagedStore>,
  backups: Omit<Remains, 'entries'>,
  onStep: OnStep,
): Promise<Examined> {
  const { stores } = witnesses;
  const entries: SavedRegister[] = [];
  const hidden = new HiddenNames(witnesses);
  const journals = [...stores.map((store) => salvagedCopyOf(store, witnesses)), ...backups.journals];
  for await (const page of pagesOf(withoutLostRules(journals, witnesses), 'Comparing', onStep)) {
    hidden.add(page.registers);
    entries.push(...savedIn({ ...page, registers: page.registers.filter(({ name }) => isRetirementEntry(name)) }));
  }
  // Others than the members may have published to the stream, so it gives names, but proves no decision.
  for await (const { registers } of pagesOf(backups.streams, 'Comparing', onStep)) {
    hidden.add(registers.map(({ name }) => ({ name })));
  }
  const known = Math.max(logOf(entries).length, ...stores.map(({ appliedEntries }) => appliedEntries));
  const numbers = Array.from({ length: lastPossibleEntry(stores, known) }, (_, at) => at + 1);
  hidden.add(numbers.map((number) => ({ name: retirementEntryOf(number) })));
  hidden.removeDecided(entries);
  await hidden.collectVotes(backups.journals, onStep);

  const held = new Set(entries.map(({ name }) => name));
  const isGap = (number: number) => number <= known && !held.has(retirementEntryOf(number));
  const rules = numbers.filter((number) => isGap(number) || hidden.votes.has(retirementEntryOf(number)));
  entries.push(...rebuiltEntries(numbers.filter(isGap), stores));
  const retired = new Retirements();
  applyAmong(retired, new Map(logOf(entries).map((entry) => [entry.name, entry])));
  const findings = new Map<string, Finding>();
  for (const [name, votes] of hidden.votes) {
    if (!isOfSystem(name) && !retired.covers(name)) findings.set(name, findingOn(witnesses, name, votes));
  }
  return { entries, findings, rules, namelessIn };
}

type Named = readonly { readonly name: string; readonly decided?: boolean }[];

/** The recovered names whose values damage may hide, with the last readable vote of each store. */
class HiddenNames {
  readonly votes = new Map<string, readonly Vote[]>();
  readonly #witnesses: Witnesses<DamagedStore>;

  constructor(witnesses: Witnesses<DamagedStore>) {
    this.#witnesses = witnesses;
  }

  /** Takes recovered registers. Their names also explain entries of the indexes. */
  add(registers: Named): void {
    for (const { name, decided } of registers) {
      for (const { evidence } of this.#witnesses.stores) evidence.explain(name);
      if (!decided && findingOn(this.#witnesses, name) === 'open') this.votes.set(name, NO_VOTES);
    }
  }

  removeDecided(registers: Named): void {
    for (const { name, decided } of registers) if (decided) this.votes.delete(name);
  }

  /** Reads all journals again, because a decision or a vote may have come before the state that hid its register. */
  async collectVotes(backups: readonly Copy[], onStep: OnStep): Promise<void> {
    for (const store of this.#witnesses.stores) {
      if (this.votes.size === 0) return;
      for await (const { states, last } of batchesOf(store)) {
        this.removeDecided(states);
        this.#addVotes(store, states);
        onStep(`Counting the votes in ${store.dataDir}`, last / Math.max(1, store.commits));
      }
    }
    for await (const { registers } of pagesOf(backups, 'Counting the votes in', onStep)) this.removeDecided(registers);
  }

  /** Neighbours mostly have the same votes, and share one list: without its indexes, all of a store may be hidden. */
  #addVotes(store: DamagedStore, states: readonly LastState[]): void {
    let last: { before: readonly Vote[]; vote: Vote; after: readonly Vote[] } | undefined;
    for (const { name, accepted, commit } of states) {
      const before = this.votes.get(name);
      if (before === undefined || accepted === null) continue;
      if (last?.before !== before || last.vote.commit !== commit || !sameBallot(last.vote.ballot, accepted.ballot)) {
        const vote = { store, commit, ballot: accepted.ballot };
        last = { before, vote, after: before.concat(vote) };
      }
      this.votes.set(name, last.after);
    }
  }
}

async function* pagesOf(copies: readonly Copy[], verb: string, onStep: OnStep) {
  for (const { path, pages } of copies) {
    for await (const page of pages()) {
      yield page;
      onStep(`${verb} ${path}`, shareOf(page));
    }
  }
}

/** The names of entries are known, so the indexes can be asked for those after the known ones. */
function lastPossibleEntry(stores: readonly DamagedStore[], known: number): number {
  const isInGap = (number: number) => stores.some(({ evidence }) => evidence.pointsIntoGap(retirementEntryOf(number)));
  if (known === 0 && !isInGap(1) && !stores.some(({ hasRetired }) => hasRetired)) return 0;
  let last = known + 1;
  while (isInGap(last + 1)) last += 1;
  return last;
}

function namelessIn({ evidence, gaps }: DamagedStore): Nameless {
  const isIndexed = evidence.coversGaps;
  return { isIndexed, counts: isIndexed ? [evidence.unexplained] : gaps.map(({ newRegisters }) => newRegisters) };
}
