import type { Msg, MsgHdrs } from 'nats';
import { copyOf } from '../../../common/contract/headers.ts';
import {
  type Answered,
  type MemberApi,
  type ReadResult,
  refused,
  type WriteResult,
} from '../../../common/contract/outcomes.ts';
import { attempt } from '../../../common/timing/timers.ts';
import type { Intake } from './intake.ts';
import type { LostWrites } from './lost-writes.ts';
import type { PublishedWrites } from './published-writes.ts';
import { REFUSAL_IN_DOUBT } from './refusal-in-doubt.ts';
import { bareReply, type Replies, type SendReply, type ServiceReply } from './reply.ts';
import type { UnderWay } from './under-way.ts';

/** Receives the outcomes of a request when it is answered. */
export type OnAnswered = (results: readonly Answered[], tookMs: number) => void;

export interface AnsweringOptions {
  readonly replies: Replies;
  readonly underWay: UnderWay;
  readonly intake: Intake;
  /** For writes: what handles those without a reply subject, and what reports their failures. */
  readonly published?: { readonly writes: PublishedWrites; readonly lost: LostWrites };
  /** For writes: tells whether they go into its queue. */
  readonly member?: Pick<MemberApi, 'isQueueing' | 'enqueue'>;
  /** For writes whose subject names the register. These wait in the member's queue unparsed. */
  readonly nameIn?: ((message: Msg) => string) | undefined;
  /** Receives the headers of each reply that may have an error. */
  readonly onProblem: (headers: MsgHdrs) => void;
  /** Builds the reply that refuses a whole request. */
  readonly refuse: (refusal: WriteResult) => ServiceReply;
  /** Returns whether another member may carry out a request that this one refuses. */
  readonly hasDuplicates?: (() => boolean) | undefined;
  readonly onFailure: (error: unknown) => void;
  readonly onAnswered: OnAnswered;
}

/** Handles a request, and answers it now or later. */
export type CarryOut = (message: Msg, answer: SendReply) => void;

/**
 * Returns a handler that answers each request once, whatever happens. If something throws, the answer is
 * `ifBroken`.
 */
export function answering(options: AnsweringOptions, ifBroken: WriteResult | ReadResult, carryOut: CarryOut) {
  const { replies, underWay, intake, member, nameIn, published, hasDuplicates, onFailure, onAnswered, onProblem } =
    options;
  const brokenReply = () => bareReply(ifBroken, undefined);
  // Built once, because a flooded member has no time for more.
  const busy = { result: BUSY, reply: options.refuse(BUSY) };
  const inDoubt = { result: REFUSAL_IN_DOUBT, reply: options.refuse(REFUSAL_IN_DOUBT) };
  const end = (results: readonly Answered[], receivedMs: number): void => {
    onAnswered(results, performance.now() - receivedMs);
    underWay.end();
  };
  /** Counts a refusal at once, and lets its reply wait. */
  const endWithRefusal = (message: Msg, results: readonly Answered[], receivedMs: number, send: () => void): void => {
    onAnswered(results, performance.now() - receivedMs);
    const sendAndEnd = () => {
      send();
      underWay.end();
    };
    intake.sendRefusal(message, sendAndEnd, onFailure);
  };
  const refuse = (message: Msg, receivedMs: number): void => {
    const { result, reply } = hasDuplicates?.() ? inDoubt : busy;
    const send = () => {
      replies.send(message, reply.headers === undefined ? reply : { ...reply, headers: copyOf(reply.headers) });
      if (reply.headers !== undefined) onProblem(reply.headers);
    };
    if (replies.isWanted(message)) endWithRefusal(message, [result], receivedMs, send);
    else end([result], receivedMs);
  };
  const sendReply = (message: Msg, make: () => ServiceReply, first: Answered | undefined): void => {
    const reply = replyOf(make, brokenReply, onFailure);
    replies.send(message, reply);
    if (reply.headers !== undefined && !isSuccess(first)) onProblem(reply.headers);
  };
  const handle = (message: Msg, receivedMs: number): void => {
    let isAnswered = false;
    const answer: SendReply = (make, results) => {
      if (isAnswered) return;
      isAnswered = true;
      const [first] = results;
      if (!replies.isWanted(message)) published?.lost.addResults(results);
      // The reply to a batch does not wait: it stands for many operations, and holds their memory.
      else if (results.length > 1 || !isOverload(first)) sendReply(message, make, first);
      else return endWithRefusal(message, results, receivedMs, () => sendReply(message, make, first));
      end(results, receivedMs);
    };
    try {
      carryOut(message, answer);
    } catch (error) {
      onFailure(error);
      answer(brokenReply, [ifBroken]);
    }
  };
  const handler = { handle, refuse, drop: (refusal: Answered) => end([refusal], performance.now()), onFailure };
  const handleInTurn = (message: Msg, receivedMs: number) => {
    if (!member?.isQueueing) return handle(message, receivedMs);
    const goOn = (isRefused: boolean) => attempt(() => (isRefused ? refuse : handle)(message, receivedMs), onFailure);
    if (nameIn === undefined || !member.enqueue?.(nameIn(message), message.data.length, goOn))
      handle(message, receivedMs);
    // Otherwise a burst would grow too old in the intake, while the member works on its window.
    return 'free';
  };
  const ofRequests = { ...handler, handle: handleInTurn };
  return (message: Msg): void => {
    underWay.begin();
    if (published === undefined || replies.isWanted(message)) intake.take(ofRequests, message);
    else published.writes.take(handler, message);
  };
}

function isSuccess(result: Answered | undefined): boolean {
  return result?.outcome === 'won' || result?.outcome === 'decided' || result?.outcome === 'empty';
}

function isOverload(result: Answered | undefined): boolean {
  return result?.outcome === 'refused' && result.code === 429;
}

const BUSY = refused(
  429,
  'This member receives more requests than it can handle in time. Nothing was started. Retry after a pause.',
);

function replyOf(
  make: () => ServiceReply,
  brokenReply: () => ServiceReply,
  onFailure: (error: unknown) => void,
): ServiceReply {
  try {
    return make();
  } catch (error) {
    onFailure(error);
    return brokenReply();
  }
}
