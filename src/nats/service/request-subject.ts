import type { ServiceMsg } from 'nats';
import { BadInputError } from '../../contract/errors.ts';
import type { Known, ReadResult, WriteResult } from '../../contract/outcomes.ts';
import { type Operations, refused } from './operations.ts';
import {
  headersOf,
  opIdIn,
  problemOf,
  problemWithoutValue,
  replyHeaders,
  type SendReply,
  type ServiceReply,
} from './reply.ts';

const NOTHING = new Uint8Array(0);

/** Handles `register.write.<name>`. The payload is the value, in the request and in the reply. */
export function writeBySubject(operations: Operations, name: string, message: ServiceMsg, answer: SendReply): void {
  let opId: string | undefined;
  try {
    opId = opIdIn(message);
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    const refusal = refused(400, error.message);
    answer(() => bareReply(refusal, undefined), [refusal]);
    return;
  }
  // The payload is a view of everything that arrived with it. A copy frees that.
  const value = new Uint8Array(message.data);
  operations.write({ name, value, opId }, (result, idOfWrite) => answer(() => replyOf(result, idOfWrite), [result]));
}

/** Handles `register.read.<name>`. The payload of the reply is the value. */
export function readBySubject(operations: Operations, name: string, answer: SendReply): void {
  operations.read(name, (result) => answer(() => replyOf(result, undefined), [result]));
}

/** Builds a reply without a value. */
export function bareReply(result: WriteResult | ReadResult, opId: string | undefined): ServiceReply {
  return { payload: NOTHING, headers: replyHeaders(result, opId), ifTooLarge: () => terseReply(result, opId) };
}

/** Builds a reply with the outcome and its code, and no sentence. It is the smallest one. */
export function terseReply(result: WriteResult | ReadResult, opId: string | undefined): ServiceReply {
  const code = problemOf(result, opId)?.code;
  return { payload: NOTHING, headers: headersOf({ outcome: result.outcome, code }) };
}

function replyOf(result: WriteResult | ReadResult, opId: string | undefined): ServiceReply {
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

/**
 * Describes the problem with the reply subject of a write; undefined if there is none. In the text protocol
 * of NATS, everything after a blank is the reply subject. So `PUB register.write.user.john smith 1` would
 * write `user.john` forever. A real inbox has at least two tokens.
 */
export function problemWithReplySubject(reply: string): string | undefined {
  if (reply === '' || reply.includes('.')) return undefined;
  return `The reply subject ${JSON.stringify(reply)} has only one token, so it is not an inbox. Nothing was written. It is probably the end of a name with a space, which NATS takes for a reply subject. Encode such names (base64url, hex). To write without an answer, leave out the reply subject.`;
}
