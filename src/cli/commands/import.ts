import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { parseExactly } from '../../client/exact-json.ts';
import type { Registers } from '../../client/index.ts';
import { eachOf } from '../../client/many/each.ts';
import { BadInputError, RetiredError, UnavailableError } from '../../common/contract/errors.ts';
import type { Retirement } from '../../common/contract/retirement.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { payloadBytesMaxOf } from '../../common/nats-libraries/sending.ts';
import type { ImportedRules } from '../admin/export/imported-rules.ts';
import type { ExportedRegister, Line, LongLine } from '../admin/export/parse-line.ts';
import { action, EXIT, exitCodeOf, sentenceOf } from '../failure.ts';
import { interruptible } from '../interruption.ts';
import { addServiceFlags, OPERATION_TIMEOUT_MS, type ServiceFlags, timeoutOption } from '../options.ts';
import { printLine, say } from '../output.ts';
import { Progress } from '../progress.ts';
import { localSender } from '../retirement/sender.ts';

const MORE = `
The input is the output of \`stele export\`. Each register is written with the operation id of its
line, so it is safe to run an import again, after an interruption or at any time. A file is checked
whole first: if a line is invalid, nothing is written. Standard input is checked line by line.
Empty input is refused. docs/GUIDE.md shows how to convert the keys of Consul and etcd.

A line has the fields of a write in a batch (docs/SERVICE.md): "register", "value" or "base64", and
optionally "opId". The value is stored exactly as it is written: 1.10 stays 1.10. A line is
refused unread if it is longer than both 4 MiB and twice the max_payload of NATS, or has more
arrays and objects than a value of that max_payload could have.

A line such as {"retire":"ledger","before":"5000"} is a rule of \`stele retire\`. The import first
retires those names in this cluster, for ever, and skips the registers that they cover. If that
would erase registers of this cluster, it changes nothing unless you give --yes. This user then
needs permission to publish on $RETIRE.register.@.<name>, and to list the registers. Rules that were
added during the export come last, so an import from a pipe may write registers before it stops.

A line is printed for each register that does not have the value of its line afterwards:
  conflict  it has another value, which stays (the same JSON in other bytes is the same value)
  refused   the value is too large, say, or this cluster has retired the name; the reason follows
  unknown   it may or may not have been written; run the same import again to settle it

Examples:
  stele import orders.jsonl
  stele export 'orders.>' --nats nats://old | stele import - --nats nats://new
  echo '{"register":"orders.17","value":{"owner":"alice"}}' | stele import -

Exit codes:
  0  every register has the value of its line, written now or before
  1  some have another value
  2  bad usage or input, or some were refused, or the rules would erase registers, or a time mark
     is strict in this cluster but not in the input
  3  some are unknown, or NATS cannot be reached or does not permit it: run it again`;

/** The numbers of registers by outcome. */
type Counts = Record<Exclude<Restored['outcome'], 'retired'>, number> & { retired?: number };

