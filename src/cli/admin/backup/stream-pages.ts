import type { StoredMsg } from 'nats';
import { BALLOT_HEADER, OP_ID_HEADER } from '../../../common/contract/headers.ts';
import { problemWithName, problemWithOpId } from '../../../common/contract/names.ts';
import type { Subjects } from '../../../common/contract/subjects.ts';
import {
  JOURNAL_START,
  type KnownStream,
  type Pulled,
  type PulledRegister,
  pulledBytes,
} from '../../../common/formats/journal.ts';
import { NO_BALLOT, parseBallot } from '../../../protocol/ballot.ts';
import { NO_EPOCH } from '../../../protocol/epochs.ts';

/*
 * A backup of the stream of decisions has the format of a member's: each message is a decided register, and sequences
 * stand for commits. The stream does not know its cluster, and has no rules of retirement.
 */

/** No cluster can have this name, so such a backup is never taken for a member's. */
const NO_CLUSTER = '(stream)';
const SENDER = { cluster: NO_CLUSTER, member: 'stream', storeId: '-', epoch: NO_EPOCH, incarnation: 1, session: '-' };
/** A page ends once it has this size. */
const PAGE_BYTES = 1_048_576;

/** Returns whether the summary of a backup, or the sender of a page, is that of the stream of decisions. */
export function isOfStream({ cluster }: { readonly cluster: string }): boolean {
  return cluster === NO_CLUSTER;
}

export interface StreamMessages extends KnownStream {
  /** At most 4,096 messages in each, which is the limit for a page. */
  readonly batches: AsyncIterable<readonly StoredMsg[]>;
  /** The time at which the stream had `lastSequence`, in milliseconds since 1970. */
  readonly timeMs: number;
  readonly subjects: Pick<Subjects, 'nameIn'>;
  /** Receives each message that no member can have published. It is left out. */
  readonly onForeign: (message: StoredMsg) => void;
}

/** Converts the messages of the stream of decisions into the pages of a backup. An empty first page describes the stream. */
export async function* streamPages(messages: StreamMessages): AsyncGenerator<Pulled> {
  const { batches, lastSequence, gaps, created, timeMs, subjects, onForeign } = messages;
  const sender = { ...SENDER, commits: lastSequence };
  const end = { commit: lastSequence, openingsAfter: 0, incarnation: 0, opening: 0, registers: 0, timeMs };
  yield { type: 'pulled', sender, next: JOURNAL_START, end, stream: { lastSequence, gaps, created }, registers: [] };
  let registers: PulledRegister[] = [];
  for await (const batch of batches) {
    let bytes = 0;
    for (const message of batch) {
      const register = decisionIn(message, subjects.nameIn(message.subject));
      if (register === undefined) onForeign(message);
      else registers.push(register);
      bytes += register === undefined ? 0 : pulledBytes(register);
      if (bytes < PAGE_BYTES && message !== batch.at(-1)) continue;
      yield { type: 'pulled', sender, next: { commit: message.seq, skip: 0 }, registers };
      [registers, bytes] = [[], 0];
    }
  }
  // The last sequences may have no message.
  yield { type: 'pulled', sender, next: { commit: lastSequence, skip: 0 }, registers };
}

function decisionIn({ header, data }: StoredMsg, name: string): PulledRegister | undefined {
  const ballot = parseBallot(header.get(BALLOT_HEADER)) ?? NO_BALLOT;
  const opId = header.get(OP_ID_HEADER);
  if (ballot === NO_BALLOT || (problemWithName(name) ?? problemWithOpId(opId)) !== undefined) return undefined;
  return { name, accepted: { ballot, proposal: { opId, value: data } }, decided: true };
}
