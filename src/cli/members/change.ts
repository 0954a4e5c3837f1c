import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { CHANGE_ANSWER, type ChangeRequest } from '../../contract/epoch.ts';
import { BadInputError, UnavailableError } from '../../contract/errors.ts';
import { natsFaultOf } from '../../contract/nats-errors.ts';
import { BEHIND_MS_MAX } from '../../contract/status.ts';
import { subjectsOf } from '../../contract/subjects.ts';
import { ask } from '../../contract/way-in.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { MembershipChange, Replica } from '../../protocol/epochs.ts';
import { MEMBERS_MAX } from '../../protocol/membership.ts';
import { majority } from '../../protocol/quorum.ts';
import { hasSilentDisk, lookAt, type Present, type Voter, type Where } from './present.ts';

/** The interval of requests for the state of the members. */
const LOOK_DELAY_MS = 200;
const ANSWER_TIMEOUT_MS = 1_000;
/** The number of attempts to find a learner, which may be starting. Each takes a second without an answer. */
const LEARNER_LOOKS = 15;

export interface ChangeOptions extends Where {
  /** The time for the members to vote in the new epoch. */
  readonly timeoutMs: number;
  /** Receives a description of what the command waits for. */
  readonly tell: (what: string) => void;
}

/**
 * Changes the members, and waits until a majority of the new ones votes, including the affected member.
 * @throws BadInputError if the change is invalid, or would leave no majority up.
 * @throws UnavailableError if it does not complete in time. It may still complete.
 */
export async function changeMembers(
  connection: NatsConnection,
  change: ChangeKind,
  member: MemberId,
  options: ChangeOptions,
): Promise<Present> {
  const learner = needsLearner(change) ? member : undefined;
  let present = await lookAt(connection, options, learner);
  // The start of a learner cannot make the member of a change valid.
  refuse(problemOfNames(change, member, present));
  for (let look = 1; look < LEARNER_LOOKS && isMissing(learner, present); look += 1) {
    options.tell(`waits for a learner called ${member}`);
    present = await lookAt(connection, options, learner);
  }
  requireSense(change, member, present);
  const wanted: MembershipChange = {
    remove: change === 'remove' ? [member] : [],
    add: learner === undefined ? [] : [await untilReady(connection, learner, options)],
    home: change === 'home' ? member : undefined,
  };
  await untilCompared(connection, options);
  const asked = 'The members may still change once that disk answers: check with "stele members list".';
  return await untilFulfilled(connection, wanted, options, (now) => requireDisks(change, member, now, asked));
}

function isMissing(learner: MemberId | undefined, { learners }: Present): boolean {
  return learner !== undefined && !learners.some(({ member }) => member === learner);
}

/** Waits until a learner has copied almost all registers. */
async function untilReady(connection: NatsConnection, member: MemberId, options: ChangeOptions): Promise<Replica> {
  const { timeoutMs, tell } = options;
  for (let heardMs = performance.now(); performance.now() - heardMs < timeoutMs; await sleep(LOOK_DELAY_MS)) {
    const { members, learners } = await lookAt(connection, options, member);
    const learner = learners.find((one) => one.member === member);
    if (learner === undefined) continue;
    heardMs = performance.now();
    if (!isBehind(learner)) return { member, storeId: learner.storeId };
    const all = Math.max(1, ...members.map(({ registers }) => registers ?? 0));
    tell(`${member} has copied ${10 * Math.floor((10 * learner.registers) / all)} % of the registers`);
  }
  throw new UnavailableError(
    `The learner ${member} no longer answers. Nothing was changed. Start it again with "stele node", then repeat this command to continue.`,
  );
}

function isBehind({ behindMs }: Pick<Voter, 'behindMs'>): boolean {
  return behindMs === null || behindMs > BEHIND_MS_MAX;
}

/**
 * Waits until each member has compared its journal with the others. The rest is compared at the end of the epoch,
 * while the writes pause. After an earlier change, that may be everything that a new member has.
 */
async function untilCompared(connection: NatsConnection, options: ChangeOptions): Promise<void> {
  for (; ; await sleep(LOOK_DELAY_MS)) {
    const { members } = await lookAt(connection, options);
    // No member can finish this while a disk hangs, and that member must not prevent its own removal.
    if (members.some(hasSilentDisk)) return;
    const behind = members.filter((one) => one.state === 'serving' && isBehind(one)).map(({ member }) => member);
    if (behind.length === 0) return;
    const verb = behind.length === 1 ? 'compares its journal' : 'compare their journals';
    options.tell(`${behind.join(', ')} ${verb} with those of the others, while writes go on`);
  }
}

