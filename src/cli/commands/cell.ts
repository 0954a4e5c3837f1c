import type { Command } from 'commander';
import { problemWithName } from '../../common/contract/names.ts';
import type { Cell, CellState } from '../../recipes/cell/cell.ts';
import { action, EXIT } from '../failure.ts';
import { END_OF_OUTPUT, listenForShutdown } from '../interruption.ts';
import {
  addServiceFlags,
  checkedName,
  OPERATION_TIMEOUT_MS,
  type ServiceFlags,
  timeoutOption,
  wholeNumber,
} from '../options.ts';
import { jsonLine, onReaderGone, printLine, printValue, say, showValue } from '../output.ts';
import { readInput } from './write.ts';

const MORE = `
A cell is a value that changes. Its version n is the register <name>.<n>: see docs/CELLS.md.

Examples:
  stele cell set config.limits '{"rate":100}'
  stele cell get config.limits
  stele cell follow config.limits`;

const MORE_OF_GET = `
The output has exactly the bytes of the value. Only a terminal gets a line break after them. --json
adds the version, also if there is no value.

Examples:
  stele cell get config.limits
  stele cell get config.limits --json

Exit codes:
  0  the cell has a value
  1  it has none: it was never set, or it was deleted
  2  bad usage or input
  3  unavailable: no quorum answered in time, or NATS cannot be reached
  6  the cell, or its latest version, is retired`;

const MORE_OF_SET = `
The value is stored as its bytes, and must not be empty. A service reads JSON as a value, so give a
text its quotes: '"on"'.

Examples:
  stele cell set config.limits '{"rate":100}'
  stele cell set config.limits - < limits.json
  stele cell set config.limits '{"rate":200}' --if-version 1

Exit codes:
  0  the value was set
  1  the latest version is not that of --if-version: nothing was written
  2  bad usage or input: nothing was written
  3  unknown (it may still take effect), or unavailable: NATS or the service cannot be reached, or
     refuses for now
  6  the cell is retired`;

const MORE_OF_FOLLOW = `
Each line has a version and its value, as \`stele watch\` shows values, or only the version if there
is no value. The first line is the latest version. The command waits through outages, and skips the
versions that were replaced meanwhile.

Examples:
  stele cell follow config.limits
  stele cell follow config.limits --json

Exit codes:
  0  it was ended by a signal, or its output was closed
  2  bad usage or input
  3  NATS cannot be reached, rejected this user, or does not permit it to read or watch
  6  the cell, or its latest version, is retired`;

interface CellFlags extends ServiceFlags {
  readonly timeout: number;
  readonly ifVersion?: number;
}

export function addCellCommand(program: Command): void {
  const cell = program
    .command('cell')
    .description('Get, set or follow a value that changes')
    .addHelpText('after', MORE);
  const add = (verb: string, description: string, more: string) =>
    cell
      .command(verb)
      .description(description)
      .argument('<name>', 'the name of the cell, such as config.limits', checkedName(problemWithName))
      .addOption(timeoutOption('each answer', OPERATION_TIMEOUT_MS))
      .option('--json', 'print JSON')
      .addHelpText('after', more);
  add('get', 'Print the value of a cell', MORE_OF_GET).action(action(EXIT.unavailable, get));
  add('set', 'Set the value of a cell', MORE_OF_SET)
    .argument('<value>', 'the value; - reads standard input')
    .option('--if-version <n>', 'set it only if this is the latest version', wholeNumber(0, Number.MAX_SAFE_INTEGER))
    .action(action(EXIT.unavailable, set));
  add('follow', 'Print the value of a cell whenever it changes', MORE_OF_FOLLOW).action(
    action(EXIT.unavailable, follow),
  );
  for (const command of cell.commands) addServiceFlags(command);
}

function get(name: string, flags: CellFlags): Promise<number> {
  return withCell(name, flags, async (cell) => {
    const state = await cell.get();
    if (flags.json) await printLine(jsonOf(name, state));
    else if (state.value === undefined) say(`empty: ${name} has no value at version ${state.version}`);
    else await printValue(state.value);
    return state.value === undefined ? EXIT.otherwise : EXIT.ok;
  });
}

async function set(name: string, text: string, flags: CellFlags): Promise<number> {
  const { ifVersion } = flags;
  const value = text === '-' ? await readInput() : Buffer.from(text);
  return await withCell(name, flags, async (cell) => {
    const isSet = await (ifVersion === undefined
      ? cell.set(value).then(() => true)
      : cell.compareAndSet(ifVersion, value));
    if (flags.json) await printLine(JSON.stringify({ cell: name, outcome: isSet ? 'set' : 'lost' }));
    else say(isSet ? `set: ${name} has this value` : `lost: the latest version of ${name} is not ${ifVersion}`);
    return isSet ? EXIT.ok : EXIT.otherwise;
  });
}

function follow(name: string, flags: CellFlags): Promise<number> {
  const { signal, request } = listenForShutdown();
  onReaderGone(() => request(END_OF_OUTPUT));
  return withCell(name, flags, async (cell) => {
    try {
      for await (const state of cell.follow({ signal }))
        await printLine(flags.json ? jsonOf(name, state) : lineOf(state));
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    return EXIT.ok;
  });
}

function jsonOf(name: string, { version, value }: CellState<Uint8Array>): string {
  return value === undefined ? JSON.stringify({ cell: name, version }) : jsonLine({ cell: name, version }, value);
}

function lineOf({ version, value }: CellState<Uint8Array>): string {
  return value === undefined ? String(version) : `${version}  ${showValue(value)}`;
}

/** Runs a command on a cell whose values stay bytes. */
async function withCell(name: string, flags: CellFlags, command: (cell: Cell<Uint8Array>) => Promise<number>) {
  const { withConnection } = await import('../connect/connection.ts');
  const { createRegisters } = await import('../../client/index.ts');
  const { Cell } = await import('../../recipes/cell/cell.ts');
  const codec = { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes };
  const options = { prefix: flags.prefix, timeoutMs: flags.timeout, codec };
  return await withConnection(flags, (connection) => command(new Cell(createRegisters(connection, options), name)));
}
