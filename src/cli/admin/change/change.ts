import type { NatsConnection } from 'nats';
import { UnavailableError } from '../../../common/contract/errors.ts';
import { subjectsOf } from '../../../common/contract/subjects.ts';
import { CHANGE_ANSWER, type ChangeRequest } from '../../../common/formats/epoch.ts';
import { ask } from '../../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../../common/nats-libraries/nats-errors.ts';
import { sleep } from '../../../common/timing/timers.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { type MembershipChange, NO_EPOCH, type Replica } from '../../../protocol/epochs.ts';
import { majority } from '../../../protocol/quorum.ts';
import { STATUS_PATIENCE_MS } from '../cluster/answers.ts';
import { askCluster, hasSilentDisk, lookAt, type Present, presentIn, type Where } from '../cluster/present.ts';
import { requireSupported } from '../cluster/releases.ts';
import { ChangeWait } from './change-wait.ts';
import { type ChangeKind, needsLearner, requireDisks, requireName, requireSense } from './checks.ts';

/** The interval of requests for the state of the members. */
const LOOK_DELAY_MS = 200;
/** The number of attempts to find a learner, which may be starting. Each takes a second without an answer. */
const LEARNER_LOOKS = 15;

export interface ChangeOptions extends Where {
  /** The time for the members to vote in the new epoch, and before that for a store to get closer to the others. */
  readonly timeoutMs: number;
  /** Receives a description of what the command waits for. */
  readonly tell: (what: string) => void;
}

/**
 * Changes the members, and waits until a majority of the new ones votes, including the affected member.
 * @throws BadInputError if the change is invalid, or would leave no majority up.
 * @throws RefusedError if a store that stays runs an unsupported release.
 * @throws UnavailableError if it does not complete in time. The message says whether it may still complete.
 */
export async function changeMembers(
  connection: NatsConnection,
  change: ChangeKind,
  member: MemberId,
  options: ChangeOptions,
): Promise<Present> {
  const learner = needsLearner(change) ? member : undefined;
  let present = await lookBeforeChange(connection, change, member, options);
  // The start of a learner cannot make the member of a change valid.
  requireName(change, member, present);
  for (let look = 1; look < LEARNER_LOOKS && isMissing(learner, present); look += 1) {
    options.tell(`waits for a learner called ${member}`);
    present = await lookBeforeChange(connection, change, member, options);
  }
  requireSense(change, member, present);
  const add = await untilReady(connection, change, member, options);
  const wanted: MembershipChange = {
    remove: change === 'remove' ? [member] : [],
    add,
    home: change === 'home' ? member : undefined,
  };
  const asked = 'The members may still change once that disk answers: check with "stele members list".';
  return await untilFulfilled(connection, wanted, options, (now) => requireDisks(change, member, now, asked));
}

/** Like `lookAt`, but checks the releases. The store that leaves may run any: the change is a way to be rid of it. */
async function lookBeforeChange(
  connection: NatsConnection,
  change: ChangeKind,
  member: MemberId,
  where: Where,
): Promise<Present> {
  const answers = await askCluster(connection, where, needsLearner(change) ? member : undefined);
  const leaving = change === 'remove' || change === 'replace' ? member : undefined;
  const staying = answers.filter((answer) => answer.member !== leaving || answer.epoch === NO_EPOCH);
  requireSupported(staying, 'Nothing was changed.');
  return presentIn(answers);
}

function isMissing(learner: MemberId | undefined, { learners }: Present): boolean {
  return learner !== undefined && !learners.some(({ member }) => member === learner);
}

/**
 * Waits until the change would pause the writes only briefly: see `ChangeWait`.
 * @returns the store of the learner, if the change has one.
 */
async function untilReady(
  connection: NatsConnection,
  change: ChangeKind,
  member: MemberId,
  options: ChangeOptions,
): Promise<readonly Replica[]> {
  const changeWait = new ChangeWait(change, member, options.timeoutMs, performance.now());
  const learner = needsLearner(change) ? member : undefined;
  for (; ; await sleep(LOOK_DELAY_MS)) {
    const present = await lookBeforeChange(connection, change, member, options);
    const awaited = changeWait.awaited(present, performance.now());
    if (awaited !== undefined) {
      options.tell(awaited);
      continue;
    }
    // The wait may have taken hours.
    requireSense(change, member, present);
    return present.learners.flatMap(({ member: id, storeId }) => (id === learner ? [{ member, storeId }] : []));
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
    tell(
      `epoch ${present.epoch} begins: ${serving.length} of ${present.members.length} members voting${names && ` (${names})`}`,
    );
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
 * Asks the leader, or any other serving one, to change the members. A member whose disk hangs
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
    const options = { timeout: STATUS_PATIENCE_MS };
    const answer = await ask(connection, () => connection.request(subject, JSON.stringify(request), options));
    return CHANGE_ANSWER.parse(answer.json()).problem ?? undefined;
  } catch (error) {
    if (natsFaultOf(error) === 'permissions') throw error;
    return `${by.member} did not answer when it was asked to change the members.`;
  }
}
