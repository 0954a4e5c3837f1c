import type { StoredMsg } from 'nats';
import { BadInputError, RetiredError } from '../../common/contract/errors.ts';
import { OP_ID_HEADER } from '../../common/contract/headers.ts';
import { requireSupported } from '../admin/cluster/releases.ts';
import { compareJournals, NAMES_SHOWN } from '../admin/stream/compare.ts';
import { EXIT } from '../failure.ts';
import { say } from '../output.ts';
import { type CommandResult, requireStream, type StreamContext } from './context.ts';
import { MessageReader } from './messages.ts';
import { untilAnswered } from './patience.ts';

/** Compares the journals with the stream, and each message of the stream with its register. */
export async function verify(context: StreamContext): Promise<CommandResult> {
  await untilAnswered(() => requireStream(context));
  const { journals, hasRules } = await compareJournals(await supportedMembers(context), { ...context, repairs: false });
  const { state } = await untilAnswered(() => requireStream(context));
  const reader = new MessageReader(context);
  const batches = hasRules ? reader.betweenGaps(state.last_seq) : reader.upTo(state.last_seq);
  const { messages, strangers, retired } = await checkMessages(context, batches);
  const doubles = Math.max(0, messages - (state.num_subjects ?? 0));
  const holes = state.last_seq - messages;
  const isWhole = doubles === 0 && strangers.count === 0 && journals.every(({ lacking }) => lacking === 0);
  const lines = [
    ...journals.map(
      ({ member, lacking, names }) => `decisions of ${member} that are missing: ${lacking}${listed(names)}`,
    ),
    `messages that are not the decision of their register: ${strangers.count}${listed(strangers.names)}`,
    `second messages of a register: ${doubles}`,
    ...(holes === 0
      ? []
      : [`sequences whose message ${hasRules ? 'is erased or lost' : 'JetStream has lost'}: ${holes}`]),
    ...(retired === 0 ? [] : [`messages of retired registers that are not erased yet: ${retired}`]),
    isWhole ? `whole: ${messages} decisions, one message each` : `not whole: ${adviceFor(strangers.count, doubles)}`,
  ];
  const data = { isWhole, messages, doubles, holes, strangers, journals, ...(hasRules && { retired }) };
  return { code: isWhole ? EXIT.ok : EXIT.otherwise, data, lines };
}

/** Makes the members publish the decisions that the stream lacks. */
export async function repair(context: StreamContext): Promise<CommandResult> {
  await untilAnswered(() => requireStream(context));
  const { journals } = await compareJournals(await supportedMembers(context), { ...context, repairs: true, tell: say });
  const published = journals.reduce((sum, { lacking }) => sum + lacking, 0);
  return { data: { published, journals }, lines: [`the stream is complete: ${published} decisions were missing`] };
}

async function supportedMembers({ connection, subjects: { prefix }, inboxPrefix }: StreamContext) {
  const { askCluster } = await import('../admin/cluster/present.ts');
  const answers = await askCluster(connection, { prefix, inboxPrefix });
  requireSupported(answers, 'Nothing was compared.');
  return answers;
}

function adviceFor(strangers: number, doubles: number): string {
  if (strangers > 0)
    return 'keep the stream. It may have the only copy of acknowledged writes, which clients can now win again. See docs/RUNBOOK.md#the-stream-has-decisions-that-the-members-lack';
  if (doubles > 0)
    return 'the members have every decision in the stream, but a second message stays for good. See docs/STREAM.md#create-it-again';
  return 'the members have every decision in the stream, and `stele stream repair` publishes what is missing';
}

function listed(names: readonly string[]): string {
  return names.length === 0 ? '' : ` (${names.join(', ')})`;
}

/**
 * Reads the register of each message. Returns the messages with another value, and the number of all messages: the count
 * in the state of a damaged stream can be too high.
 */
async function checkMessages(context: StreamContext, batches: AsyncIterable<readonly StoredMsg[]>) {
  const counts = { messages: 0, retired: 0, strangers: { count: 0, names: [] as string[] } };
  const { strangers } = counts;
  for await (const messages of batches) {
    counts.messages += messages.length;
    for await (const { name, isRetired } of mismatchesAmong(context, messages)) {
      if (isRetired) counts.retired += 1;
      else strangers.count += 1;
      if (!isRetired && strangers.names.length < NAMES_SHOWN) strangers.names.push(name);
    }
  }
  return counts;
}

/** Reads the register of each message, and yields those that are retired or have another value. */
async function* mismatchesAmong({ registers, subjects }: StreamContext, messages: readonly StoredMsg[]) {
  let index = 0;
  for await (const found of registers.readMany(messages.map(({ subject }) => subjects.nameIn(subject)))) {
    const isRetired = found.outcome === 'failed' && RetiredError.is(found.error);
    if (found.outcome === 'failed' && !isRetired && !BadInputError.is(found.error)) throw found.error;
    const message = messages[index];
    const isSame = found.outcome === 'decided' && message !== undefined && isDecision(message, found);
    if (!isSame) yield { name: found.name, isRetired };
    index += 1;
  }
}

function isDecision({ data, header }: StoredMsg, decided: { readonly bytes: Uint8Array; readonly winner: string }) {
  return Buffer.compare(data, decided.bytes) === 0 && header.get(OP_ID_HEADER) === decided.winner;
}
