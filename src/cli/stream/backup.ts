import type { StoredMsg } from 'nats';
import type { Pulled } from '../../common/formats/journal.ts';
import { payloadBytesMaxOf } from '../../common/nats-libraries/sending.ts';
import { raiseDoubts } from '../admin/recovery/doubts.ts';
import { orNothing } from '../interruption.ts';
import { say } from '../output.ts';
import { refuseLoss } from '../possible-loss.ts';
import { Progress } from '../progress.ts';
import { type CommandResult, requireStream, type StreamContext } from './context.ts';
import { doubtsOnShortfall, judgeGaps } from './lost-messages.ts';
import { MessageReader } from './messages.ts';
import { untilAnswered } from './patience.ts';

/** The most bytes of values in flight. JetStream sends them as base64, and NATS disconnects a client at 64 MB. */
const IN_FLIGHT_BYTES_MAX = 33_554_432;

/**
 * Saves the decisions of the stream in a file for `stele restore`.
 * @throws BadInputError if the stream has lost messages, and the operator has not accepted that.
 */
export async function backup(context: StreamContext, file: string): Promise<CommandResult> {
  const { writeBackup } = await import('../admin/backup/backup-file.ts');
  const { streamPages } = await import('../admin/backup/stream-pages.ts');
  const { stream, subjects, connection } = context;
  const look = () => untilAnswered(() => requireStream(context));
  const oversight = {
    confirm: (doubts: readonly string[]) => refuseLoss(doubts, context),
    warn: (line: string) => say(`stele: ${line}`),
  };
  const gaps = await judgeGaps(context, await look());
  raiseDoubts(oversight, gaps.doubts);
  // The members may have published lost decisions again meanwhile.
  const [timeMs, before] = [Date.now(), await look()];
  const { messages, last_seq: lastSequence } = before.state;
  const reader = new MessageReader(context, Math.ceil(IN_FLIGHT_BYTES_MAX / payloadBytesMaxOf(connection)));
  const batches = 2 * messages < lastSequence ? reader.betweenGaps(lastSequence) : reader.upTo(lastSequence);
  const progress = new Progress();
  let [saved, foreign] = [0, 0];
  const onForeign = ({ subject }: StoredMsg) => {
    foreign += 1;
    progress.end();
    say(`stele: warning: The message on ${JSON.stringify(subject)} is not a member's decision, and was left out.`);
  };
  const onPage = ({ next }: Pulled, states: number) => {
    saved = states;
    progress.show(states, next.commit / lastSequence);
  };
  async function* pages(): AsyncGenerator<Pulled> {
    const known = { lastSequence, gaps: gaps.unexplained, created: before.created };
    yield* streamPages({ ...known, batches, timeMs, subjects, onForeign });
    progress.end();
    raiseDoubts(oversight, await doubtsOnShortfall(context, before, saved + foreign, await look()));
  }
  const { states, sha256 } = await writeBackup(file, pages(), onPage, orNothing, say).finally(() => progress.end());
  return {
    data: { stream, decisions: states, foreign, sha256 },
    lines: [`saved ${states} decisions of the stream ${stream} in ${file}`],
  };
}
