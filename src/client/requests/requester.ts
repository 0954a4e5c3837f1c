import { decodeResults, type FrameResult, isFrame } from '../../contract/frame.ts';
import {
  BALLOT_HEADER,
  ERROR_CODE_HEADER,
  ERROR_HEADER,
  OP_ID_HEADER,
  OUTCOME_HEADER,
} from '../../contract/headers.ts';
import { jsonIn } from '../../contract/json-bytes.ts';
import { asError } from '../../contract/thrown.ts';
import { problemWithServer } from '../../nats-libraries/connection-status.ts';
import { ask } from '../../nats-libraries/guarded-callbacks.ts';
import { deniedBy, natsFaultOf } from '../../nats-libraries/nats-errors.ts';
import { Pulse } from '../../nats-libraries/pulse.ts';
import { payloadBytesMaxOf } from '../../nats-libraries/sending.ts';
import type { Connection, Message, MessageHeaders } from '../connection.ts';
import { type Answer, type Attempt, inDoubt, NO_ANSWER, notStarted, type Outcome, refusedWith } from './attempt.ts';

/**
 * Finds out which requests NATS denied. Its error has a subject but no message id, and the NATS libraries reject the
 * oldest request on that subject, which may have been delivered. So a denial is certain only if all requests that
 * were in flight together were denied: then there were as many errors as requests.
 *
 * A spell is the requests on one subject, from the first one in flight until there are none.
 */
class Spell {
  readonly #onOver: () => void;
  #out = 0;
  #areAllDenied = true;
  #waiting: ((areAllDenied: boolean) => void)[] = [];

  constructor(onOver: () => void) {
    this.#onOver = onOver;
  }

  /** Records that a request is sent. */
  begin(): void {
    this.#out += 1;
  }

  /** Records that a request has ended. */
  end(isDenied: boolean): void {
    this.#out -= 1;
    this.#areAllDenied &&= isDenied;
    if (this.#out > 0) return;
    this.#onOver();
    for (const tell of this.#waiting) tell(this.#areAllDenied);
  }

  /** Resolves with whether all were denied. With false after `waitMs`. */
  areAllDenied(waitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, waitMs, false);
      this.#waiting.push((areAllDenied) => {
        clearTimeout(timer);
        resolve(areAllDenied);
      });
    });
  }
}

/** The spells of each connection by their subjects. All registers over a connection share them. */
const spellsOf = new WeakMap<Connection, Map<string, Spell>>();

const SETTLED: ReadonlySet<string> = new Set<Outcome>(['won', 'lost', 'decided', 'empty', 'listed']);

function isOfService({ headers, data }: Message): boolean {
  // A tracing agent of a member may add headers to a frame, which has none of its own.
  if (isFrame(data)) return true;
  return headers !== undefined && (headers.get(OUTCOME_HEADER) !== '' || headers.get(ERROR_CODE_HEADER) !== '');
}

/** Reads the reply to a frame: the results of its entries, or one result for all. */
function resultsOf(reply: Message): readonly FrameResult[] | Attempt {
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
function failureOf(reply: Message): Attempt {
  const reason = headerOf(reply, ERROR_HEADER) || 'The service did not say why.';
  if (headerOf(reply, OUTCOME_HEADER) !== 'refused') return inDoubt(reason, true);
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
export interface ReplyForm<Read = Attempt> {
  /** Returns whether a reply is from the service, and not from something else that listens on its subjects. */
  readonly isOfService: (reply: Message) => boolean;
  readonly read: (reply: Message) => Read;
}

const OF_REGISTER: ReplyForm = { isOfService, read: attemptOf };
const OF_BATCH: ReplyForm<readonly FrameResult[] | Attempt> = { isOfService, read: resultsOf };

interface RequestOptions {
  readonly timeoutMs: number;
  readonly headers?: MessageHeaders;
}

/** Sends requests, and classifies their results. */
export class Requester {
  /** Calls in different realms are never the same write. Empty, because any two connections may reach one cluster. */
  readonly realm: string = '';
  readonly #connection: Connection;
  readonly #spells: Map<string, Spell>;
  /**
   * Whether something else also answers on the subjects of the service, such as a JetStream stream that captures
   * them.
   */
  #hasCompany = false;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#spells = spellsOf.get(connection) ?? new Map();
    spellsOf.set(connection, this.#spells);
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
  attemptBatch(subject: string, frame: Uint8Array, options: RequestOptions): Promise<readonly FrameResult[] | Attempt> {
    return this.#ask(subject, frame, options, OF_BATCH);
  }

  async #ask<Read>(
    subject: string,
    payload: Uint8Array,
    options: RequestOptions,
    { isOfService, read }: ReplyForm<Read>,
  ): Promise<Read | Attempt> {
    const lack = problemWithServer(this.#connection.info);
    if (lack !== undefined) return notStarted(503, lack, false);
    const pulse = Pulse.of(this.#connection);
    const unwatch = pulse.watch();
    const sentBefore = this.#sent;
    const spell = this.#spells.get(subject) ?? new Spell(() => this.#spells.delete(subject));
    this.#spells.set(subject, spell);
    spell.begin();
    let isDenied = false;
    try {
      const reply = await this.#request(subject, payload, options, isOfService);
      if (reply === undefined) return inDoubt(NO_ANSWER, true);
      if (isOfService(reply)) return read(reply);
      // A plain request ends with its first reply, from any sender. The next attempt reads more than one.
      this.#hasCompany = true;
      return inDoubt(strangerSentence(reply), true);
    } catch (error) {
      isDenied = deniedBy(error)?.operation === 'publish';
      if (isDenied) return attemptOfDenial(error, spell.areAllDenied(options.timeoutMs));
      if (pulse.isSilent && natsFaultOf(error) === 'timeout') return inDoubt(SILENT, true, error);
      return attemptOfError(error, sentBefore === undefined || sentBefore !== this.#sent);
    } finally {
      unwatch();
      spell.end(isDenied);
    }
  }

  /** Returns the reply of the service, or another one if the service did not reply. */
  async #request(
    subject: string,
    payload: Uint8Array,
    { timeoutMs, headers }: RequestOptions,
    isOfService: ReplyForm['isOfService'],
  ): Promise<Message | undefined> {
    const connection = this.#connection;
    const more = headers === undefined ? {} : { headers };
    const one = () => connection.request(subject, payload, { timeout: timeoutMs, ...more });
    if (!this.#hasCompany) return await ask(connection, one);
    const all = () => connection.requestMany(subject, payload, { maxWait: timeoutMs, ...more });
    let stranger: Message | undefined;
    for await (const reply of await ask(connection, all)) {
      if (isOfService(reply)) return reply;
      stranger = reply;
    }
    return stranger;
  }
}

const SILENT =
  'There was no answer in time: the NATS server of this connection does not respond, and no other one was reached yet.';

async function attemptOfDenial(cause: unknown, areAllDenied: Promise<boolean>): Promise<Attempt> {
  const reason = 'NATS does not permit this connection to publish on the subject of this operation';
  if (await areAllDenied) return notStarted(403, `${reason}.`, false, cause);
  return inDoubt(`${reason}, or on that of another operation that was sent with it.`, true, cause);
}

/**
 * Classifies an error of a request.
 * @param mayHaveLeft whether the connection has sent anything since the request was made.
 */
function attemptOfError(cause: unknown, mayHaveLeft: boolean): Attempt {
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
