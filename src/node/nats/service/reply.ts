import type { Msg, MsgHdrs, NatsConnection } from 'nats';
import { inAscii } from '../../../common/contract/characters.ts';
import {
  BALLOT_HEADER,
  ERROR_CODE_HEADER,
  ERROR_HEADER,
  OP_ID_HEADER,
  OUTCOME_HEADER,
  readyHeaders,
} from '../../../common/contract/headers.ts';
import type { Answered, Known, ReadResult, WriteResult } from '../../../common/contract/outcomes.ts';
import type { MemberStatus } from '../../../common/contract/status.ts';
import type { Subjects } from '../../../common/contract/subjects.ts';
import { natsFaultOf } from '../../../common/nats-libraries/nats-errors.ts';
import { payloadBytesMaxOf, respond } from '../../../common/nats-libraries/sending.ts';
import { type Ballot, formatBallot, sameBallot } from '../../../protocol/ballot.ts';
import type { Decision } from '../../../protocol/register.ts';
import { type Problem, problemOf, problemWithoutValue } from './problems.ts';

/** A reply that is ready to be sent. */
export interface ServiceReply {
  readonly payload: Uint8Array;
  readonly headers?: MsgHdrs;
  /**
   * Builds a smaller reply for when NATS does not carry this one. Receives the size of the largest message
   * that NATS carries.
   */
  readonly ifTooLarge?: (bytesMax: number) => ServiceReply;
}

/**
 * Answers a request once, with the reply that the function builds.
 * @param results the outcome of each operation, or one refusal if the whole request was refused.
 */
export type SendReply = (reply: () => ServiceReply, results: readonly Answered[]) => void;

export interface RepliesOptions {
  readonly connection: NatsConnection;
  readonly subjects: Subjects;
  /** Receives an error for each reply that was not sent as it was built. The error's message is a sentence. */
  readonly onFailure: (error: unknown) => void;
}

/** Sends all replies, and handles every way in which NATS can refuse them. Its methods never throw. */
export class Replies {
  readonly #options: RepliesOptions;

  constructor(options: RepliesOptions) {
    this.#options = options;
  }

  /** Returns whether a request wants a reply, on a subject that is not the service's own. */
  isWanted({ reply }: Msg): boolean {
    return this.#options.subjects.mayAnswerOn(reply);
  }

  /**
   * Sends a reply, or the next smaller one if NATS finds it too large. After the connection has closed,
   * nothing can be sent.
   */
  send(request: Msg, reply: ServiceReply): void {
    if (!this.isWanted(request)) return;
    const failure = this.#attempt(request, reply);
    if (failure !== undefined) this.#options.onFailure(failure);
  }

  /**
   * Sends a reply, or a smaller one.
   * @returns the problem to report. Undefined if the reply was sent unchanged.
   */
  #attempt(request: Msg, reply: ServiceReply): Error | undefined {
    const { payload, headers, ifTooLarge } = reply;
    const cause = respond(request, payload, headers === undefined ? {} : { headers });
    if (cause === undefined) return undefined;
    const to = `The reply to a request on ${request.subject}`;
    if (natsFaultOf(cause) !== 'payload-too-large') {
      return new Error(`${to} could not be sent: ${cause.message}`, { cause });
    }
    const bytesMax = payloadBytesMaxOf(this.#options.connection);
    const tooLarge = `${to} is larger than the ${bytesMax} bytes that NATS carries (max_payload)`;
    if (ifTooLarge === undefined) return new Error(`${tooLarge}, so none was sent.`, { cause });
    return this.#attempt(request, ifTooLarge(bytesMax)) === undefined
      ? new Error(`${tooLarge}, so a shorter one was sent, which says so.`, { cause })
      : new Error(`${tooLarge}, and so is a shorter one, so none was sent.`, { cause });
  }
}

const NOTHING = new Uint8Array(0);

/** Builds a reply without a value. */
export function bareReply(result: WriteResult | ReadResult, opId: string | undefined): ServiceReply {
  return { payload: NOTHING, headers: replyHeaders(result, opId), ifTooLarge: () => terseReply(result, opId) };
}

/** Builds a reply with the outcome and its code, and no sentence. It is the smallest one. */
export function terseReply(result: WriteResult | ReadResult, opId: string | undefined): ServiceReply {
  const code = problemOf(result, opId)?.code;
  return { payload: NOTHING, headers: headersOf({ outcome: result.outcome, code }) };
}

