import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { parseExactly } from '../../client/exact-json.ts';
import type { Registers } from '../../client/index.ts';
import { eachOf } from '../../client/many.ts';
import { UnavailableError } from '../../contract/errors.ts';
import { action, EXIT, exitCodeOf, sentenceOf } from '../failure.ts';
import { interruptible } from '../interruption.ts';
import type { ExportedRegister } from '../journal/parse-line.ts';
import { addServiceFlags, OPERATION_TIMEOUT_MS, type ServiceFlags, timeoutOption } from '../options.ts';
import { printLine, say } from '../output.ts';
import { Progress } from '../progress.ts';

const MORE = `
The input is the output of \`stele export\`. Each register is written with the operation id of its
line, so it is safe to run an import again, after an interruption or at any time. A file is checked
whole first: if a line is invalid, nothing is written. Standard input is checked line by line.

A line is printed for each register that does not have the value of its line afterwards:
  conflict  it has another value, which stays (the same JSON in other bytes is the same value)
  refused   the value is not allowed, for instance too large; the reason follows
  unknown   it may or may not have been written; run the same import again to settle it

Examples:
  stele import orders.jsonl
  stele export 'orders.>' --nats nats://old | stele import - --nats nats://new
  echo '{"register":"orders.17","value":{"owner":"alice"}}' | stele import -

Exit codes:
  0  every register has the value of its line, written now or before
  1  some have another value
  2  bad usage or input, or some were refused
  3  some are unknown, or NATS cannot be reached or does not permit it: run it again`;

/** The numbers of registers by outcome. */
type Counts = Record<Restored['outcome'], number>;

export function addImportCommand(program: Command): void {
  const command = program
    .command('import')
    .description('Write the registers of an export')
    .argument('<file>', 'the lines of an export; - reads standard input')
    .addOption(timeoutOption('each register', OPERATION_TIMEOUT_MS))
    .option('--json', 'print the outcomes as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, importRegisters));
  addServiceFlags(command);
}

async function importRegisters(file: string, flags: ServiceFlags & { readonly timeout: number }): Promise<number> {
  const { withRegisters } = await import('../connect/connection.ts');
  const { isReadOnce, readLines } = await import('../journal/lines.ts');
  let total = 0;
  if (!(await isReadOnce(file))) for await (const _ of readLines(file, 'Nothing was written.')) total += 1;
  const counts: Counts = { won: 0, there: 0, conflict: 0, refused: 0, unknown: 0 };
  const soFar = () => `${showCounts(counts)} Run it again to continue: written registers stay.`;
  const importAll = async (registers: Registers) => {
    const progress = new Progress();
    let count = 0;
    const lines = readLines(file, 'The lines before it were imported. Fix the line, then run it again.');
    for await (const restored of writeExported(registers, lines)) {
      count += 1;
      counts[restored.outcome] += 1;
      progress.show(count, total === 0 ? 0 : count / total);
      if (restored.outcome === 'won' || restored.outcome === 'there') continue;
      progress.end();
      await printLine(lineOf(restored, flags));
    }
    progress.end();
  };
  return await withRegisters(flags, async (registers) => {
    await interruptible(soFar, () => importAll(registers)).finally(() => say(`stele: ${showCounts(counts)}`));
    if (flags.json) await printLine(JSON.stringify(counts));
    if (counts.unknown > 0) return EXIT.unavailable;
    if (counts.refused > 0) return EXIT.badInput;
    return counts.conflict > 0 ? EXIT.otherwise : EXIT.ok;
  });
}

function showCounts({ won, there, conflict, refused, unknown }: Counts): string {
  const more = refused === 0 ? '' : `, ${refused} refused`;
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
  /** `won`: written now. `there`: it had this value before. `refused`: no register can have this value. */
  readonly outcome: 'won' | 'there' | 'conflict' | 'refused' | 'unknown';
  /** The reason, for `refused` and `unknown`. */
  readonly why?: string;
}

/**
 * Writes registers, many at once, and yields their outcomes in order.
 * @throws UnavailableError if the service no longer answers.
 */
async function* writeExported(
  registers: Registers,
  exported: AsyncIterable<ExportedRegister>,
): AsyncGenerator<Restored> {
  const writing = new Map<string, Promise<Restored>>();
  const restore = (register: ExportedRegister): Promise<Restored> => {
    const { name } = register;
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
    const restored = outcome.outcome === 'failed' ? failureOf(outcome.name, outcome.error) : outcome;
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

function failureOf(name: string, error: unknown): Restored {
  const isRefused = exitCodeOf(error, EXIT.unavailable) === EXIT.badInput;
  return { name, outcome: isRefused ? 'refused' : 'unknown', why: sentenceOf(error) };
}
