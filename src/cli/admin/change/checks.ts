import { BadInputError, UnavailableError } from '../../../common/contract/errors.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { hasContinuing, hasEnded } from '../../../protocol/epochs.ts';
import { MEMBERS_MAX } from '../../../protocol/membership.ts';
import { majority } from '../../../protocol/quorum.ts';
import { hasSilentDisk, type Present } from '../cluster/present.ts';
import { no, unknown, type Verdict, YES } from '../verdict.ts';

/** The changes that an operator can make. */
export type ChangeKind = 'replace' | 'add' | 'remove' | 'home';

/** Returns whether a change needs a learner, whose store becomes a voter. */
export function needsLearner(change: ChangeKind): boolean {
  return change === 'replace' || change === 'add';
}

/**
 * Checks a change before anything happens.
 * @throws BadInputError if it is invalid, or would leave no majority up.
 * @throws UnavailableError if no majority is up now.
 */
export function requireSense(change: ChangeKind, member: MemberId, present: Present): void {
  requireYes(mayChange(change, member, present));
}

/** Checks only that the member is one that this kind of change can have. Throws as `requireSense`. */
export function requireName(change: ChangeKind, member: MemberId, present: Present): void {
  if (problemOfNames(change, member, present) !== undefined) requireSense(change, member, present);
}

/** Judges whether a change is valid, and leaves a majority that serves. */
export function mayChange(change: ChangeKind, member: MemberId, present: Present): Verdict {
  const ids = present.members.map((one) => one.member);
  const up = present.members.filter(({ state }) => state === 'serving').map((one) => one.member);
  // This comes first: a minority may have missed a change, so even its list of members proves nothing.
  if (up.length < majority(ids.length)) {
    return unknown(
      `Only ${up.length} of ${ids.join(', ')} serve, and a change of members needs ${majority(ids.length)}. Nothing was changed. Start those that are down; if their disks are lost, see docs/RUNBOOK.md#most-members-are-lost`,
    );
  }
  const problem = problemOfNames(change, member, present) ?? problemOfLearner(change, member, present);
  if (problem !== undefined) return no(`${problem} Nothing was changed.`);
  const disks = haveDisks(change, member, present, 'Nothing was changed.');
  if (disks.answer !== 'yes') return disks;
  const next = idsAfter(change, member, ids);
  const able = next.filter((id) => up.includes(id) || (id === member && needsLearner(change)));
  if (able.length < majority(next.length)) {
    return no(
      `Only ${able.length} of ${next.join(', ')} would be up, and ${majority(next.length)} are needed to serve. Nothing was changed. Start those that are down, or remove them first.`,
    );
  }
  if (canChange(change, member, present, up)) return YES;
  const down = ids.filter((id) => !up.includes(id));
  return unknown(
    `Too few of the members that stay are up to pass the registers on. Nothing was changed. Start ${down.join(', ') || 'another member'} first.`,
  );
}

/** Returns whether some of the present members can make a change without the others. */
export function canChange(
  change: ChangeKind,
  member: MemberId,
  { epoch, members }: Present,
  some: readonly MemberId[],
): boolean {
  // The rules tell members apart by their stores, and a learner brings a new one.
  const ids = members.map((one) => one.member);
  const present = { number: epoch, replicas: ids.map((id) => ({ member: id, storeId: id })) };
  const storeOf = (id: MemberId) => (id === member && needsLearner(change) ? '' : id);
  const next = idsAfter(change, member, ids).map((id) => ({ member: id, storeId: storeOf(id) }));
  return hasEnded(present, some) && hasContinuing(present, next, some);
}

/**
 * Checks that the disks of enough new members answer: the change would wait for the others.
 * @param soFar describes the progress of the change, as a sentence.
 * @throws UnavailableError if not.
 */
export function requireDisks(change: ChangeKind, member: MemberId, present: Present, soFar: string): void {
  requireYes(haveDisks(change, member, present, soFar));
}

function haveDisks(change: ChangeKind, member: MemberId, { members }: Present, soFar: string): Verdict {
  const ids = members.map((one) => one.member);
  const next = idsAfter(change, member, ids);
  const silent = members.filter((one) => hasSilentDisk(one) && next.includes(one.member)).map((one) => one.member);
  if (next.length - silent.length >= majority(next.length)) return YES;
  const names = silent.join(', ');
  return unknown(
    `The disk of ${names} does not answer, and without ${names} too few of ${next.join(', ')} could serve. ${soFar} Stop ${names} first, or remove it: "stele members remove ${silent[0]}".`,
  );
}

function requireYes(verdict: Verdict): void {
  if (verdict.answer === 'no') throw new BadInputError(verdict.why);
  if (verdict.answer === 'unknown') throw new UnavailableError(verdict.why);
}

function idsAfter(change: ChangeKind, member: MemberId, ids: readonly MemberId[]): readonly MemberId[] {
  if (change === 'remove') return ids.filter((id) => id !== member);
  return change === 'add' && !ids.includes(member) ? [...ids, member] : ids;
}

function problemOfNames(change: ChangeKind, member: MemberId, { members }: Present): string | undefined {
  const ids = members.map((one) => one.member);
  const isMember = ids.includes(member);
  if (change === 'add' && isMember) {
    return `${member} is already a member. To give it a new store, use "stele members replace ${member}".`;
  }
  if (change === 'add' && ids.length === MEMBERS_MAX) return `A cluster has at most ${MEMBERS_MAX} members.`;
  if (change !== 'add' && !isMember) return `${member} is not a member. The members are ${ids.join(', ')}.`;
  if (change === 'home' && ids[0] === member) return `${member} is already the home.`;
  return change === 'remove' && ids.length === 1 ? `${member} is the last member, and cannot be removed.` : undefined;
}

function problemOfLearner(change: ChangeKind, member: MemberId, { learners }: Present): string | undefined {
  if (!needsLearner(change)) return undefined;
  const named = learners.filter((learner) => learner.member === member);
  const count = named.length;
  if (named.some(({ observes }) => observes)) {
    return `${member} runs as an observer, which never votes: start it again without --observer.`;
  }
  if (count > 1) return `${count} learners called ${member} run: stop all but one.`;
  return count === 1
    ? undefined
    : `No learner called ${member} runs. Create its store with "stele init --learner --id ${member} --data DIRECTORY", and start it with "stele node --data DIRECTORY".`;
}