/** Builds the reply of the subject form, whose payload is the value. */
export function valueReply(result: WriteResult | ReadResult, opId: string | undefined): ServiceReply {
  if (!('decision' in result)) return bareReply(result, opId);
  const headers = replyHeaders(result, opId);
  const { value } = result.decision.proposal;
  return { payload: value, headers, ifTooLarge: (bytesMax) => replyWithoutValue(result, bytesMax) };
}

/**
 * Builds the reply without the value. A write still reports its outcome. A read must not report `decided` without the
 * value, because an empty payload is a value too, so it fails.
 */
function replyWithoutValue({ outcome, decision }: Known, bytesMax: number): ServiceReply {
  const problem = problemWithoutValue(outcome, decision.proposal.value.length, bytesMax);
  const said = outcome === 'decided' ? 'unavailable' : outcome;
  return {
    payload: NOTHING,
    headers: headersOf({ outcome: said, decision, ...problem }),
    ifTooLarge: () => ({ payload: NOTHING, headers: headersOf({ outcome: said, code: problem.code }) }),
  };
}

/** The parts of a result that the headers of a reply contain. */
export interface Heading {
  readonly outcome: string;
  /** The headers contain its ballot and the id of the winning operation. */
  readonly decision?: Decision | undefined;
  readonly code?: number | undefined;
  readonly error?: string | undefined;
}

/** Builds the headers of a reply to the operation with this id. */
export function replyHeaders(result: WriteResult | ReadResult, opId: string | undefined): MsgHdrs {
  return resultHeaders(result, problemOf(result, opId));
}

/** Builds the headers of a reply that contain these parts of a result. */
export function resultHeaders(result: WriteResult | ReadResult, problem: Partial<Problem> | undefined): MsgHdrs {
  const { outcome } = result;
  // A sentence without a code is about a value that was left out, and belongs into the body.
  const error = problem?.code === undefined ? undefined : problem.error;
  return headersOf({
    outcome,
    decision: 'decision' in result ? result.decision : undefined,
    code: problem?.code,
    error,
  });
}

/** Builds headers. Names and ids were checked before, so none of them can contain a line break. */
export function headersOf({ outcome, decision, code, error }: Heading): MsgHdrs {
  const lines = decision === undefined ? `${OUTCOME_HEADER}: ${outcome}\r\n` : decisionLines(decision, outcome);
  return readyHeaders(lines + problemLines(code, error));
}

/** Returns the header lines with which a NATS service reports an error. */
export function problemLines(code: number | undefined, error: string | undefined): string {
  const codeLine = code === undefined ? '' : `${ERROR_CODE_HEADER}: ${code}\r\n`;
  return error === undefined ? codeLine : `${codeLine}${ERROR_HEADER}: ${oneLine(error)}\r\n`;
}

/** The start of the last `decisionLines`. Most decisions have the same ballot, that of the home's fast accepts. */
let last: { readonly outcome: string | undefined; readonly ballot: Ballot; readonly start: string } | undefined;

/** Returns the header lines of a decision: the outcome if there is one, the ballot, and the id of the operation. */
export function decisionLines({ ballot, proposal }: Decision, outcome?: string): string {
  if (last === undefined || outcome !== last.outcome || !sameBallot(ballot, last.ballot)) {
    const lines = [`${BALLOT_HEADER}: ${formatBallot(ballot)}`, `${OP_ID_HEADER}: `];
    if (outcome !== undefined) lines.unshift(`${OUTCOME_HEADER}: ${outcome}`);
    // Unlike a template, `join` makes one flat string, which is cheaper to encode.
    last = { outcome, ballot, start: lines.join('\r\n') };
  }
  return `${last.start}${proposal.opId}\r\n`;
}

/**
 * Converts a sentence to the value of a header. A header ends with its line, some parsers stop at any control
 * character, and some libraries drop all headers of a message if one is not ASCII.
 */
function oneLine(text: string): string {
  return (/[^ -~]/.test(text) ? inAscii(text.replace(/\p{Cc}+/gu, ' ')) : text).trim();
}

/** Builds the answer to a request for the status of this member. */
export function statusReply(status: MemberStatus): ServiceReply {
  return { payload: Buffer.from(JSON.stringify(status)), ifTooLarge: unavailable };
}

function unavailable(bytesMax: number): ServiceReply {
  const code = 413;
  const error = `The status of this member does not fit in the ${bytesMax} bytes that NATS carries. Raise max_payload of the NATS servers.`;
  return {
    payload: Buffer.from(JSON.stringify({ code, error })),
    headers: headersOf({ outcome: 'unavailable', code, error }),
    ifTooLarge: () => ({ payload: NOTHING, headers: headersOf({ outcome: 'unavailable', code }) }),
  };
}
