import type { Msg, NatsConnection } from 'nats';
import {
  BALLOT_HEADER,
  ERROR_CODE_HEADER,
  ERROR_HEADER,
  OP_ID_HEADER,
  OUTCOME_HEADER,
} from '../../common/contract/headers.ts';
import type { ReadResult } from '../../common/contract/outcomes.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { keptBytes } from '../../common/kept-bytes.ts';
import type { PassOn } from '../../common/ports.ts';
import { after, type OnFailure } from '../../common/timing/timers.ts';
import { type MemberId, parseBallot } from '../../protocol/ballot.ts';
import { hasNoResponders, SharedInbox } from './shared-inbox.ts';

/** The pause before the members are asked again, if none serves at present. */
const ASK_AGAIN_MS = 100;

export interface PassOnOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  /** The observer, or the member that cannot answer. */
  readonly member: MemberId;
  readonly timeoutMs: number;
  /** Receives errors that `done` threw. */
  readonly onFailure: OnFailure;
}

/**
 * Passes reads on to members. NATS chooses the member: over a leaf node or a gateway, one on its own side first.
 */
export function createPassOn({ connection, prefix, member, timeoutMs, onFailure }: PassOnOptions): PassOn {
  const { passedReadOf, inboxOf } = subjectsOf(prefix);
  const subject = passedReadOf(member);
  const inbox = new SharedInbox(connection, (token) => inboxOf(member, token), onFailure);
  const read = async (name: string): Promise<ReadResult> => {
    for (const endMs = performance.now() + timeoutMs; ; await pause()) {
      const timeout = endMs - performance.now();
      if (timeout < ASK_AGAIN_MS || connection.isClosed()) return { outcome: 'unavailable' };
      try {
        const answer = await inbox.request(subject, name, timeout);
        if (answer === undefined) return { outcome: 'unavailable' };
        if (!hasNoResponders(answer)) return resultOf(answer);
      } catch {
        return { outcome: 'unavailable' };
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
  const proposal = { opId: headers?.get(OP_ID_HEADER) ?? '', value: keptBytes(data) };
  return { outcome, decision: { ballot, proposal } };
}
