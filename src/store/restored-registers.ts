import { BadInputError } from '../common/contract/errors.ts';
import type { Store } from '../common/ports.ts';
import { compareBallots } from '../protocol/ballot.ts';
import {
  type Accepted,
  type Change,
  type Proposal,
  type RegisterState,
  retirementEntryOf,
  sameProposal,
  UNTOUCHED,
} from '../protocol/register.ts';
import { encodeEntry } from '../protocol/retirement-log.ts';

/** The number of entries of the log of retirement that are saved at once. */
const ENTRIES_AT_ONCE = 256;
const NO_RULES = { opId: 'restored', value: encodeEntry([]) };

/** A register as a backup or another store has it. */
export interface SavedRegister {
  readonly name: string;
  /** The epoch in which the member of the backup votes. */
  readonly epoch: number;
  readonly accepted: Accepted;
  readonly decided: boolean;
}

/** The contents of backups or old stores, in any order and with repetitions. */
export interface SavedContents {
  /** The entries of the log of retirement. They are needed first, so that no retired value is ever saved. */
  readonly entries?: readonly SavedRegister[];
  readonly registers: AsyncIterable<readonly SavedRegister[]>;
  /** Receives a decision that contradicts an earlier one, which stays. Without it, that is an error. */
  readonly onConflict?: (register: SavedRegister, held: Proposal) => void;
  /** Receives the number of registers in the store, whenever some more are merged. */
  readonly onSaved?: (registers: number) => void;
}

/**
 * Fills a new store, without the registers that any of the rules retires.
 * @throws BadInputError if two registers contradict each other.
 */
export async function fillStore(store: Store, contents: SavedContents): Promise<void> {
  const { entries = [], registers, onConflict, onSaved } = contents;
  const epochs = new Map<string, number>();
  const log = logOf(entries);
  for (let from = 0; from < log.length; from += ENTRIES_AT_ONCE) {
    await add(store, epochs, log.slice(from, from + ENTRIES_AT_ONCE));
  }
  for await (const some of registers) {
    const live = some.filter(({ name }) => !store.retired.covers(name));
    await add(store, epochs, live, onConflict);
    onSaved?.(store.registers);
  }
}

/**
 * Merges entries into a log that takes effect at once.
 *
 * An entry that was only accepted counts as decided. Another member may have applied it, and all new members accept it,
 * so it would be chosen anyway. Backups of a minority may lack an entry, which becomes an empty one. Otherwise the
 * later rules would lie dormant, and their names could be written until the next request to retire.
 */
export function logOf(entries: readonly SavedRegister[]): readonly SavedRegister[] {
  const best = new Map<string, SavedRegister>();
  for (const entry of entries) {
    const known = best.get(entry.name);
    if (known === undefined || replaces(entry, known, known.epoch)) best.set(entry.name, entry);
  }
  const log: SavedRegister[] = [];
  for (const entry of [...best.values()].sort((a, b) => numberOf(a) - numberOf(b))) {
    const empty = { ...entry, accepted: { ...entry.accepted, proposal: NO_RULES }, decided: true };
    while (log.length + 1 < numberOf(entry)) log.push({ ...empty, name: retirementEntryOf(log.length + 1) });
    log.push({ ...entry, decided: true });
  }
  return log;
}

function numberOf({ name }: SavedRegister): number {
  return Number(name.slice(name.indexOf('.') + 1));
}

/**
 * Adds registers to a store.
 * @param epochs the epochs of the undecided proposals.
 */
async function add(
  store: Store,
  epochs: Map<string, number>,
  registers: readonly SavedRegister[],
  onConflict?: SavedContents['onConflict'],
): Promise<void> {
  const states = new Map(await store.load(registers.map(({ name }) => name)));
  const changes = new Map<string, Change>();
  for (const register of registers) {
    const { name, accepted, decided, epoch } = register;
    const known = states.get(name) ?? UNTOUCHED;
    if (onConflict !== undefined && decided && known.decided && known.accepted !== null) {
      if (!sameProposal(known.accepted.proposal, accepted.proposal)) onConflict(register, known.accepted.proposal);
      continue;
    }
    if (!replaces(register, known, epochs.get(name))) continue;
    const after = { promised: accepted.ballot, accepted, decided };
    if (decided) epochs.delete(name);
    else epochs.set(name, epoch);
    states.set(name, after);
    changes.set(name, { name, before: changes.get(name)?.before ?? known, after });
  }
  if (changes.size > 0) await store.save([...changes.values()]);
}

/**
 * Chooses between two states of a register. A decision comes first, then the proposal with the highest ballot of the
 * latest epoch: ballots of different epochs do not compare.
 */
function replaces(
  { name, epoch, accepted, decided }: SavedRegister,
  known: Pick<RegisterState, 'accepted' | 'decided'>,
  knownEpoch = Number.NEGATIVE_INFINITY,
): boolean {
  if (known.decided && decided && known.accepted && !sameProposal(known.accepted.proposal, accepted.proposal)) {
    throw new BadInputError(
      `These registers contradict each other: register ${name} has two values. They are not from one cluster, so nothing was created.`,
    );
  }
  const isLater =
    known.accepted === null ||
    epoch > knownEpoch ||
    (epoch === knownEpoch && compareBallots(accepted.ballot, known.accepted.ballot) > 0);
  return !known.decided && (decided || isLater);
}