/**
 * Requests the new members until they are chosen: another member may end the epoch first, and keep the present ones.
 * @param check throws if the present members cannot make the change.
 */
async function untilFulfilled(
  connection: NatsConnection,
  wanted: MembershipChange,
  options: ChangeOptions,
  check: (present: Present) => void,
): Promise<Present> {
  const { timeoutMs, tell } = options;
  let first: number | undefined;
  let why = 'See the logs of the members that do not vote yet.';
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs; await sleep(LOOK_DELAY_MS)) {
    const present = await lookAt(connection, options);
    first ??= present.epoch;
    if (!isNamed(wanted, present, present.epoch > first)) {
      check(present);
      tell(`epoch ${present.epoch} ends`);
      why = (await askToChange(connection, present, wanted, options)) ?? why;
      continue;
    }
    const serving = present.members.filter(({ state }) => state === 'serving');
    if (serving.length >= majority(present.members.length) && isServed(wanted, present)) return present;
    const names = serving.map(({ member }) => member).join(', ');
    tell(`epoch ${present.epoch} begins: ${names || 'none'} of ${present.members.length} members votes`);
  }
  throw new UnavailableError(
    `The change did not complete within ${timeoutMs / 1_000} s. Nothing is lost, and it may still complete: check with "stele members list". ${why}`,
  );
}

/**
 * Returns whether the present members are the requested ones, as far as they report it.
 * @param isLater whether this is a later epoch than that of the request. A member that does not answer in it may be
 * the new store, which is still starting.
 */
function isNamed({ remove, add, home }: MembershipChange, { members }: Present, isLater: boolean): boolean {
  const storeOf = (id: MemberId) => members.find(({ member }) => member === id)?.storeId;
  const isThere = (replica: Replica) => {
    const store = storeOf(replica.member);
    return store === replica.storeId || (isLater && store === null);
  };
  return (
    remove.every((id) => storeOf(id) === undefined) &&
    add.every(isThere) &&
    (home === undefined || members[0]?.member === home)
  );
}

/** Returns whether the affected members serve. */
function isServed({ add, home }: MembershipChange, { members }: Present): boolean {
  const awaited = [...add.map(({ member }) => member), ...(home === undefined ? [] : [home])];
  return awaited.every((id) => members.some(({ member, state }) => member === id && state === 'serving'));
}

/**
 * Asks the member in charge of the writes, or any other serving one, to change the members. A member whose disk hangs
 * could not.
 * @returns the reason for a refusal, as a sentence. Undefined if the change has begun.
 */
async function askToChange(
  connection: NatsConnection,
  { epoch, members }: Present,
  wanted: MembershipChange,
  { prefix }: Where,
): Promise<string | undefined> {
  const serving = members.filter((one) => one.state === 'serving' && !hasSilentDisk(one));
  const by = serving.find(({ takesWrites }) => takesWrites) ?? serving[0];
  if (by === undefined) return 'No member whose disk answers serves at present.';
  const { remove, add, home } = wanted;
  const request: ChangeRequest = { epoch, remove: [...remove], add: [...add], ...(home === undefined ? {} : { home }) };
  const subject = subjectsOf(prefix).changeOf(by.member);
  try {
    const options = { timeout: ANSWER_TIMEOUT_MS };
    const answer = await ask(connection, () => connection.request(subject, JSON.stringify(request), options));
    return CHANGE_ANSWER.parse(answer.json()).problem ?? undefined;
  } catch (error) {
    if (natsFaultOf(error) === 'permissions') throw error;
    return `${by.member} did not answer when it was asked to change the members.`;
  }
}

/** The changes that an operator can make. */
export type ChangeKind = 'replace' | 'add' | 'remove' | 'home';

/** Returns whether a change needs a learner, whose store becomes a voter. */
function needsLearner(change: ChangeKind): boolean {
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
  if (able.length >= majority(next.length)) return;
  throw new BadInputError(
    `Only ${able.length} of ${next.join(', ')} would be up, and ${majority(next.length)} are needed to serve. Nothing was changed. Start those that are down, or remove them first.`,
  );
}

/**
 * Checks that the disks of enough new members answer: the change would wait for the others.
 * @param soFar describes the progress of the change, as a sentence.
 * @throws UnavailableError if not.
 */
function requireDisks(change: ChangeKind, member: MemberId, { members }: Present, soFar: string): void {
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
