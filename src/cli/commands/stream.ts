import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import type { JetStreamManager, NatsConnection, NatsError, StoredMsg, StreamConfig, StreamInfo } from 'nats';
import type { Registers } from '../../client/index.ts';
import { decisionsStreamOf, decisionsStreamSettings } from '../../contract/decisions-stream.ts';
import { BadInputError, NatsUnfitError, RefusedError, UnavailableError } from '../../contract/errors.ts';
import { OP_ID_HEADER } from '../../contract/headers.ts';
import { natsFaultOf } from '../../contract/nats-errors.ts';
import { type Subjects, subjectsOf } from '../../contract/subjects.ts';
import { action, EXIT } from '../failure.ts';
import { compareJournals, NAMES_SHOWN } from '../journal/compare.ts';
import { addServiceFlags, type ServiceFlags, wholeNumber } from '../options.ts';
import { printLine } from '../output.ts';

/** The most replicas of JetStream. */
const REPLICAS_MAX = 5;

const ABOUT = `
The stream of decisions is a JetStream stream with one message for each decided register. Any
JetStream consumer can read it, from the start or from where it stopped. The members fill it and
keep it complete, including decisions that are older than the stream. See docs/DECISIONS.md.

Examples:
  stele stream create               # safe to repeat
  stele stream verify               # does it have every decision, once, with its value?
  stele stream repair               # after JetStream has lost messages`;

const CREATE = `
The stream gets three replicas on a cluster of NATS servers, and one on a single server. An existing
stream with other settings is left unchanged, and the difference is printed.

Examples:
  stele stream create
  stele stream create --replicas 5

Exit codes:
  0  the stream exists
  2  bad usage or input; or the stream exists with other settings
  3  NATS, JetStream or the members cannot be reached, or refused the request`;

const INFO = `
Examples:
  stele stream info
  stele stream info --json | jq .messages

Exit codes:
  0  the stream exists
  2  bad usage or input
  3  there is no stream; or NATS, JetStream or the members cannot be reached, or refused the request`;

const VERIFY = `
Each running member compares its journal with the stream, and each message of the stream is compared
with its register. If JetStream is slow, decisions made during the check may count as missing.

Examples:
  stele stream verify
  stele stream verify --json | jq .isWhole

Exit codes:
  0  every decision is in the stream, once, with the register's value
  1  decisions are missing, or messages differ from their registers; they are printed
  2  bad usage or input
  3  there is no stream; or a majority of the members did not answer; or NATS, JetStream or the
     members cannot be reached, or refused the request`;

const REPAIR = `
Each running member compares its whole journal with the stream and publishes the missing decisions.
Their sequences are later than before the loss, so consumers that had them get them again. Members
also do this on their own, behind the writes, and from the start if the stream has fewer messages
than before.

Examples:
  stele stream repair

Exit codes:
  0  every decision is in the stream
  2  bad usage or input
  3  there is no stream; or a majority of the members did not answer; or NATS, JetStream or the
     members cannot be reached, or refused the request`;

export function addStreamCommand(program: Command): void {
  const stream = program
    .command('stream')
    .description('Keep every decision in a JetStream stream')
    .addHelpText('after', ABOUT);
  const add = (name: string, run: StreamAction, description: string, more: string) => {
    const command = stream
      .command(name)
      .description(description)
      .option('--json', 'print the result as JSON')
      .addHelpText('after', more)
      .action(action(EXIT.unavailable, (flags: StreamFlags) => runStreamAction(run, flags)));
    addServiceFlags(command);
    return command;
  };
  add('create', create, 'Create the stream, if there is none', CREATE).option(
    '--replicas <n>',
    'the number of NATS servers that keep it',
    wholeNumber(1, REPLICAS_MAX),
  );
  add('info', info, 'Show the size of the stream', INFO);
  add('verify', verify, 'Compare the stream with the registers', VERIFY);
  add('repair', repair, 'Publish the decisions that the stream lacks', REPAIR);
}

interface StreamFlags extends ServiceFlags {
  readonly replicas?: number;
}

interface StreamContext extends StreamFlags {
  readonly stream: string;
  readonly registers: Registers;
  readonly connection: NatsConnection;
  readonly manager: JetStreamManager;
  readonly subjects: Subjects;
}

