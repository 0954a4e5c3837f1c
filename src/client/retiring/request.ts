import { UnknownOutcomeError } from '../../common/contract/errors.ts';
import { readyHeaders } from '../../common/contract/headers.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import { type MarkOutlook, type RetireResult, SENDER_HEADER } from '../../common/contract/retirement.ts';
import type { Subjects } from '../../common/contract/subjects.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { untilAborted } from '../abort.ts';
import type { Message } from '../connection.ts';
import type { RetireOutcome } from '../outcomes.ts';
import type { TryTime } from '../requests/attempt.ts';
import { type Attempt, inDoubt, notStarted, refusedWith } from '../requests/attempt.ts';
import type { ReplyForm, Requester } from '../requests/requester.ts';
import { type SettleOptions, settle } from '../requests/settle.ts';
import type { AskedRule } from './rule.ts';

interface RequestOptions extends Pick<SettleOptions, 'timeoutMs' | 'tryTimeoutMs' | 'signal'> {
  readonly requester: Requester;
  readonly subjects: Subjects;
}

/**
 * Asks the members for a rule, and repeats that until a majority has applied it.
 * @throws the errors of `RegisterClient.retire` that can occur once something may have been sent.
 */
export async function requestRetirement(
  { requester, subjects, timeoutMs, tryTimeoutMs, signal }: RequestOptions,
  { rule: { name }, body, by }: AskedRule,
): Promise<RetireOutcome> {
  const subject = subjects.retireOf(name);
  const payload = new TextEncoder().encode(JSON.stringify(body));
  /** The number of attempts that may have added the rule. */
  let started = 0;
  const review = (attempt: Attempt): Attempt => {
    if (attempt.type === 'in-doubt' && attempt.late !== undefined)
      return { ...attempt, late: attempt.late.then(review) };
    if (attempt.type === 'not-started') started -= 1;
    return explained(attempt, subject, subjects);
  };
  const ask = ({ tryMs, cancelToken }: TryTime) => {
    started += 1;
    const headers = by === undefined ? {} : { headers: readyHeaders(`${SENDER_HEADER}: ${by}\r\n`) };
    return requester.attempt(subject, payload, { timeoutMs: tryMs, cancelToken, ...headers }, REPLIES).then(review);
  };
  const tryOnce = (time: TryTime) => (signal === undefined ? ask(time) : untilAborted(signal, ask(time)));
  const { bytes } = await settle(tryOnce, {
    timeoutMs,
    // A rule takes several rounds among the members, and an early repetition only adds to their work.
    tryTimeoutMs: 2 * tryTimeoutMs,
    signal,
    hasEffects: true,
    notStarted: `The request to retire ${name} was refused`,
    inDoubt: (reason, cause) =>
      new UnknownOutcomeError(
        '',
        `The outcome of the request to retire ${name} is unknown: ${reason} It may or may not take effect. Repeating it is safe.`,
        cause,
      ),
  });
  const { isNew, lagMs } = jsonIn(bytes) as RetireOutcome;
  return { isNew: isNew || started > 1, ...(lagMs !== undefined && { lagMs }) };
}

/** What the members would do with a request for a time mark, as far as they said. */
export interface Outlook {
  readonly mark?: MarkOutlook | undefined;
  readonly refusal?: string;
}

/** Asks the members once what they would do with a time mark. A user that may not retire learns nothing. */
export async function askOutlook(
  { requester, subjects, timeoutMs, tryTimeoutMs, signal }: RequestOptions,
  { rule, body }: AskedRule,
): Promise<Outlook> {
  if (rule.kind !== 'time' && rule.kind !== 'keep') return {};
  signal?.throwIfAborted();
  const payload = new TextEncoder().encode(JSON.stringify({ ...body, dryRun: true }));
  const options = { timeoutMs: Math.min(timeoutMs, 2 * tryTimeoutMs) };
  const asked = requester.attempt(subjects.retireOf(rule.name), payload, options, REPLIES);
  const attempt = await (signal === undefined ? asked : untilAborted(signal, asked));
  if (attempt.type === 'answered') return { mark: (jsonIn(attempt.bytes) as Outlook).mark };
  // The real request would reach the limit of rules too.
  return attempt.type === 'not-started' && attempt.status === 413 ? { refusal: attempt.failure.reason } : {};
}

const OUTCOMES: ReadonlySet<unknown> = new Set<RetireResult['outcome']>(['retired', 'unknown', 'dry-run', 'refused']);

const REPLIES: ReplyForm = { isOfService: ({ data }) => OUTCOMES.has(Object(jsonIn(data)).outcome), read: attemptOf };

function attemptOf({ data }: Message): Attempt {
  const result = jsonIn(data) as RetireResult;
  if (result.outcome === 'refused') return refusedWith(result.code, result.error);
  if (result.outcome === 'unknown') return inDoubt('The members did not confirm it in time.', true);
  return { type: 'answered', outcome: 'retired', ballot: '', winner: '', bytes: data, tooLarge: undefined };
}

/** Names the permissions in a refusal by NATS. No role for writes and reads includes them. */
function explained(attempt: Attempt, subject: string, { retireOf }: Subjects): Attempt {
  if (attempt.type !== 'not-started') return attempt;
  const { status, failure } = attempt;
  const needs = `The user needs the permission to publish on ${subject}, and the members need the permission to subscribe to ${retireOf('>')}.`;
  if (status === 403) return notStarted(status, `NATS does not permit it. ${needs}`, false, failure.cause);
  if (natsFaultOf(failure.cause) !== 'no-responders') return attempt;
  const reason = `No member listens on ${subject}: none is up, the prefix differs, or the mappings of groups lack that subject. ${needs}`;
  return notStarted(status, reason, true, failure.cause);
}
