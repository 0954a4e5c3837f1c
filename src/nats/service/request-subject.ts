import { type Msg, type NatsConnection, nuid, type ServiceMsg } from 'nats';
import { BadInputError } from '../../contract/errors.ts';
import {
  BALLOT_HEADER,
  ERROR_CODE_HEADER,
  ERROR_HEADER,
  OP_ID_HEADER,
  OUTCOME_HEADER,
} from '../../contract/headers.ts';
import { natsFaultOf } from '../../contract/nats-errors.ts';
import type { Known, ReadResult, WriteResult } from '../../contract/outcomes.ts';
import { refused } from '../../contract/outcomes.ts';
import { subjectsOf } from '../../contract/subjects.ts';
import { after, ask, type OnFailure } from '../../contract/way-in.ts';
import type { PassOn } from '../../ports.ts';
import { type MemberId, parseBallot } from '../../protocol/ballot.ts';
import type { Operations } from './operations.ts';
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

/** The pause before the members are asked again, if none serves at present. */
const ASK_AGAIN_MS = 100;

export interface PassOnOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  /** The observer. */
  readonly member: MemberId;
  readonly timeoutMs: number;
  /** Receives errors that `done` threw. */
  readonly onFailure: OnFailure;
}

/**
 * Passes the reads of an observer on to members. NATS chooses the member: over a leaf node or a gateway, one on its
 * own side first.
 */
export function createPassOn({ connection, prefix, member, timeoutMs, onFailure }: PassOnOptions): PassOn {
  const { passedReadOf, inboxOf } = subjectsOf(prefix);
  const subject = passedReadOf(member);
  const read = async (name: string): Promise<ReadResult> => {
    for (const endMs = performance.now() + timeoutMs; ; await pause()) {
      const timeout = endMs - performance.now();
      if (timeout < ASK_AGAIN_MS || connection.isClosed()) return { outcome: 'unavailable' };
      const options = { timeout, noMux: true, reply: inboxOf(member, nuid.next()) };
      try {
        return resultOf(await ask(connection, () => connection.request(subject, name, options), onFailure));
      } catch (error) {
        if (natsFaultOf(error) !== 'no-responders') return { outcome: 'unavailable' };
      }
    }
  };
  return (name, done) => void read(name).then(done).catch(onFailure);
}

function pause(): Promise<void> {
  return new Promise((wake, fail) => void after(ASK_AGAIN_MS, wake, fail));
}

/** Reads the reply to a request for one register. */
function resultOf({ headers, data }: Msg): ReadResult {
  const outcome = headers?.get(OUTCOME_HEADER);
  if (outcome === 'empty') return { outcome };
  if (outcome === 'refused') {
    return { outcome, code: Number(headers?.get(ERROR_CODE_HEADER)), error: headers?.get(ERROR_HEADER) ?? '' };
  }
  const ballot = parseBallot(headers?.get(BALLOT_HEADER) ?? '');
  if (outcome !== 'decided' || ballot === undefined) return { outcome: 'unavailable' };
  // The payload is a view of everything that arrived with it.
  const proposal = { opId: headers?.get(OP_ID_HEADER) ?? '', value: new Uint8Array(data) };
  return { outcome, decision: { ballot, proposal } };
}
