import type { Command } from 'commander';
import type { FailedOutcome, RegisterClient } from '../../client/index.ts';
import { BadInputError } from '../../common/contract/errors.ts';
import { problemWithName } from '../../common/contract/names.ts';
import { problemWithPattern } from '../../common/contract/patterns.ts';
import { action, EXIT, sentenceOf } from '../failure.ts';
import {
  addServiceFlags,
  checked,
  checkedName,
  OPERATION_TIMEOUT_MS,
  type ServiceFlags,
  timeoutOption,
  wholeNumber,
} from '../options.ts';
import { jsonLine, onReaderGone, printLine, say, showValue } from '../output.ts';

const MORE = `
The output has one line for each register, in the byte order of the names: its name and, with
--values, its value and its ballot, as in \`stele watch\`. No register that was decided before the
start is missing.

This user needs permission to read the registers in a batch.

Examples:
  stele list 'orders.>'              # orders.17, orders.eu.18, …
  stele list 'orders.*' --values
  stele list 'orders.>' --json       # one JSON object a line
  stele list | wc -l                 # how many there are
  stele list 'orders.>' --limit 100 --after orders.17

Exit codes:
  0  every register that matches was printed, or the output was closed
  2  bad usage or input; or a name without a wildcard has registers only below it
  3  some may be missing: no quorum answered in time, NATS cannot be reached or does not permit it,
     or a value is larger than NATS carries`;

type Item = ReturnType<RegisterClient['list']> extends AsyncIterable<infer One> ? One : never;

interface ListFlags extends ServiceFlags {
  readonly timeout: number;
  readonly values?: true;
  readonly limit?: number;
  readonly after?: string;
}

export function addListCommand(program: Command): void {
  const command = program
    .command('list')
    .description('List decided registers')
    .argument(
      '[pattern]',
      'a name, with * for one token and > for all that follow',
      checkedName(problemWithPattern),
      '>',
    )
    .option('--values', 'print their values too')
    .option('--limit <n>', 'print at most this many', wholeNumber(1, 1e12))
    .option('--after <name>', 'begin after this name', checked(problemWithName))
    .addOption(timeoutOption('each part of the list', OPERATION_TIMEOUT_MS))
    .option('--json', 'print each register as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, list));
  addServiceFlags(command);
}

async function list(pattern: string, { values, limit, after, ...flags }: ListFlags): Promise<number> {
  const { withRegisters } = await import('../connect/connection.ts');
  onReaderGone(() => process.exit(EXIT.ok));
  return await withRegisters(flags, async (registers) => {
    let code: number = EXIT.ok;
    let isEmpty = true;
    for await (const item of registers.list(pattern, { values, limit, after })) {
      isEmpty = false;
      if (item.outcome !== 'failed') await printLine(lineOf(item, flags));
      else {
        say(`stele: ${sentenceOf(item.error)}`);
        code = EXIT.unavailable;
      }
    }
    if (isEmpty && after === undefined) await requireNoneBelow(registers, pattern);
    return code;
  });
}

/** @throws BadInputError if the pattern is a name with registers below it, which an empty list would seem to deny. */
async function requireNoneBelow(registers: RegisterClient, pattern: string): Promise<void> {
  const below = `${pattern}.>`;
  if (problemWithName(pattern) !== undefined || problemWithPattern(below) !== undefined) return;
  for await (const { name } of registers.list(below, { limit: 1 })) {
    throw new BadInputError(
      `No register is called ${pattern}, but some are below it, such as ${name}. To list those, use '${below}'.`,
    );
  }
}

function lineOf(item: Exclude<Item, FailedOutcome>, { json }: ServiceFlags): string {
  const { name } = item;
  if (item.outcome !== 'decided') return json ? JSON.stringify({ register: name }) : name;
  const { ballot, winner, bytes } = item;
  return json ? jsonLine({ register: name, ballot, winner }, bytes) : `${name}  ${showValue(bytes)}  ${ballot}`;
}