export function addImportCommand(program: Command): void {
  const command = program
    .command('import')
    .description('Write the registers of an export')
    .argument('<file>', 'the lines of an export; - reads standard input')
    .option('--yes', 'apply the rules of retirement even if they erase registers of this cluster')
    .option('--no-retire', 'ignore the rules of retirement, and leave those names open')
    .addOption(timeoutOption('each register', OPERATION_TIMEOUT_MS))
    .option('--json', 'print the outcomes as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, importRegisters));
  addServiceFlags(command);
}

interface ImportFlags extends ServiceFlags {
  readonly timeout: number;
  readonly retire: boolean;
  readonly yes?: true;
}

const NOTHING = 'Nothing was written.';
const EMPTY = `The input is empty, as after an export that has failed. ${NOTHING} Check the command that made it.`;
const THE_FIRST = 'The lines before it were imported.';

async function importRegisters(file: string, flags: ImportFlags): Promise<number> {
  const { withRegisters } = await import('../connect/connection.ts');
  const { isReadOnce, readImport, USUAL_PAYLOAD_BYTES } = await import('../admin/export/lines.ts');
  const { isRule } = await import('../admin/export/parse-line.ts');
  const { ImportedRules } = await import('../admin/export/imported-rules.ts');
  const isPipe = await isReadOnce(file);
  let payloadBytes = USUAL_PAYLOAD_BYTES;
  const linesOfFile = () => (isPipe ? [] : readImport(file, NOTHING, payloadBytes));
  let checked = await check(linesOfFile());
  /** The rules that are read, but not applied yet. */
  const waiting: Retirement[] = [];
  const counts: Counts = { won: 0, there: 0, conflict: 0, refused: 0, unknown: 0 };
  const soFar = () => `${showCounts(counts)} Run it again to continue: written registers stay.`;
  let isEmpty = true;
  async function* registersOf(rules: ImportedRules): AsyncGenerator<ExportedRegister | LongLine> {
    let meaning = NOTHING;
    for await (const line of readImport(file, `${THE_FIRST} Fix the line, then run it again.`, payloadBytes)) {
      isEmpty = false;
      if (!isRule(line)) {
        if (waiting.length > 0) await rules.apply(waiting.splice(0), meaning);
        meaning = THE_FIRST;
        yield line;
      } else if (isPipe && flags.retire) waiting.push(line);
    }
  }
  const importAll = async (registers: Registers, rules: ImportedRules) => {
    const progress = new Progress();
    let count = 0;
    for await (const restored of writeExported(registers, rules, registersOf(rules))) {
      count += 1;
      counts[restored.outcome] = (counts[restored.outcome] ?? 0) + 1;
      progress.show(count, checked.registers === 0 ? 0 : count / checked.registers);
      if (['won', 'there', 'retired'].includes(restored.outcome)) continue;
      progress.end();
      await printLine(lineOf(restored, flags));
    }
    progress.end();
    if (isEmpty) throw new BadInputError(EMPTY);
    await rules.apply(waiting, count === 0 ? NOTHING : 'Its registers were imported, but not its last rules.');
  };
  return await withRegisters(flags, async (registers, connection) => {
    payloadBytes = payloadBytesMaxOf(connection);
    if (checked.hasLongLines && payloadBytes > USUAL_PAYLOAD_BYTES) checked = await check(linesOfFile());
    for (const rule of flags.retire ? checked.rules : []) waiting.push(rule);
    const target = { registers, connection, subjects: subjectsOf(flags.prefix), timeoutMs: flags.timeout };
    const rules = new ImportedRules({
      ...target,
      linesOfFile: isPipe ? undefined : linesOfFile,
      mayErase: flags.yes === true,
      sender: localSender(),
      tell: say,
    });
    await interruptible(soFar, () => importAll(registers, rules)).finally(() => say(`stele: ${showCounts(counts)}`));
    if (flags.json) await printLine(JSON.stringify(counts));
    return exitCodeFor(counts);
  });
}

/** Reads a file to its end, so that an invalid line is found before anything is written. */
async function check(lines: AsyncIterable<Line | LongLine> | readonly Line[]) {
  const { isRule } = await import('../admin/export/parse-line.ts');
  const found = { registers: 0, rules: [] as Retirement[], hasLongLines: false };
  for await (const line of lines) {
    if (isRule(line)) found.rules.push(line);
    else found.registers += 1;
    found.hasLongLines ||= 'tooLong' in line;
  }
  return found;
}

function exitCodeFor(counts: Counts): number {
  if (counts.unknown > 0) return EXIT.unavailable;
  if (counts.refused > 0) return EXIT.badInput;
  return counts.conflict > 0 ? EXIT.otherwise : EXIT.ok;
}

function showCounts({ won, there, conflict, refused, retired, unknown }: Counts): string {
  const skipped = retired === undefined ? '' : `, ${retired} retired by the rules in the input`;
  const more = `${refused === 0 ? '' : `, ${refused} refused`}${skipped}`;
  return `${won} written, ${there} already there, ${conflict} with another value${more}, ${unknown} unknown.`;
}

function lineOf({ name, outcome, why }: Restored, { json }: ServiceFlags): string {
  return json
    ? JSON.stringify({ register: name, outcome, error: why })
    : [outcome, name, ...(outcome === 'refused' ? [why] : [])].join('  ');
}

/** The number of successive failures after which the service counts as gone. */
const FAILURES_MAX = 2_000;

/** The outcome for one register. */
export interface Restored {
  readonly name: string;
  /**
   * `won`: written now. `there`: it had this value before. `refused`: the register cannot have this value. `retired`: a
   * rule of the import covers it.
   */
  readonly outcome: 'won' | 'there' | 'conflict' | 'refused' | 'retired' | 'unknown';
  /** The reason, for `refused` and `unknown`. */
  readonly why?: string;
}

/**
 * Writes registers, many at once, and yields their outcomes in order.
 * @throws UnavailableError if the service no longer answers.
 */
async function* writeExported(
  registers: Registers,
  rules: ImportedRules,
  exported: AsyncIterable<ExportedRegister | LongLine>,
): AsyncGenerator<Restored> {
  const writing = new Map<string, Promise<Restored>>();
  const restore = (register: ExportedRegister | LongLine): Promise<Restored> => {
    const { name } = register;
    if (rules.covers(name)) return Promise.resolve({ name, outcome: 'retired' });
    if ('tooLong' in register) return Promise.resolve({ name, outcome: 'refused', why: register.tooLong });
    // If there are several lines for one register, the first one counts.
    const before = writing.get(name)?.catch(() => undefined);
    const restored = Promise.resolve(before).then(() => restoreOne(registers, register));
    writing.set(name, restored);
    return restored.finally(() => {
      if (writing.get(name) === restored) writing.delete(name);
    });
  };
  let failures = 0;
  for await (const outcome of eachOf(exported, ({ name }) => name, restore)) {
    const restored = outcome.outcome === 'failed' ? failureOf(outcome.name, outcome.error, rules) : outcome;
    yield restored;
    failures = restored.outcome === 'unknown' ? failures + 1 : 0;
    if (failures < FAILURES_MAX) continue;
    const what = `The last ${FAILURES_MAX} registers got no answer, so the import stopped. Run it again once the service answers. ${restored.why}`;
    throw new UnavailableError(what);
  }
}

async function restoreOne(registers: Registers, { name, bytes, opId }: ExportedRegister): Promise<Restored> {
  // An operation that won before would win again, so only a read shows the earlier value.
  const held = (await registers.find(name)) ?? (await registers.write(name, bytes, { opId }));
  if ('outcome' in held && held.outcome === 'won') return { name, outcome: 'won' };
  return { name, outcome: isSameValue(held.bytes, bytes) ? 'there' : 'conflict' };
}

/** Returns whether two values are the same bytes, or the same JSON: an export writes JSON in its own form. */
function isSameValue(held: Uint8Array, bytes: Uint8Array): boolean {
  if (Buffer.compare(held, bytes) === 0) return true;
  const [one, other] = [parseExactly(held), parseExactly(bytes)];
  if (one === undefined || other === undefined) return false;
  // A single number may be a version: 1.10 is not 1.1.
  if (typeof one.value === 'number')
    return Buffer.from(held).toString().trim() === Buffer.from(bytes).toString().trim();
  try {
    return isDeepStrictEqual(one.value, other.value);
  } catch {
    return false; // They are nested too deeply for that.
  }
}

function failureOf(name: string, error: unknown, rules: ImportedRules): Restored {
  const isRetired = RetiredError.is(error);
  if (isRetired && (rules.covers(name) || rules.hasExpired(name))) return { name, outcome: 'retired' };
  const isRefused = isRetired || exitCodeOf(error, EXIT.unavailable) === EXIT.badInput;
  return { name, outcome: isRefused ? 'refused' : 'unknown', why: sentenceOf(error) };
}
