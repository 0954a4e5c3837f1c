import { type Msg, type NatsConnection, RequestStrategy } from 'nats';
import { BadInputError, RefusedError, UnavailableError } from '../../../common/contract/errors.ts';
import { readyHeaders } from '../../../common/contract/headers.ts';
import type { Subjects } from '../../../common/contract/subjects.ts';
import { decodePulled, encodePull, type Pull, type Pulled } from '../../../common/formats/journal.ts';
import { DIGEST_HEADER } from '../../../common/formats/page-digest.ts';
import { ask } from '../../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../../common/nats-libraries/nats-errors.ts';
import { NO_EPOCH } from '../../../protocol/epochs.ts';
import { isOfEpochs } from '../../../protocol/register.ts';

/** The number of attempts for a page. A busy member drops a pull, and a page can be lost or damaged. */
const ATTEMPTS = 5;
/** A slow disk or link makes every page late, so the timeout doubles when it runs out, up to this many times the first. */
const PATIENCE_MAX = 4;

type Sender = Pulled['sender'];

interface ToolPull extends Pull {
  /** Asks for the digest of the page instead of its registers: see `page-digest.ts`. */
  readonly wantsDigest?: boolean;
}

interface ToolPage extends Pulled {
  readonly digest?: string | undefined;
}

/** A `Source` that can also ask for digests. */
export type MemberSource = (pull: ToolPull) => Promise<ToolPage>;

/** A member, and what its status has said about its store, if it was asked. */
type WantedStore = Pick<Sender, 'member' | 'epoch'> & Partial<Pick<Sender, 'storeId' | 'commits'>>;

/**
 * Creates a source for the journal of a member. All pages are from one store, which votes in `epoch` or later: a store
 * that was replaced may run under the same id. It throws an UnavailableError if
 * the member does not answer or was set back meanwhile, and a RefusedError if NATS does not permit it.
 */
export function memberSource(
  connection: NatsConnection,
  subjects: Subjects,
  { member, epoch, storeId, commits = 0 }: WantedStore,
  timeoutMs = 2_000,
): MemberSource {
  const subject = subjects.pullOf(member);
  let isWanted = (sender: Sender) => sender.epoch >= epoch && sender.storeId === (storeId ?? sender.storeId);
  let highest = commits;
  const patience = { factor: 1 };
  return async (pull) => {
    const reported = highest;
    const attempt = () => askForPage(connection, subject, pull, patience.factor * timeoutMs, isWanted);
    const page = await persist(subject, patience, attempt);
    if (page.sender.commits < reported) {
      throw new UnavailableError(
        `Member ${member} has fewer commits than a moment ago, so it runs on an old copy of its store. See \`stele status\`.`,
      );
    }
    highest = Math.max(highest, page.sender.commits);
    isWanted = (sender) => sender.storeId === page.sender.storeId;
    if (pull.names !== undefined) return page;
    // The registers of epochs have no meaning elsewhere.
    return { ...page, registers: page.registers.filter(({ name }) => !isOfEpochs(name)) };
  };
}

/** An attempt with a longer timeout counts as several, so a silent member is given up almost as soon. */
async function persist(
  subject: string,
  patience: { factor: number },
  attempt: () => Promise<ToolPage>,
): Promise<ToolPage> {
  for (let attempts = 0; ;) {
    try {
      return await attempt();
    } catch (error) {
      const fault = natsFaultOf(error);
      attempts += fault === 'timeout' ? patience.factor : 1;
      if (fault === 'timeout') patience.factor = Math.min(PATIENCE_MAX, 2 * patience.factor);
      const mayRetry = fault === 'timeout' || error instanceof BadInputError;
      if (mayRetry && attempts < ATTEMPTS) continue;
      throw failureOf(subject, error);
    }
  }
}

function failureOf(subject: string, cause: unknown): Error {
  if (natsFaultOf(cause) === 'permissions') {
    const what = `NATS does not permit this user to publish on ${subject}, so the journal cannot be read. Permit it on the NATS server, or use another user.`;
    return new RefusedError(403, what);
  }
  const what = `The member on ${subject} did not send its journal: it is down, disconnected or still a learner, its store is damaged, or it runs another release of stele. If every store is damaged, replace nothing and keep every directory: see docs/RUNBOOK.md#every-store-is-damaged`;
  return new UnavailableError(what, cause);
}

/**
 * Requests a page.
 * @param isWanted returns whether the sender of a page is the right process, if several answer.
 */
async function askForPage(
  connection: NatsConnection,
  subject: string,
  pull: ToolPull,
  timeoutMs: number,
  isWanted: (sender: Sender) => boolean,
): Promise<ToolPage> {
  const payload = encodePull(pull);
  const options = () => (pull.wantsDigest ? { headers: readyHeaders(`${DIGEST_HEADER}: wanted\r\n`) } : {});
  const request = () => connection.request(subject, payload, { timeout: timeoutMs, ...options() });
  const first = pageIn(await ask(connection, request));
  if (isWanted(first.sender)) return first;
  const all = { strategy: RequestStrategy.Timer, maxWait: timeoutMs, ...options() };
  const answers = await ask(connection, () => connection.requestMany(subject, payload, all));
  for await (const answer of answers) {
    const page = pageIn(answer);
    if (isWanted(page.sender)) return page;
  }
  // An observer has no vote, and is alone under its name.
  if (pull.after.commit === 0 && first.sender.epoch === NO_EPOCH) return first;
  throw new BadInputError(`Another store now answers on ${subject}.`);
}

function pageIn({ data, headers }: Msg): ToolPage {
  const digest = headers?.get(DIGEST_HEADER);
  return { ...decodePulled(data), ...(digest && { digest }) };
}
