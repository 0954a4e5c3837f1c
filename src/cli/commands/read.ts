import type { Command } from 'commander';
import { problemWithName } from '../../common/contract/names.ts';
import { action, EXIT } from '../failure.ts';
import { addServiceFlags, checked, OPERATION_TIMEOUT_MS, type ServiceFlags, timeoutOption } from '../options.ts';
import { jsonLine, printLine, printValue, say } from '../output.ts';

const MORE = `
The output has exactly the bytes of the value. Only a terminal gets a line break after them. With
--json, winner is the id of the operation that wrote the value.

Examples:
  stele read orders.17
  stele read backups.2026-01-31 > manifest
  stele read orders.17 --json

Exit codes:
  0  the register has a value
  1  it is empty: no value has been written
  2  bad usage or input
  3  unavailable: no quorum answered in time, NATS cannot be reached, or the value is larger than
     NATS carries
  6  the name is retired: it can never be read again`;

export function addReadCommand(program: Command): void {
  const command = program
    .command('read')
    .description('Read a register')
    .argument('<name>', 'the name of the register, such as orders.17', checked(problemWithName))
    .addOption(timeoutOption('the value', OPERATION_TIMEOUT_MS))
    .option('--json', 'print the outcome and the value as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, read));
  addServiceFlags(command);
}

async function read(name: string, flags: ServiceFlags & { readonly timeout: number }): Promise<number> {
  const { withRegisters } = await import('../connect/connection.ts');
  return await withRegisters(flags, async (registers) => {
    const found = await registers.find(name);
    if (found === undefined) {
      if (flags.json) await printLine(JSON.stringify({ register: name, outcome: 'empty' }));
      else say(`empty: ${name} has not been written`);
      return EXIT.otherwise;
    }
    const { bytes, ballot, winner } = found;
    if (flags.json) await printLine(jsonLine({ register: name, outcome: 'decided', ballot, winner }, bytes));
    else await printValue(bytes);
    return EXIT.ok;
  });
}
