import type { Command } from 'commander';
import type { NatsConnection } from 'nats';
import type { Registers } from '../../client/index.ts';
import { UnavailableError } from '../../contract/errors.ts';
import { matcherOf, problemWithPattern } from '../../contract/names.ts';
import type { ServiceStatus } from '../../contract/status.ts';
import { action, EXIT } from '../failure.ts';
import { interruptible } from '../interruption.ts';
import type { ExportedRegister } from '../journal/parse-line.ts';
import {
  addServiceFlags,
  checked,
  OPERATION_TIMEOUT_MS,
  type ServiceFlags,
  STATUS_TIMEOUT_MS,
  timeoutOption,
} from '../options.ts';
import { onReaderGone, say } from '../output.ts';
import { Progress } from '../progress.ts';
import { answersOf } from '../status/report.ts';

const MORE = `
Each register is a line of JSON: {"register":"orders.17","value":…,"opId":"…"}, with "base64"
instead of "value" if the bytes are not plain JSON. The output has every register that was decided
before the export began. The journals of a majority of the members are read, which does not block
writes. \`stele import\` writes the lines into a cluster.

With --to, an export can be interrupted: run it again to keep the lines of the file and add the
missing ones, including registers decided since. Until it is complete, the name of a new file ends
with .part.

This user needs permission to publish on $SRV.STATS.register and _register.*.pull, and to read.

Examples:
  stele export --to all.jsonl                # everything; run it again to continue or update
  stele export 'orders.>' > orders.jsonl
  stele export 'orders.>' | jq -r .register

Exit codes:
  0  the output has every decided register that matches
  2  bad usage or input; or the file of --to holds something else, and was left unchanged
  3  some may be missing: fewer than a majority of the members answered, NATS cannot be reached or
     does not permit it, the output was closed, or the disk is full`;

interface ExportFlags extends ServiceFlags {
  readonly timeout: number;
  readonly to?: string;
}

export function addExportCommand(program: Command): void {
  const command = program
    .command('export')
    .description('Print all decided registers, as lines of JSON')
    .argument('[pattern]', 'a name, with * for one token and > for all further ones', checked(problemWithPattern), '>')
    .option('--to <file>', 'the file to add the lines to (default: standard output)')
    .addOption(timeoutOption('each read', OPERATION_TIMEOUT_MS))
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, exportRegisters));
  addServiceFlags(command);
}

async function exportRegisters(pattern: string, flags: ExportFlags): Promise<number> {
  const { withRegisters } = await import('../connect/connection.ts');
  const { copyDecided, openOutput } = await import('../journal/export.ts');
  const { formatLine } = await import('../journal/lines.ts');
  const output = await openOutput(flags.to);
  onReaderGone(() => process.exit(EXIT.unavailable));
  const progress = new Progress();
  let count = 0;
  const exportAll = async (registers: Registers, connection: NatsConnection) => {
    const statuses = () => statusesOf(connection, flags);
    const matches = matcherOf(pattern);
    const isWanted = (name: string) => matches(name) && !output.has(name);
    const onProgress = (share: number) => progress.show(count, share);
    const write = async (batch: readonly ExportedRegister[]) => {
      await output.write(batch.map(formatLine).join(''));
      count += batch.length;
    };
    await copyDecided({ connection, registers, statuses }, isWanted, write, onProgress);
    await output.finish();
    return EXIT.ok;
  };
  const work = () =>
    withRegisters(flags, exportAll)
      .finally(() => progress.end())
      .finally(() => output.close());
  const code = await interruptible(() => output.ifInterrupted, work);
  say(`stele: registers exported: ${count}`);
  return code;
}

/**
 * Returns the status of all members.
 * @throws UnavailableError if more than one cluster answers.
 */
async function statusesOf(connection: NatsConnection, flags: ExportFlags): Promise<readonly ServiceStatus[]> {
  const { gatherStatus } = await import('../status/gather.ts');
  const gathered = await gatherStatus(connection, STATUS_TIMEOUT_MS, flags);
  const answers = gathered.filter(({ prefix }) => prefix === flags.prefix);
  if (new Set(answers.map(({ cluster }) => cluster)).size > 1) {
    const what = `Members of several clusters answered on the prefix ${flags.prefix}, so nothing was exported. Stop all but one cluster.`;
    throw new UnavailableError(what);
  }
  return answersOf(answers, flags.prefix);
}
