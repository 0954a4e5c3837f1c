import type { StoredMsg } from 'nats';
import type { Pulled } from '../../formats/journal.ts';
import { payloadBytesMaxOf } from '../../nats-libraries/sending.ts';
import { orNothing } from '../interruption.ts';
import { say } from '../output.ts';
import { Progress } from '../progress.ts';
import { type CommandResult, requireStream, type StreamContext } from './context.ts';
import { MessageReader } from './messages.ts';
import { untilAnswered } from './patience.ts';

/** The most bytes of values in flight. JetStream sends them as base64, and NATS disconnects a client at 64 MB. */
const IN_FLIGHT_BYTES_MAX = 33_554_432;

/** Saves the decisions of the stream in a file for `stele restore`. */
export async function backup(context: StreamContext, file: string): Promise<CommandResult> {
  const { writeBackup } = await import('../../admin/backup/backup-file.ts');
  const { streamPages } = await import('../../admin/backup/stream-pages.ts');
  const { stream, subjects, connection } = context;
  const { messages, last_seq: lastSequence } = (await untilAnswered(() => requireStream(context))).state;
  const reader = new MessageReader(context, Math.ceil(IN_FLIGHT_BYTES_MAX / payloadBytesMaxOf(connection)));
  const batches = 2 * messages < lastSequence ? reader.betweenGaps(lastSequence) : reader.upTo(lastSequence);
  const progress = new Progress();
  let foreign = 0;
  const onForeign = ({ subject }: StoredMsg) => {
    foreign += 1;
    progress.end();
    say(`stele: warning: The message on ${JSON.stringify(subject)} is not a member's decision, and was left out.`);
  };
  const onPage = ({ next }: Pulled, states: number) => progress.show(states, next.commit / lastSequence);
  const pages = streamPages({ batches, lastSequence, subjects, onForeign });
  const { states, sha256 } = await writeBackup(file, pages, onPage, orNothing, say).finally(() => progress.end());
  if (states + foreign < messages) {
    say(
      `stele: warning: JetStream counted ${messages} messages, but delivered ${states + foreign}. Unless the members were erasing retired decisions meanwhile, the stream is damaged.`,
    );
  }
  return {
    data: { stream, decisions: states, foreign, sha256 },
    lines: [`saved ${states} decisions of the stream ${stream} in ${file}`],
  };
}
