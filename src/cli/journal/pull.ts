import { type NatsConnection, RequestStrategy } from 'nats';
import { BadInputError, RefusedError, UnavailableError } from '../../contract/errors.ts';
import type { Subjects } from '../../contract/subjects.ts';
import type { Source } from '../../follow/source.ts';
import { decodePulled, encodePull, type Pull, type Pulled } from '../../formats/journal.ts';
import { ask } from '../../nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../nats-libraries/nats-errors.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { isOfEpochs } from '../../protocol/register.ts';

/** The number of attempts for a page. A busy member drops a pull, and a page can be lost or damaged. */
const ATTEMPTS = 5;

type Sender = Pulled['sender'];

/**
 * Creates a source for the journal of a member. All pages are from one store, which votes in `epoch` or later: a store
 * that was replaced, or a learner of an earlier release, may run under the same id. It throws an UnavailableError if
 * the member does not answer, and a RefusedError if NATS does not permit it.
 */
export function memberSource(
  connection: NatsConnection,
  subjects: Subjects,
  { member, epoch }: { readonly member: MemberId; readonly epoch: number },
  timeoutMs = 2_000,
): Source {
  const subject = subjects.pullOf(member);
  let isWanted = (sender: Sender) => sender.epoch >= epoch;
  return async (pull) => {
    const page = await persist(subject, () => askForPage(connection, subject, pull, timeoutMs, isWanted));
    isWanted = ({ storeId }) => storeId === page.sender.storeId;
    if (pull.names !== undefined) return page;
    // The registers of epochs have no meaning elsewhere.
    return { ...page, registers: page.registers.filter(({ name }) => !isOfEpochs(name)) };
  };
}

async function persist(subject: string, attempt: () => Promise<Pulled>): Promise<Pulled> {
  for (let attempts = 1; ; attempts += 1) {
    try {
      return await attempt();
    } catch (error) {
      const fault = natsFaultOf(error);
      if (fault === 'permissions') {
        const what = `NATS does not permit this user to publish on ${subject}, so the journal cannot be read. Permit it on the NATS server, or use another user.`;
        throw new RefusedError(403, what);
      }
      const mayRetry = fault === 'timeout' || error instanceof BadInputError;
      if (mayRetry && attempts < ATTEMPTS) continue;
      const what = `The member on ${subject} did not send its journal: it is down, disconnected, still a learner, or runs another release of stele.`;
      throw new UnavailableError(what, error);
    }
  }
}

/**
 * Requests a page.
 * @param isWanted returns whether the sender of a page is the right process, if several answer.
 */
async function askForPage(
  connection: NatsConnection,
  subject: string,
  pull: Pull,
  timeoutMs: number,
  isWanted: (sender: Sender) => boolean,
): Promise<Pulled> {
  const payload = encodePull(pull);
  const request = () => connection.request(subject, payload, { timeout: timeoutMs });
  const first = decodePulled((await ask(connection, request)).data);
  if (isWanted(first.sender)) return first;
  const all = { strategy: RequestStrategy.Timer, maxWait: timeoutMs };
  const answers = await ask(connection, () => connection.requestMany(subject, payload, all));
  for await (const { data } of answers) {
    const page = decodePulled(data);
    if (isWanted(page.sender)) return page;
  }
  // An observer has no vote, and is alone under its name.
  if (pull.after.commit === 0 && first.sender.epoch === NO_EPOCH) return first;
  throw new BadInputError(`Another store now answers on ${subject}.`);
}
