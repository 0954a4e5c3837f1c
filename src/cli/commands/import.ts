import type { Command } from 'commander';
import type { Registers } from '../../client/index.ts';
import { action, EXIT } from '../failure.ts';
import { interruptible } from '../interruption.ts';
import type { Restored } from '../journal/import.ts';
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
interface Counts {
  won: number;
  there: number;
  conflict: number;
  refused: number;
  unknown: number;
}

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
  const { writeExported } = await import('../journal/import.ts');
  const { isReadOnce, readLines } = await import('../journal/lines.ts');
  let total = 0;
  if (!(await isReadOnce(file))) for await (const _ of readLines(file, 'Nothing was written.')) total += 1;
  const counts: Counts = { won: 0, there: 0, conflict: 0, refused: 0, unknown: 0 };
  const soFar = () => `${sentenceOf(counts)} Run it again to continue: written registers stay.`;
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
    await interruptible(soFar, () => importAll(registers)).finally(() => say(`stele: ${sentenceOf(counts)}`));
    return await exitCodeOf(counts, flags);
  });
}

async function exitCodeOf(counts: Counts, flags: ServiceFlags): Promise<number> {
  if (flags.json) await printLine(JSON.stringify(counts));
  if (counts.unknown > 0) return EXIT.unavailable;
  if (counts.refused > 0) return EXIT.badInput;
  return counts.conflict > 0 ? EXIT.otherwise : EXIT.ok;
}

function sentenceOf({ won, there, conflict, refused, unknown }: Counts): string {
  const more = refused === 0 ? '' : `, ${refused} refused`;
  return `${won} written, ${there} already there, ${conflict} with another value${more}, ${unknown} unknown.`;
}

function lineOf({ name, outcome, why }: Restored, { json }: ServiceFlags): string {
  return json
    ? JSON.stringify({ register: name, outcome, error: why })
    : [outcome, name, ...(outcome === 'refused' ? [why] : [])].join('  ');
}
