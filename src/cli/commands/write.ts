import type { Command } from 'commander';
import { BadInputError } from '../../common/contract/errors.ts';
import { problemWithName, problemWithOpId } from '../../common/contract/names.ts';
import { action, EXIT } from '../failure.ts';
import {
  addServiceFlags,
  checked,
  checkedName,
  OPERATION_TIMEOUT_MS,
  type ServiceFlags,
  timeoutOption,
} from '../options.ts';
import { jsonLine, printLine, printValue, say } from '../output.ts';

/** The largest `max_payload` that a NATS server can have. */
const INPUT_BYTES_MAX = 67_108_864;

const MORE = `
The first write of a register wins, and its value stays. If this write loses, the existing value is
printed. If the outcome is unknown, the message has the operation id: run the same command with
--op-id to settle it. With --json, opId is the id of this write, and winner that of the write that
won.

Bytes that are not UTF-8 must come from standard input. A line break at its end is part of the
value; a note on standard error says so. Empty input is refused: for a value without bytes, pass ''.

Examples:
  stele write orders.17 alice                     # the bytes of "alice"
  stele write orders.17 '{"owner":"alice"}'       # any JSON, or any bytes
  stele write backups.2026-01-31 - < manifest     # the bytes of standard input
  stele write orders.17 alice --op-id order-17-a  # safe to repeat: if it won once, it wins each time
  stele write orders.18 -- -5                     # a value that starts with a dash

Exit codes:
  0  won: this value is the register's value
  1  lost: the register already had the value of another operation, which is printed
  2  bad usage or input: nothing was written
  3  unknown (it may still take effect), or unavailable: NATS or the service cannot be reached, or
     refuses for now
  6  the name is retired: it can never be written again, and an earlier write may have won`;

export function addWriteCommand(program: Command): void {
  const command = program
    .command('write')
    .description('Write a register, if it is empty')
    .argument('<name>', 'the name of the register, such as orders.17', checkedName(problemWithName))
    .argument('<value>', 'the value; - reads standard input')
    .option('--op-id <id>', 'the operation id; repeat it to settle an unknown outcome', checked(problemWithOpId))
    .addOption(timeoutOption('the outcome', OPERATION_TIMEOUT_MS))
    .option('--json', 'print the outcome as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, write));
  addServiceFlags(command);
}

interface WriteFlags extends ServiceFlags {
  readonly timeout: number;
  readonly opId?: string;
}

async function write(name: string, text: string, flags: WriteFlags): Promise<number> {
  const value = text === '-' ? await readInput() : Buffer.from(text);
  for (const remark of remarksOn(value)) say(`stele: ${remark}`);
  const { withRegisters } = await import('../connect/connection.ts');
  return await withRegisters(flags, async (registers) => {
    const { outcome, bytes, ballot, opId, winner } = await registers.write(name, value, flags);
    if (flags.json) {
      await printLine(jsonLine({ register: name, outcome, ballot, opId, winner }, bytes));
    } else if (outcome === 'won') {
      say(`won: ${name} has this value for ever (ballot ${ballot})`);
    } else {
      const by = winner === opId ? 'this operation id, used for another value' : 'another operation';
      say(`lost: ${name} already has this value, written by ${by}:`);
      await printValue(bytes);
    }
    return outcome === 'won' ? EXIT.ok : EXIT.otherwise;
  });
}

export async function readInput(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > INPUT_BYTES_MAX) {
      throw new BadInputError(
        `Standard input has more than ${INPUT_BYTES_MAX} bytes, which is more than NATS can carry. Nothing was written. The limit for a value is 65,536 bytes by default.`,
      );
    }
    chunks.push(chunk);
  }
  if (bytes > 0) return Buffer.concat(chunks);
  throw new BadInputError(
    "Standard input is empty, as after a command before it has failed. Nothing was written. For a value without bytes, pass '' instead of -.",
  );
}

const LINE_BREAKS: Readonly<Record<string, string>> = {
  '\n': '(LF), which is part of it. To leave it out, use printf %s instead of echo.',
  '\r\n': '(CR LF), which is part of it. To leave it out, use printf %s instead of echo.',
  '\r': "(CR), which is part of it. A file from Windows leaves it behind: pass that through tr -d '\\r'.",
};

/** Warns of a value that is probably a mistake, because it cannot be corrected later. */
function* remarksOn(value: Buffer): Generator<string> {
  if (value.toString('utf8', 0, 3) === '\ufeff') {
    yield 'The value begins with a byte order mark (U+FEFF), which is part of it. Save its file as UTF-8 without one.';
  }
  const [end] = /\r?\n$|\r$/.exec(value.subarray(-2).toString('latin1')) ?? [];
  if (end !== undefined) yield `The value ends with a line break ${LINE_BREAKS[end]}`;
}
