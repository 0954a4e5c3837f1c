import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { arch, availableParallelism, freemem, release, totalmem, type } from 'node:os';
import type { Command } from 'commander';
import type { NatsConnection } from 'nats';
import { answersOf } from '../../admin/cluster/answers.ts';
import { byteLines } from '../../admin/files/byte-lines.ts';
import { BadInputError } from '../../contract/errors.ts';
import { VERSION } from '../../version.ts';
import { action, EXIT, sentenceOf } from '../failure.ts';
import { orNothing } from '../interruption.ts';
import { addServiceFlags, outputFile, type ServiceFlags } from '../options.ts';
import { say } from '../output.ts';
import { reportOf } from '../status/report.ts';

const MORE = `
The file has the versions of stele, Node, NATS and the system, the output of stele status, and the
settings that members were given. --data adds the size and identity of a store; its member can keep
running. --log adds the last 1,000 lines of a member's log in JSON. If a part is not available, the
file says why.

Values, names of registers and credentials are left out. The ids of members and clusters stay. Check
the file before you send it.

Examples:
  stele report report.json
  stele report report.json --data /var/lib/stele --log /var/log/stele.log
  journalctl -u stele -o cat | stele report report.json --log -

Exit codes:
  0  the file was written, with all parts that were available
  2  bad usage or input, or the file already exists and was left unchanged`;

export function addReportCommand(program: Command): void {
  const command = program
    .command('report')
    .description('Collect diagnostics for a bug report, without values')
    .argument('<file>', 'the file to create', outputFile)
    .option('--data <directory>', "the directory of a member's store")
    .option('--log <file>', "a member's log in JSON; - for standard input")
    .addHelpText('after', MORE)
    .action(action(EXIT.badInput, report));
  addServiceFlags(command);
}

async function report(file: string, flags: ReportFlags): Promise<number> {
  const { writeWhole } = await import('../../admin/files/whole-file.ts');
  const text = `${JSON.stringify(await collect(flags), undefined, 2)}\n`;
  await writeWhole(file, (handle) => handle.writeFile(text), orNothing, say);
  say(`Wrote ${file}. It has no values and no names of registers. Check it before you send it.`);
  return EXIT.ok;
}

const LINES_MAX = 1_000;
/** The part at the end of a long log that is read for these lines. */
const BYTES_MAX = 4_194_304;
/** The fields of a line without values or names of registers. */
const FIELDS = ['time', 'level', 'member', 'state', 'peer', 'incarnation', 'silentMs', 'refusal', 'code', 'times'];

type LogRecord = Readonly<Record<string, unknown>>;

/**
 * Reads the last lines of a member's log, without the names of registers. Lines that are not JSON are left out.
 * @param path a file; `-` for standard input.
 * @throws BadInputError if no line is JSON.
 */
export async function lastLines(path: string): Promise<readonly LogRecord[]> {
  const input =
    path === '-' ? process.stdin : createReadStream(path, { start: Math.max(0, (await stat(path)).size - BYTES_MAX) });
  const lines: LogRecord[] = [];
  for await (const bytes of byteLines(input, BYTES_MAX)) {
    const line = lineOf(bytes.toString());
    if (line === undefined) continue;
    lines.push(line);
    if (lines.length > LINES_MAX) lines.shift();
  }
  if (lines.length > 0) return lines;
  throw new BadInputError('The log has no lines in JSON. Members log in JSON unless they run in a terminal.');
}

function lineOf(text: string): LogRecord | undefined {
  try {
    const { msg, ...fields } = JSON.parse(text) as Record<string, unknown>;
    if (typeof msg !== 'string') return undefined;
    const kept = FIELDS.flatMap((name) => (fields[name] === undefined ? [] : [[name, fields[name]]]));
    return { ...Object.fromEntries(kept), msg: withoutNames(msg) };
  } catch {
    return undefined;
  }
}

/** The words before the name of a register in messages of a member. "The register keeps it" has no name. */
const NAMED = /\b(register|about|counted for) (?!keeps\b)[\w=/.-]+/gi;

/**
 * Replaces the names of registers in a sentence, and other parts that may reveal too much: subjects, paths and
 * addresses.
 */
export function withoutNames(sentence: string): string {
  return sentence.replace(NAMED, '$1 …').replace(/\S+/g, (word) => (isForeign(word) ? '…' : word));
}

function isForeign(word: string): boolean {
  const core = word.replace(/^\W+|\W+$/g, '');
  return /[@/=.]/.test(core) && !/^[\d.]+$/.test(core);
}

interface ReportFlags extends ServiceFlags {
  readonly data?: string;
  readonly log?: string;
}

/**
 * Collects diagnostics: no values, names of registers or secrets. If a part is not available, the result has the
 * reason.
 */
async function collect(flags: ReportFlags): Promise<object> {
  const { factsOf } = await import('../../store/verify.ts');
  const { connectClient } = await import('../connect/connection.ts');
  const { askForStatus } = await import('../../admin/cluster/gather.ts');
  const { data, log, prefix } = flags;
  const ofMembers = async (connection: NatsConnection) => {
    const members = await askForStatus(connection, flags);
    return { ...(await found('status', async () => ({ status: reportOf(answersOf(members, prefix)) }))), members };
  };
  const ofCluster = async () => {
    const connection = await connectClient(flags, 'stele report');
    const { version, max_payload: maxPayload, jetstream = false } = connection.info ?? {};
    const members = await found('members', () => ofMembers(connection)).finally(() => connection.close());
    return { nats: { version, maxPayload, jetstream }, ...members };
  };
  return {
    made: new Date().toISOString(),
    stele: VERSION,
    node: process.version,
    system: `${type()} ${release()} ${arch()}`,
    processors: availableParallelism(),
    memory: { bytes: totalmem(), freeBytes: freemem() },
    ...(await found('nats', ofCluster)),
    ...(data === undefined ? {} : await found('store', async () => ({ store: await factsOf(data) }))),
    ...(log === undefined ? {} : await found('log', async () => ({ log: await lastLines(log) }))),
  };
}

/** Returns the parts that were found, or the reason why there are none. */
async function found(part: string, look: () => Promise<object>): Promise<object> {
  try {
    return await look();
  } catch (error) {
    return { [part]: { problem: withoutNames(sentenceOf(error)) } };
  }
}
