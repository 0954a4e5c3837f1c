import type { Msg } from 'nats';
import { copyOf } from '../../contract/headers.ts';
import { type Answered, type ReadResult, refused, type WriteResult } from '../../contract/outcomes.ts';
import type { Intake } from './intake.ts';
import { REFUSAL_IN_DOUBT } from './refusal-in-doubt.ts';
import { bareReply, type Replies, type SendReply, type ServiceReply } from './reply.ts';
import type { UnderWay } from './under-way.ts';

/** Receives the outcomes of a request when it is answered. */
export type OnAnswered = (results: readonly Answered[], tookMs: number) => void;

export interface AnsweringOptions {
  readonly replies: Replies;
  readonly underWay: UnderWay;
  readonly intake: Intake;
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
  const { replies, underWay, intake, hasDuplicates, onFailure, onAnswered } = options;
  const brokenReply = () => bareReply(ifBroken, undefined);
  // Built once, because a flooded member has no time for more.
  const busy = { result: BUSY, reply: options.refuse(BUSY) };
  const inDoubt = { result: REFUSAL_IN_DOUBT, reply: options.refuse(REFUSAL_IN_DOUBT) };
  const refuse = (message: Msg, receivedMs: number): void => {
    const { result, reply } = hasDuplicates?.() ? inDoubt : busy;
    replies.send(message, reply.headers === undefined ? reply : { ...reply, headers: copyOf(reply.headers) });
    onAnswered([result], performance.now() - receivedMs);
    underWay.end();
  };
  const handle = (message: Msg, receivedMs: number): void => {
    let isAnswered = false;
    const answer: SendReply = (make, results) => {
      if (isAnswered) return;
      isAnswered = true;
      if (replies.isWanted(message)) replies.send(message, replyOf(make, brokenReply, onFailure));
      onAnswered(results, performance.now() - receivedMs);
      underWay.end();
    };
    try {
      carryOut(message, answer);
    } catch (error) {
      onFailure(error);
      answer(brokenReply, [ifBroken]);
    }
  };
  const handler = { handle, refuse, onFailure };
  return (message: Msg): void => {
    underWay.begin();
    intake.take(handler, message);
  };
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