/** The result of a command: its exit code, the object that `--json` prints, and the lines for people. */
interface CommandResult {
  readonly code?: number;
  readonly data: object;
  readonly lines: readonly string[];
}

type StreamAction = (context: StreamContext) => Promise<CommandResult>;

async function runStreamAction(run: StreamAction, flags: StreamFlags): Promise<number> {
  const { withRegisters } = await import('../connect/connection.ts');
  return await withRegisters(flags, async (registers, connection) => {
    const manager = await manageStreams(connection);
    const subjects = subjectsOf(flags.prefix);
    const context = { ...flags, registers, connection, manager, subjects, stream: decisionsStreamOf(subjects) };
    const { code = EXIT.ok, data, lines } = await run(context);
    await printLine(flags.json ? JSON.stringify(data) : lines.join('\n'));
    return code;
  });
}

/**
 * Creates the stream of decisions, unless it exists with the right settings.
 * The number of replicas is by default the present one, or 3 in a cluster of NATS servers, or 1 on a single one.
 * @throws BadInputError if it exists with other settings.
 * @throws RefusedError if JetStream refused it.
 */
async function create({ connection, manager, subjects, stream, replicas }: StreamContext): Promise<CommandResult> {
  const isCluster = connection.info?.cluster !== undefined;
  const wanted = decisionsStreamSettings(subjects, replicas ?? (isCluster ? REPLICAS_IN_A_CLUSTER : 1));
  const existing = await findStream(manager, stream);
  if (existing === undefined) {
    const info = await manager.streams.add(wanted as unknown as StreamConfig).catch(refuse);
    return {
      data: { isNew: true, ...summaryOf(info) },
      lines: [`created the stream ${stream}; the members fill it with all decisions`],
    };
  }
  const config = existing.config as unknown as Readonly<Record<string, unknown>>;
  const differences = Object.entries(wanted)
    .filter(([key, value]) => !isDeepStrictEqual(config[key] ?? emptyLike(value), value))
    .filter(([key]) => key !== 'num_replicas' || replicas !== undefined)
    .map(([key, value]) => `${key} is ${JSON.stringify(config[key])}, not ${JSON.stringify(value)}`);
  if (differences.length === 0) {
    return { data: { isNew: false, ...summaryOf(existing) }, lines: [`the stream ${stream} already exists`] };
  }
  throw new BadInputError(
    `The stream ${stream} exists with other settings: ${differences.join('; ')}. Nothing was changed. Change them with the NATS tools, or delete the stream and create it again: the members fill it from the registers.`,
  );
}

/** Returns the value that stands for a setting that JetStream leaves out. */
function emptyLike(value: unknown): unknown {
  return typeof value === 'boolean' ? false : typeof value === 'number' ? 0 : undefined;
}

function refuse(error: unknown): never {
  const reason = apiErrorOf(error)?.description;
  if (reason === undefined) throw error;
  throw new RefusedError(
    503,
    `JetStream did not create the stream: ${reason}. Nothing was changed. If there are too few servers for the replicas, use fewer with --replicas; if another stream has these subjects, remove that one first.`,
    error,
  );
}

async function info(context: StreamContext): Promise<CommandResult> {
  const data = summaryOf(await requireStream(context));
  const { stream, messages, bytes, replicas, subject, lastAt } = data;
  const lines = [
    `stream ${stream}, subjects ${subject}, replicas: ${replicas}`,
    `${messages} decisions, ${bytes} bytes${messages === 0 ? '' : `; the last one was stored at ${lastAt}`}`,
  ];
  return { data, lines };
}

async function verify(context: StreamContext): Promise<CommandResult> {
  await requireStream(context);
  const journals = await compareJournals({ ...context, repairs: false });
  const { state } = await requireStream(context);
  const strangers = { count: 0, names: [] as string[] };
  for await (const name of strangersIn(context, state.last_seq)) {
    strangers.count += 1;
    if (strangers.names.length < NAMES_SHOWN) strangers.names.push(name);
  }
  const { messages, num_subjects: names = 0 } = state;
  const doubles = messages - names;
  const isWhole = doubles === 0 && strangers.count === 0 && journals.every(({ lacking }) => lacking === 0);
  const lines = [
    ...journals.map(
      ({ member, lacking, names }) => `decisions of ${member} that are missing: ${lacking}${listed(names)}`,
    ),
    `messages that are not the decision of their register: ${strangers.count}${listed(strangers.names)}`,
    `second messages of a register: ${doubles}`,
    isWhole ? `whole: ${messages} decisions, one message each` : `not whole: ${adviceFor(strangers.count + doubles)}`,
  ];
  return { code: isWhole ? EXIT.ok : EXIT.otherwise, data: { isWhole, messages, doubles, strangers, journals }, lines };
}

