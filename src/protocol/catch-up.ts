import type { Held } from './epochs.ts';
import { majority } from './quorum.ts';
import type { Decision, RegisterState } from './register.ts';

/**
 * Returns whether a member must take the decision of a register in a journal that it follows. Only a saved decision
 * spares it that: its own vote may be for another proposal than the chosen one.
 * @param own this member's state; undefined if it has none.
 */
export function mustTake(own: RegisterState | undefined): boolean {
  return own?.decided !== true;
}

/**
 * Returns whether a page of a journal shows that a register is decided. The flag counts as the reply `decided` does for
 * a read: the member that set it knew that the proposal was chosen. A vote without the flag is the peer's own. Copying
 * it could break a promise, and taking it for a decision could contradict one.
 */
export function hasDecidedFlag({ decided }: NonNullable<Held>): boolean {
  return decided;
}

/** Returns the decision that a page gives of a register; null if the register must be read. */
export function decisionIn(held: Held): Decision | null {
  return held !== undefined && hasDecidedFlag(held) ? held.accepted : null;
}

/**
 * Returns whether a member listens to the sender of a page. It must be admitted, like a member that answers a read.
 * This is a function only so that a seeded bug can replace it.
 * @param isAdmitted whether this member accepts the messages of the sender, and knows it by this store.
 */
export function mayFollow(isAdmitted: boolean): boolean {
  return isAdmitted;
}

/**
 * Returns how many journals, its own included, a member must have followed since a list was requested. A decision was
 * accepted by a majority, so it is in one journal of any other majority.
 */
export function journalsToList(members: number): number {
  return majority(members);
}

/**
 * Returns whether a journal counts for a list. The next members are chosen by a majority, so while a majority has no
 * vote on them, no later epoch has decided anything.
 * @param votesIn the epoch of the journal's store.
 * @param choice its state of the register that chooses the members after `epoch`.
 */
export function countsForList(epoch: number, votesIn: number, choice: Held): boolean {
  return votesIn === epoch && (choice?.accepted ?? null) === null;
}

/**
 * Returns whether a reader at a position has seen all of a journal. One that ends before the position was set back, and
 * may have other commits than those that were read.
 */
export function hasReadJournal(position: number, commits: number): 'yes' | 'no' | 'unknown' {
  if (position < commits) return 'no';
  return position === commits ? 'yes' : 'unknown';
}
