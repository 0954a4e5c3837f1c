import type { NatsConnection } from 'nats';
import { BadInputError, UnavailableError } from '../../../common/contract/errors.ts';
import type { LearnerStatus, ServiceStatus } from '../../../common/contract/status.ts';
import { subjectsOf } from '../../../common/contract/subjects.ts';
import { CHANGE_ANSWER } from '../../../common/formats/epoch.ts';
import type { ForgetRequest } from '../../../common/formats/roster.ts';
import { ask } from '../../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../../common/nats-libraries/nats-errors.ts';
import { sleep } from '../../../common/timing/timers.ts';
import { NO_EPOCH } from '../../../protocol/epochs.ts';
import { absentIn } from '../cluster/absent.ts';
import { STATUS_PATIENCE_MS } from '../cluster/answers.ts';
import { askCluster, type Present, presentIn } from '../cluster/present.ts';
import { type ChangeOptions, changeMembers } from './change.ts';

const LOOK_DELAY_MS = 200;

/**
 * Removes a member, or else the learners and observers that are down and have that id, or that store.
 * @throws BadInputError if only a running learner or observer has it, and as `changeMembers`.
 * @throws UnavailableError if a member cannot forget it in time.
 */
export async function removeStore(connection: NatsConnection, id: string, options: ChangeOptions): Promise<Present> {
  const isMeant = ({ member, storeId }: LearnerStatus) => member === id || storeId === id;
  let answers = await askCluster(connection, options);
  const { members, learners } = presentIn(answers);
  const stores = absentIn(answers).filter(isMeant);
  if (members.some(({ member }) => member === id) || (stores.length === 0 && !learners.some(isMeant)))
    return await changeMembers(connection, 'remove', id, options);
  if (stores.length === 0) throw new BadInputError(stillRuns(id));
  const endMs = performance.now() + options.timeoutMs;
  for (let left = stores; left.length > 0; left = absentIn(answers).filter(isMeant)) {
    const isHeard = answers.some(({ learners = [] }) => learners.some(({ storeId }) => isAmong(left, storeId)));
    if (performance.now() > endMs) {
      const why = isHeard ? 'still hear it, although it does not answer. End its process' : 'still list it. Try again';
      throw new UnavailableError(`${id} was not removed within ${options.timeoutMs / 1_000} s: the members ${why}.`);
    }
    if (isHeard) options.tell(`waits until the members no longer hear ${id}`);
    else await askToForget(connection, answers, left, options);
    await sleep(LOOK_DELAY_MS);
    answers = await askCluster(connection, options);
  }
  if (answers.some(({ storeId }) => isAmong(stores, storeId))) throw new BadInputError(stillRuns(id));
  if (answers.every(({ epoch }) => epoch === NO_EPOCH))
    throw new UnavailableError(`No member said whether ${id} is removed. Check with "stele members list".`);
  options.tell(`Erasure no longer waits for ${id}. Delete its directory, which may have retired values.`);
  return presentIn(answers);
}

function stillRuns(id: string): string {
  return `${id} runs as a learner or an observer, so it was not removed. Stop it and delete its directory first.`;
}

function isAmong(stores: readonly LearnerStatus[], storeId: string): boolean {
  return stores.some((store) => store.storeId === storeId);
}

/** Asks each member that lists one of the stores. Those that are down hear it from the others later. */
async function askToForget(
  connection: NatsConnection,
  answers: readonly ServiceStatus[],
  stores: readonly LearnerStatus[],
  { prefix }: ChangeOptions,
): Promise<void> {
  const request: ForgetRequest = { forget: stores.map(({ storeId }) => storeId) };
  const askOne = async ({ member }: ServiceStatus) => {
    const subject = subjectsOf(prefix).changeOf(member);
    try {
      const options = { timeout: STATUS_PATIENCE_MS };
      const answer = await ask(connection, () => connection.request(subject, JSON.stringify(request), options));
      return CHANGE_ANSWER.parse(answer.json()).problem;
    } catch (error) {
      if (natsFaultOf(error) === 'permissions') throw error;
      return `${member} did not answer, or does not serve`;
    }
  };
  const listing = answers.filter(({ absent = [] }) => absent.some(({ storeId }) => isAmong(stores, storeId)));
  const problems = await Promise.all(listing.map(askOne));
  // One saved roster is enough: its member tells the others, also after a restart.
  if (problems.includes(null)) return;
  throw new UnavailableError(
    `No member has saved the removal: ${problems.join('; ')}. Run "stele status", and check with "stele members list".`,
  );
}
