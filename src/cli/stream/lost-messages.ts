import type { StreamInfo } from 'nats';
import { counted } from '../../common/contract/mark-words.ts';
import { type StreamInfo as Described, keepsAll } from '../../common/contract/stream-storage.ts';
import { majority } from '../../protocol/quorum.ts';
import { answersOf, votersAmong } from '../admin/cluster/answers.ts';
import { compareJournals } from '../admin/stream/compare.ts';
import { sentenceOf } from '../failure.ts';
import type { StreamContext } from './context.ts';

/*
 * JetStream answers alike for a message that it has lost and for one that a member has erased. Both leave a gap in the
 * sequences, which also stays after the members have published a lost decision again. So the members must explain
 * the gaps: by a rule of retirement, or by a comparison with their journals.
 *
 * Without them, the gaps count as lost if JetStream reports a loss, or if they are about as large as one of its blocks,
 * which can go unreported. The backup records smaller ones, and a restore demands a rule for them.
 */

/** Well below the 4 MB of a block, because the size of a gap is estimated from the messages that are left. */
const BLOCK_BYTES_MIN = 1_048_576;

/** What is known of the gaps in a stream. */
export interface Gaps {
  /** The number of those that no member has explained. */
  readonly unexplained: number;
  /** Describes the loss, if messages are lost. */
  readonly doubts: readonly string[];
}

const EXPLAINED: Gaps = { unexplained: 0, doubts: [] };

/** Judges the sequences of a stream that have no message. */
export async function judgeGaps(context: StreamContext, info: StreamInfo): Promise<Gaps> {
  const unexplained = gapsIn(info);
  if (unexplained === 0 || !keepsAll(info as Described)) return EXPLAINED;
  const { answers, hasRules, hasQuorum } = await askMembers(context);
  if (hasRules && lostBytesIn(info) === 0) return EXPLAINED;
  const doubt = (rest: string) => ({
    unexplained,
    doubts: [`The stream may have lost messages: it has none at ${counted(unexplained, 'sequence')}, and ${rest}`],
  });
  if (hasQuorum) {
    const compare = async () =>
      compareJournals(answersOf(answers, context.subjects.prefix), { ...context, repairs: false });
    return await compare().then(
      ({ journals }) =>
        journals.every(({ lacking }) => lacking === 0)
          ? EXPLAINED
          : doubt('lacks decisions of the members. Run "stele stream repair" first.'),
      (error: unknown) => doubt(`may still lack them. ${sentenceOf(error)}`),
    );
  }
  const { bytes, messages } = info.state;
  const isSmall = (unexplained * bytes) / Math.max(1, messages) < BLOCK_BYTES_MIN;
  if (isSmall && lostBytesIn(info) === 0) return { unexplained, doubts: [] };
  return doubt('nothing shows that they were erased. Start the members that are left, and try again.');
}

/**
 * Returns a doubt if JetStream has delivered fewer messages than it had counted, and erasure does not explain that.
 * @param after the stream after the last message was read.
 */
export async function doubtsOnShortfall(
  context: StreamContext,
  before: StreamInfo,
  delivered: number,
  after: StreamInfo,
): Promise<string[]> {
  const { messages } = before.state;
  if (delivered >= messages) return [];
  const areRemoved =
    messages - delivered <= gapsIn(after) - gapsIn(before) && lostBytesIn(after) <= lostBytesIn(before);
  if (areRemoved && (!keepsAll(after as Described) || (await askMembers(context)).hasRules)) return [];
  return [
    `The stream has lost messages: JetStream counted ${messages}, but delivered ${delivered}, and erasure does not explain that. If the members serve, run "stele stream verify".`,
  ];
}

/** Members that cannot be asked explain nothing. */
async function askMembers({ connection, inboxPrefix, subjects }: StreamContext) {
  const { askForStatus } = await import('../admin/cluster/gather.ts');
  const all = await askForStatus(connection, { inboxPrefix }).catch(() => []);
  const answers = all.filter(({ prefix }) => prefix === subjects.prefix);
  const { serving, size } = votersAmong(answers);
  return {
    answers,
    hasRules: answers.some(({ retirement }) => retirement !== undefined),
    hasQuorum: serving.length >= majority(size),
  };
}

function gapsIn({ state }: StreamInfo): number {
  return state.last_seq - state.messages;
}

function lostBytesIn({ state }: StreamInfo): number {
  return state.lost?.bytes ?? 0;
}
