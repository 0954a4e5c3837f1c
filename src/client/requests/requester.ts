import { decodeResults, type FrameResult, isFrame } from '../../common/contract/frame.ts';
import {
  BALLOT_HEADER,
  ERROR_CODE_HEADER,
  ERROR_HEADER,
  OP_ID_HEADER,
  OUTCOME_HEADER,
} from '../../common/contract/headers.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import { problemWithServer } from '../../common/nats-libraries/connection-status.ts';
import { ask } from '../../common/nats-libraries/guarded-callbacks.ts';
import { Keepalive } from '../../common/nats-libraries/keepalive.ts';
import { deniedBy, natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { type PendingRequest, track } from '../../common/nats-libraries/pending-request.ts';
import { payloadBytesMaxOf } from '../../common/nats-libraries/sending.ts';
import { asError } from '../../common/thrown.ts';
import { after, attempt } from '../../common/timing/timers.ts';
import type { Connection, Message, MessageHeaders } from '../connection.ts';
import {
  type Answer,
  type Attempt,
  type CancelToken,
  inDoubt,
  NO_ANSWER,
  notStarted,
  type Outcome,
  refusedWith,
  type Unanswered,
} from './attempt.ts';
import { BusyPeriod, busyPeriodsOf } from './busy-period.ts';
import type { Tracker } from './overtaking.ts';

/**
 * The most overdue retries that stay open for long. Each takes several kilobytes in the NATS library, and a patient call
 * to a stalled group adds one every second. The oldest gives way.
 */
const OVERDUE_RETRIES_MAX = 500;
/** A request that ends within this time anyway does not count, as with the default timeout. */
const BRIEF_MS = 5_000;

const SETTLED: ReadonlySet<string> = new Set<Outcome>(['won', 'lost', 'decided', 'empty', 'listed']);

function isOfService({ headers, data }: Message): boolean {
  // A tracing agent of a member may add headers to a frame, which has none of its own.
  if (isFrame(data)) return true;
  return headers !== undefined && (headers.get(OUTCOME_HEADER) !== '' || headers.get(ERROR_CODE_HEADER) !== '');
}

/** The results of the entries of a frame, or one result for all. */
export type BatchAttempt = readonly FrameResult[] | Unanswered<readonly FrameResult[]>;

/** Reads the reply to a frame. */
function resultsOf(reply: Message): BatchAttempt {
  return isFrame(reply.data) ? decodeResults(reply.data) : failureOf(reply);
}

/** Reads the reply to a request for one register. */
function attemptOf(reply: Message): Attempt {
  const outcome = headerOf(reply, OUTCOME_HEADER);
  if (SETTLED.has(outcome)) return answerOf(outcome as Outcome, reply);
  // For a value that does not fit, the service says `unavailable`, because a plain client would take the empty payload
  // for the value. Other replies can be too large as well, so only a winner proves a decision.
  const isTooLarge = outcome === 'unavailable' && headerOf(reply, ERROR_CODE_HEADER) === '413';
  const isDecided = isTooLarge && headerOf(reply, OP_ID_HEADER) !== '';
  return isDecided ? answerOf('decided', reply) : failureOf(reply);
}

/** Reads a reply that says nothing about any register. */
function failureOf(reply: Message): Unanswered<never> {
  const reason = headerOf(reply, ERROR_HEADER) || 'The service did not say why.';
  const outcome = headerOf(reply, OUTCOME_HEADER);
  if (outcome !== 'refused') return { type: 'in-doubt', failure: { reason, isTransient: true }, outcome };
  return refusedWith(Number(headerOf(reply, ERROR_CODE_HEADER)) || 503, reason);
}

function headerOf({ headers }: Message, name: string): string {
  return headers?.get(name) ?? '';
}

function answerOf(outcome: Outcome, { headers, data }: Message): Answer {
  return {
    type: 'answered',
    outcome,
    ballot: headers?.get(BALLOT_HEADER) ?? '',
    winner: headers?.get(OP_ID_HEADER) ?? '',
    bytes: data,
    tooLarge: headers?.get(ERROR_CODE_HEADER) === '413' ? headers.get(ERROR_HEADER) : undefined,
  };
}

/** Describes the program that answered instead of the service. */
function strangerSentence({ data }: Message): string {
  const stream = streamOf(data);
  if (stream === undefined) return 'The answer came from a program that is not the register service.';
  return `Only the JetStream stream ${JSON.stringify(stream)} answered, not the register service: the stream captures the subjects of requests. Let it capture only those of decisions (<prefix>.decided.>).`;
}

/** Returns the stream in an acknowledgement of JetStream. Undefined for any other message. */
function streamOf(data: Uint8Array): string | undefined {
  const { stream } = Object(jsonIn(data)) as { stream?: unknown };
  return typeof stream === 'string' ? stream : undefined;
}

/** The form of the replies to one kind of request. */
export interface ReplyForm<Read = Answer> {
  /** Returns whether a reply is from the service, and not from something else that listens on its subjects. */
  readonly isOfService: (reply: Message) => boolean;
  readonly read: (reply: Message) => Read | Unanswered<Read>;
}

const OF_REGISTER: ReplyForm = { isOfService, read: attemptOf };
const OF_BATCH: ReplyForm<readonly FrameResult[]> = { isOfService, read: resultsOf };

export interface RequestOptions {
  /** The time of the attempt. */
  readonly timeoutMs: number;
  /** Keeps the request open beyond that time, and cancels it. */
  readonly cancelToken?: CancelToken | undefined;
  readonly headers?: MessageHeaders;
  /** The number of calls in the message. 1 by default. */
  readonly calls?: number;
  /** Whether one of those calls has an earlier request in doubt. */
  readonly isRepeat?: boolean | undefined;
  /** Makes it overdue before its time, if later requests show that it is lost. */
  readonly tracker?: Tracker | undefined;
}

interface SentRequest extends Omit<RequestOptions, 'headers'> {
  readonly subject: string;
  readonly reply: Promise<Message | undefined>;
  readonly pending: PendingRequest | undefined;
  /** The number of messages that the connection had sent before. */
  readonly sentBefore: number | undefined;
  readonly sentMs: number;
  readonly bytes: number;
  /** The time for which the connection waits for the reply. */
  readonly listenMs: number;
  readonly calls: number;
  readonly isRepeat: boolean;
}

/** Sends requests, and classifies their results. */
export class Requester {
  /** Calls in different realms are never the same write. Empty, because any two connections may reach one cluster. */
  readonly realm: string = '';
  /** Whether no request is ever lost. Then an overtaken one needs no repeat, and silence no probes. */
  readonly losesNothing: boolean = false;
  readonly #connection: Connection;
  readonly #busyPeriods: Map<string, BusyPeriod>;
  /** The functions that give up the overdue retries, the oldest first. */
  readonly #overdueRetries = new Set<() => void>();
  /**
   * Whether something else also answers on the subjects of the service, such as a JetStream stream that captures
   * them.
   */
  #hasCompany = false;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#busyPeriods = busyPeriodsOf.get(connection) ?? new Map();
    busyPeriodsOf.set(connection, this.#busyPeriods);
  }

  /** The largest message that NATS carries, as reported at the last connect. */
  get payloadBytesMax(): number {
    return payloadBytesMaxOf(this.#connection);
  }

  /** The number of messages sent over the connection. Undefined if it does not count them. */
  get #sent(): number | undefined {
    return this.#connection.stats?.().outMsgs;
  }

  /** Attempts an operation once. Never rejects. */
  attempt(subject: string, payload: Uint8Array, options: RequestOptions, form = OF_REGISTER): Promise<Attempt> {
    return this.#ask(subject, payload, options, form);
  }

  /** Attempts a frame of operations once. Returns the result of each, or one result for all. Never rejects. */
  attemptBatch(subject: string, frame: Uint8Array, options: RequestOptions): Promise<BatchAttempt> {
    return this.#ask(subject, frame, options, OF_BATCH);
  }

  #ask<Read>(
    subject: string,
    payload: Uint8Array,
    { timeoutMs, cancelToken, headers, calls = 1, isRepeat = false, tracker }: RequestOptions,
    form: ReplyForm<Read>,
  ): Promise<Read | Unanswered<Read>> {
    const lack = problemWithServer(this.#connection.info);
    if (lack !== undefined) return Promise.resolve(notStarted(503, lack, false));
    const sentMs = performance.now();
    const listenMs = Math.max(timeoutMs, cancelToken === undefined ? 0 : cancelToken.deadlineMs - sentMs);
    const sentBefore = this.#sent;
    const send = () => this.#request(subject, payload, listenMs, headers, form.isOfService);
    const [reply, pending] = track(this.#connection, subject, send);
    return this.#follow(
      {
        subject,
        reply,
        pending,
        sentBefore,
        sentMs,
        bytes: payload.length,
        timeoutMs,
        listenMs,
        cancelToken,
        calls,
        isRepeat,
        tracker,
      },
      form,
    );
  }

  /** Waits for the result of a request, or until it is overdue. It does not keep the payload in memory. */
  #follow<Read>(sent: SentRequest, form: ReplyForm<Read>): Promise<Read | Unanswered<Read>> {
    const { subject, reply, pending, timeoutMs, listenMs, cancelToken } = sent;
    const keepalive = Keepalive.of(this.#connection);
    const unwatch = keepalive.watch();
    // Undefined once the request is overdue: NATS would have denied it by then.
    let busyPeriod: BusyPeriod | undefined =
      this.#busyPeriods.get(subject) ?? new BusyPeriod(() => this.#busyPeriods.delete(subject));
    this.#busyPeriods.set(subject, busyPeriod);
    busyPeriod.begin();
    let isDenied = false;
    const onError = (error: unknown) => {
      isDenied = deniedBy(error)?.operation === 'publish';
      if (isDenied) return attemptOfDenial(error, busyPeriod?.areAllDenied(timeoutMs));
      if (keepalive.isSilent && natsFaultOf(error) === 'timeout') return inDoubt(SILENT, true, error);
      return attemptOfError(error, sent.sentBefore === undefined || sent.sentBefore !== this.#sent);
    };
    return new Promise((resolve) => {
      let report = resolve;
      let giveUp: (() => void) | undefined;
      const onOverdue = () => {
        clearTimeout(timer);
        tracked?.stop();
        busyPeriod?.end(false);
        busyPeriod = undefined;
        const failure = { reason: keepalive.isSilent ? SILENT : NO_ANSWER, isTransient: true, cause: OVERDUE };
        if (sent.isRepeat && listenMs > BRIEF_MS) {
          giveUp = () => cancel({ type: 'in-doubt', failure });
          this.#keepOpen(giveUp);
        }
        if (pending !== undefined) pending.requestSubject = '';
        const late = new Promise<Read | Unanswered<Read>>((onLate) => {
          report = onLate;
        });
        resolve({ type: 'in-doubt', failure, late });
      };
      const timer = listenMs > timeoutMs ? setTimeout(attempt, timeoutMs, onOverdue, ignore) : undefined;
      // A repeat needs time.
      const tracked = sent.tracker?.(sent, () => timer !== undefined && onOverdue());
      let isOver = false;
      const end = (result: Parameters<typeof resolve>[0]) => {
        if (isOver) return;
        isOver = true;
        clearTimeout(timer);
        unwatch();
        if (giveUp !== undefined) this.#overdueRetries.delete(giveUp);
        tracked?.end(outcomesIn(result), !sent.isRepeat);
        // The denial of a cancelled request may be on its way, and must not pass for that of a later one.
        if (result === CANCELLED) after(timeoutMs, () => busyPeriod?.end(false), ignore);
        else busyPeriod?.end(isDenied);
        report(result);
      };
      reply.then((message) => end(this.#read(message, form))).catch((error: unknown) => isOver || end(onError(error)));
      const cancel = (result: Unanswered<never> = CANCELLED) => {
        if (isOver) return;
        end(result);
        pending?.cancel?.();
      };
      if (cancelToken?.hasEnded) cancel();
      else if (cancelToken !== undefined) cancelToken.onEnd = cancel;
    });
  }

  #keepOpen(giveUp: () => void): void {
    const [giveUpOldest] = this.#overdueRetries.add(giveUp);
    if (this.#overdueRetries.size > OVERDUE_RETRIES_MAX) giveUpOldest?.();
  }

  #read<Read>(reply: Message | undefined, { isOfService, read }: ReplyForm<Read>): Read | Unanswered<Read> {
    if (reply === undefined) return inDoubt(NO_ANSWER, true);
    if (isOfService(reply)) return read(reply);
    // A plain request ends with its first reply, from any sender. The next attempt reads more than one.
    this.#hasCompany = true;
    return inDoubt(strangerSentence(reply), true);
  }

  /** Returns the reply of the service, or another one if the service did not reply. */
  async #request(
    subject: string,
    payload: Uint8Array,
    timeoutMs: number,
    headers: MessageHeaders | undefined,
    isOfService: ReplyForm['isOfService'],
  ): Promise<Message | undefined> {
    const connection = this.#connection;
    const more = headers === undefined ? {} : { headers };
    const one = () => connection.request(subject, payload, { timeout: timeoutMs, ...more });
    const all = () => connection.requestMany(subject, payload, { maxWait: timeoutMs, ...more });
    // An `await` would keep the payload in memory.
    return this.#hasCompany ? replyAmong(ask(connection, all), isOfService) : ask(connection, one);
  }
}

/** Returns the outcomes in an answer, or in the results of a frame; undefined for any other result. */
function outcomesIn(result: unknown): readonly (Answer | FrameResult)[] | undefined {
  if (Array.isArray(result)) return result;
  return Object(result).type === 'answered' ? [result as Answer] : undefined;
}

async function replyAmong(replies: Promise<AsyncIterable<Message>>, isOfService: ReplyForm['isOfService']) {
  let stranger: Message | undefined;
  for await (const reply of await replies) {
    if (isOfService(reply)) return reply;
    stranger = reply;
  }
  return stranger;
}

const ignore = () => undefined;
const CANCELLED = { type: 'aborted', isSent: true } as const;
/** Stands in for the timeout of a request that is still open. It has the code of `nats` 2, and the name of `nats-core` 3. */
export const OVERDUE = Object.assign(new Error('TIMEOUT'), { name: 'TimeoutError', code: 'TIMEOUT' });

const SILENT =
  'There was no answer in time: the NATS server of this connection does not respond, and no other one was reached yet.';

async function attemptOfDenial(cause: unknown, areAllDenied: Promise<boolean> | undefined): Promise<Unanswered<never>> {
  const reason = 'NATS does not permit this connection to publish on the subject of this operation';
  if (await areAllDenied) return notStarted(403, `${reason}.`, false, cause);
  return inDoubt(`${reason}, or on that of another operation that was sent with it.`, true, cause);
}

/**
 * Classifies an error of a request.
 * @param mayHaveLeft whether the connection has sent anything since the request was made.
 */
function attemptOfError(cause: unknown, mayHaveLeft: boolean): Unanswered<never> {
  switch (natsFaultOf(cause)) {
    case 'no-responders':
      return notStarted(
        503,
        'No member serves registers on this NATS server: no majority of the members is up, or the prefix differs.',
        true,
        cause,
      );
    case 'timeout':
      return inDoubt(NO_ANSWER, true, cause);
    case 'permissions':
      return inDoubt(
        'NATS does not permit this connection to subscribe to its own inbox, where answers arrive. Connect with an inboxPrefix that it permits (--inbox-prefix of the command line).',
        false,
        cause,
      );
    case 'payload-too-large':
      return notStarted(413, 'The value is larger than the NATS server accepts.', false, cause);
    case 'closed':
      return notStarted(503, 'The connection to NATS is closed. Connect again.', false, cause);
    default: {
      const why = asError(cause).message;
      if (mayHaveLeft) return inDoubt(`The request failed: ${why}.`, false, cause);
      return notStarted(
        503,
        `The connection failed before anything was sent (${why}). Check any code that wraps it, such as a tracing agent.`,
        false,
        cause,
      );
    }
  }
}
