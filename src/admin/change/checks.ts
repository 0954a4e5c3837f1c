import { BadInputError, UnavailableError } from '../../contract/errors.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { hasContinuing, hasEnded } from '../../protocol/epochs.ts';
import { MEMBERS_MAX } from '../../protocol/membership.ts';
import { majority } from '../../protocol/quorum.ts';
import { hasSilentDisk, type Present } from '../cluster/present.ts';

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
  refuse(problemOfNames(change, member, present) ?? problemOfLearner(change, member, present));
  const ids = present.members.map((one) => one.member);
  const up = present.members.filter(({ state }) => state === 'serving').map((one) => one.member);
  if (up.length < majority(ids.length)) {
    throw new UnavailableError(
      `Only ${up.length} of ${ids.join(', ')} serve, and a change of members needs ${majority(ids.length)}. Nothing was changed. Start those that are down; if their disks are lost, see docs/RUNBOOK.md#most-members-are-lost`,
    );
  }
  const next = idsAfter(change, member, ids);
  requireDisks(change, member, present, 'Nothing was changed.');
  const able = next.filter((id) => up.includes(id) || (id === member && needsLearner(change)));
  if (able.length < majority(next.length)) {
    throw new BadInputError(
      `Only ${able.length} of ${next.join(', ')} would be up, and ${majority(next.length)} are needed to serve. Nothing was changed. Start those that are down, or remove them first.`,
    );
  }
  if (canChange(change, member, present, up)) return;
  const down = ids.filter((id) => !up.includes(id) && id !== member);
  throw new UnavailableError(
    `Too few of the members that stay are up to pass the registers on. Nothing was changed. Start ${down.join(', ') || 'another member'} first.`,
  );
}

/** @throws BadInputError if the member is not one that this kind of change can have. */
export function requireName(change: ChangeKind, member: MemberId, present: Present): void {
  refuse(problemOfNames(change, member, present));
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
export function requireDisks(change: ChangeKind, member: MemberId, { members }: Present, soFar: string): void {
  const ids = members.map((one) => one.member);
  const next = idsAfter(change, member, ids);
  const silent = members.filter((one) => hasSilentDisk(one) && next.includes(one.member)).map((one) => one.member);
  if (next.length - silent.length >= majority(next.length)) return;
  const names = silent.join(', ');
  throw new UnavailableError(
    `The disk of ${names} does not answer, and without ${names} too few of ${next.join(', ')} could serve. ${soFar} Stop ${names} first, or remove it: "stele members remove ${silent[0]}".`,
  );
}

function refuse(problem: string | undefined): void {
  if (problem !== undefined) throw new BadInputError(`${problem} Nothing was changed.`);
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
