import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import type { StreamCheck, StreamCheckRequest } from '../../../common/contract/decisions-stream.ts';
import { UnavailableError } from '../../../common/contract/errors.ts';
import type { ServiceStatus } from '../../../common/contract/status.ts';
import type { Subjects } from '../../../common/contract/subjects.ts';
import { ask } from '../../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../../common/nats-libraries/nats-errors.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { majority } from '../../../protocol/quorum.ts';
import { votersAmong } from '../cluster/answers.ts';
import { CREATE_AGAIN } from './advice.ts';

const PAGE_TIMEOUT_MS = 60_000;
/** The pause for JetStream to store messages, and the number of comparisons of a page after it. */
const STORING_MS = 250;
const VERIFY_AGAIN = 4;
const REPAIR_AGAIN = 240;
/** The number of comparisons after which missing decisions that JetStream calls duplicates show a damaged stream. */
const BLOCKED_AGAIN = 20;
/** The most names that a report lists. */
export const NAMES_SHOWN = 20;

/** The decided registers in the journal of a member that the stream lacks, or lacked before the repair. */
export interface JournalReport {
  readonly member: MemberId;
  readonly lacking: number;
  /** The first of them. */
  readonly names: readonly string[];
}

export interface JournalOptions {
  readonly connection: NatsConnection;
  readonly subjects: Subjects;
  /** Whether the members publish missing decisions. */
  readonly repairs: boolean;
  /** Receives a description of what a repair waits for. */
  readonly tell?: (what: string) => void;
}

/**
 * Makes each serving member compare its whole journal with the stream, one after the other. Every decision is in the
 * journals of a majority, so the journals of any majority have all of them.
 * @param answers the statuses of one cluster.
 * @throws UnavailableError if fewer than a majority serve, or a member gave no answer.
 */
export async function compareJournals(
  answers: readonly ServiceStatus[],
  options: JournalOptions,
): Promise<{ readonly journals: readonly JournalReport[]; readonly hasRules: boolean }> {
  const { serving, size } = votersAmong(answers);
  const members = serving.map(({ member }) => member);
  if (members.length < majority(size)) {
    throw new UnavailableError(
      `Only ${members.length} of ${size} members serve, and the others may hold decisions that these do not. Start them, and try again.`,
    );
  }
  const reports: JournalReport[] = [];
  for (const member of members) reports.push(await compareJournal(member, options));
  return { journals: reports, hasRules: serving.some(({ retirement }) => retirement !== undefined) };
}

async function compareJournal(member: MemberId, options: JournalOptions): Promise<JournalReport> {
  const report = { member, lacking: 0, names: [] as string[] };
  let isOver = false;
  for (let after = 0; !isOver;) {
    const { upTo, commits, lacking, names } = await comparePage(member, after, options);
    report.lacking += lacking;
    report.names.push(...names.slice(0, NAMES_SHOWN - report.names.length));
    isOver = upTo >= commits;
    after = upTo;
  }
  return report;
}

/** Compares a page until nothing is missing, or JetStream has had its time to store the messages. */
async function comparePage(member: MemberId, after: number, options: JournalOptions): Promise<StreamCheck> {
  const { repairs } = options;
  const first = await askForCheck(member, { after, repairs }, options);
  let last = first;
  let told: string | undefined;
  let blocked = 0;
  for (let times = 0; last.lacking > 0 && times < (repairs ? REPAIR_AGAIN : VERIFY_AGAIN); times += 1) {
    if (repairs && last.refusal !== undefined && last.refusal !== told) {
      told = last.refusal;
      options.tell?.(`waiting for JetStream to store what member ${member} publishes; it says: ${told}`);
    }
    blocked += Number(last.isBlocked === true);
    if (blocked > BLOCKED_AGAIN) {
      throw new UnavailableError(
        `The stream is damaged beyond repair: it has lost decisions, such as that of ${last.names[0]}, but rejects them as duplicates. The registers keep them. ${CREATE_AGAIN}`,
      );
    }
    await sleep(STORING_MS);
    last = await askForCheck(member, { after, repairs }, options);
  }
  if (!repairs) return last;
  if (last.lacking === 0) return first;
  const why = last.refusal === undefined ? '' : ` It says: ${last.refusal}.`;
  throw new UnavailableError(
    `JetStream does not store what member ${member} publishes: ${last.names[0]}, for one.${why} The registers keep all decisions. See the log of the NATS servers, and repair again.`,
  );
}

async function askForCheck(
  member: MemberId,
  request: StreamCheckRequest,
  { connection, subjects }: JournalOptions,
): Promise<StreamCheck> {
  const options = { timeout: PAGE_TIMEOUT_MS };
  const failed = (why: string, cause?: unknown) =>
    new UnavailableError(`Member ${member} did not compare its journal with the stream: ${why} Try again.`, cause);
  try {
    const ofMember = subjects.streamCheckOf(member);
    const answer = await ask(connection, () => connection.request(ofMember, JSON.stringify(request), options));
    const check = answer.json<StreamCheck | { readonly error: string }>();
    if ('error' in check) throw failed(check.error);
    return check;
  } catch (error) {
    const fault = natsFaultOf(error);
    if (fault === 'no-responders') throw failed('it is gone.', error);
    if (fault === 'timeout') throw failed('it did not answer in time.', error);
    throw error;
  }
}
