import { FIRST_ROUND } from './ballot.ts';
import type { Held } from './epochs.ts';
import type { Opening } from './messages.ts';
import { majority } from './quorum.ts';
import type { Change, Decision, RegisterState } from './register.ts';

/**
 * Returns whether a member that follows a journal must take the decision of a register that it lists. Only a decision that it has
 * saved itself spares it that: its own vote may be for another proposal than the one that was chosen.
 * @param own this member's state; undefined if it has none.
 */
export function mustTake(own: RegisterState | undefined): boolean {
  return own?.decided !== true;
}

/**
 * Returns the decision that a page of a journal gives of a register; null if the register must be read. The mark counts as the reply
 * `decided` does for a read: whoever set it knew that the proposal was chosen. A vote without the mark is the peer's own. To copy it
 * could break a promise, and to take it for a decision could contradict one.
 */
export function decisionIn(held: Held): Decision | null {
  return held?.decided === true ? held.accepted : null;
}

/**
 * Returns whether a member listens to the sender of a page, as it must admit whoever answers a read.
 * @param isAdmitted whether this member accepts the messages of the sender, and knows it by this store.
 */
export function mayFollow(isAdmitted: boolean): boolean {
  return isAdmitted;
}

/**
 * Returns how many journals, its own included, a member must hold as they were after a list was asked for. A decision was accepted
 * by a majority, and so is in one journal of any other.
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

/** The end of a member's journal, and the last part of it that has nothing but openings. */
export interface JournalEnd {
  readonly commit: number;
  /** The commit after which the journal has openings only: of one incarnation of the home, and in ascending order. */
  readonly openingsAfter: number;
  readonly incarnation: number;
  /** The number of the last opening. */
  readonly opening: number;
}

/**
 * Returns the end of a journal after one more save.
 * @param openings the openings among the messages that the save answers.
 */
export function extended(
  end: JournalEnd,
  commit: number,
  changes: readonly Change[],
  openings: readonly Pick<Opening, 'ballot' | 'number'>[],
): JournalEnd {
  let { incarnation, opening } = end;
  let isInOrder = changes.every(({ after }) => after.promised.round < FIRST_ROUND && !after.decided);
  for (const { ballot, number } of openings) {
    isInOrder &&= ballot.incarnation === incarnation && number > opening;
    incarnation = ballot.incarnation;
    opening = number;
  }
  return { commit, openingsAfter: isInOrder ? end.openingsAfter : commit, incarnation, opening };
}

/**
 * Returns whether a member holds every decision in a part of a peer's journal, so that it need not look through it. The part
 * must have openings only, and the member must hold all of them.
 * @param from the end of the part that the member has looked through.
 * @param to the end of the journal now.
 * @param holds tells whether the member has accepted all writes of some openings, and knows that they were chosen.
 */
export function mayPassOver(
  from: JournalEnd,
  to: JournalEnd,
  holds: (incarnation: number, first: number, last: number) => boolean,
): boolean {
  return to.openingsAfter <= from.commit && holds(to.incarnation, from.opening + 1, to.opening);
}