async function repair(context: StreamContext): Promise<CommandResult> {
  await requireStream(context);
  const journals = await compareJournals({ ...context, repairs: true });
  const published = journals.reduce((sum, { lacking }) => sum + lacking, 0);
  return { data: { published, journals }, lines: [`the stream is complete: ${published} decisions were missing`] };
}

function adviceFor(wrongMessages: number): string {
  if (wrongMessages === 0) return '`stele stream repair` publishes what is missing';
  return 'a message stays for good. Permit only the members to publish decisions, delete the stream with the tools of NATS, and create it again: the members fill it';
}

function listed(names: readonly string[]): string {
  return names.length === 0 ? '' : ` (${names.join(', ')})`;
}

function summaryOf({ config, state }: StreamInfo) {
  const { name: stream, subjects, num_replicas: replicas } = config;
  const { messages, bytes, last_ts: lastAt } = state;
  return { stream, subject: subjects.join(), replicas, messages, bytes, lastAt };
}

const STREAM_NOT_FOUND = 10_059;
/** The number of replicas that survives the loss of any one NATS server. */
const REPLICAS_IN_A_CLUSTER = 3;

/**
 * Returns the manager of streams.
 * @throws NatsUnfitError if JetStream is off.
 */
async function manageStreams(connection: NatsConnection): Promise<JetStreamManager> {
  try {
    return await connection.jetstreamManager();
  } catch (error) {
    if (['permissions', 'closed'].includes(natsFaultOf(error))) throw error;
    throw new NatsUnfitError(
      'JetStream does not answer, and the stream of decisions needs it. Nothing was changed. Enable it in the configuration of the NATS servers (`jetstream { store_dir: … }`), and for this account.',
      error,
    );
  }
}

/** Returns the stream of decisions. Undefined if there is none. */
async function findStream(manager: JetStreamManager, name: string): Promise<StreamInfo | undefined> {
  try {
    return await manager.streams.info(name);
  } catch (error) {
    if (apiErrorOf(error)?.err_code === STREAM_NOT_FOUND) return undefined;
    throw error;
  }
}

/**
 * Returns the stream of decisions.
 * @throws UnavailableError if there is none.
 */
async function requireStream({ manager, stream }: StreamContext): Promise<StreamInfo> {
  const found = await findStream(manager, stream);
  if (found !== undefined) return found;
  throw new UnavailableError(
    `There is no stream ${stream}. The registers have all decisions. Run \`stele stream create\`, and the members fill the stream.`,
  );
}

function apiErrorOf(error: unknown): NatsError['api_error'] {
  return error instanceof Error ? (error as NatsError).api_error : undefined;
}

const AT_ONCE = 500;

/**
 * Reads the register of every message in the stream, and yields the names of those with another value.
 * @param last the sequence of the last message.
 */
async function* strangersIn(
  { manager, registers, stream, subjects }: StreamContext,
  last: number,
): AsyncGenerator<string> {
  for (let from = 1; from <= last; from += AT_ONCE) {
    const sequences = Array.from({ length: Math.min(AT_ONCE, last + 1 - from) }, (_, index) => from + index);
    const messages = await Promise.all(sequences.map((seq) => manager.streams.getMessage(stream, { seq })));
    const names = messages.map(({ subject }) => subjects.nameIn(subject));
    let index = 0;
    for await (const found of registers.readMany(names)) {
      if (found.outcome === 'failed' && !BadInputError.is(found.error)) throw found.error;
      const message = messages[index];
      const isSame = found.outcome === 'decided' && message !== undefined && isDecision(message, found);
      if (!isSame) yield found.name;
      index += 1;
    }
  }
}

function isDecision({ data, header }: StoredMsg, decided: { readonly bytes: Uint8Array; readonly winner: string }) {
  return Buffer.compare(data, decided.bytes) === 0 && header.get(OP_ID_HEADER) === decided.winner;
}
