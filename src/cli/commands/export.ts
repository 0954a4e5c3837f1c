import type { Command } from 'commander';
import type { NatsConnection } from 'nats';
import type { Registers } from '../../client/index.ts';
import { BadInputError, UnavailableError } from '../../common/contract/errors.ts';
import { problemWithPattern } from '../../common/contract/patterns.ts';
import type { ServiceStatus } from '../../common/contract/status.ts';
import { answersOf } from '../admin/cluster/answers.ts';
import { problemWithReleases } from '../admin/cluster/releases.ts';
import { action, EXIT } from '../failure.ts';
import { interruptible } from '../interruption.ts';
import {
  addServiceFlags,
  checkedName,
  OPERATION_TIMEOUT_MS,
  outputFile,
  type ServiceFlags,
  timeoutOption,
} from '../options.ts';
import { onReaderGone, say } from '../output.ts';
import { Progress } from '../progress.ts';

const MORE = `
Each register is a line of JSON: {"register":"orders.17","value":…,"opId":"…"}, with "base64"
instead of "value" if the bytes are not plain JSON. The output has every register that was decided
before the export began. The journals of a majority of the members are read, which does not block
writes. \`stele import\` writes the lines into a cluster.

Retired registers are left out. The rules that retire names of the pattern are lines too, such as
{"retire":"ledger","before":"5000"}, so that an import closes the same names.

With --to, an export can be interrupted: run it again to keep the lines of the file and add the
missing ones, including registers decided since. Until it is complete, the name of a new file ends
with .part. A file that contradicts the cluster, as it can after a restore, is refused.

A name is one register, and 'orders.>' is everything below orders. \`stele retire orders\` erases both.

This user needs permission to publish on $SRV.STATS.register and _register.*.pull, and to read.

Examples:
  stele export --to all.jsonl                # everything; run it again to continue or update
  stele export 'orders.>' > orders.jsonl
  stele export 'orders.>' | jq -r '.register // empty'

Exit codes:
  0  the output has every decided register that matches
  1  the pattern is a name, and there is no such register
  2  bad usage or input; or nothing matches, but would with or without .> at the end; or the file
     of --to holds something else, and was left unchanged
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
    .argument(
      '[pattern]',
      'a name, with * for one token and > for all further ones',
      checkedName(problemWithPattern),
      '>',
    )
    .option('--to <file>', 'the file to add the lines to (default: standard output)', outputFile)
    .addOption(timeoutOption('each read', OPERATION_TIMEOUT_MS))
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, exportRegisters));
  addServiceFlags(command);
}

async function exportRegisters(pattern: string, flags: ExportFlags): Promise<number> {
  const { withRegisters } = await import('../connect/connection.ts');
  const { copyDecided } = await import('../admin/export/export.ts');
  const { Selection } = await import('../admin/export/selection.ts');
  const { openOutput } = await import('../export-output.ts');
  const output = await openOutput(flags.to);
  onReaderGone(() => process.exit(EXIT.unavailable));
  const progress = new Progress();
  const selection = new Selection(pattern, output, (count, share) => progress.show(count, share));
  const exportAll = async (registers: Registers, connection: NatsConnection) => {
    try {
      await copyDecided({ connection, registers, statuses: () => statusesOf(connection, flags) }, selection);
      selection.requireNoSlip();
    } catch (error) {
      if (error instanceof BadInputError) await output.undo();
      throw error;
    }
    if (selection.isOfEmptyRegister) return EXIT.otherwise;
    await output.finish();
    return EXIT.ok;
  };
  const work = () =>
    withRegisters(flags, exportAll)
      .finally(() => progress.end())
      .finally(() => output.close());
  const code = await interruptible(() => output.ifInterrupted, work);
  if (code !== EXIT.ok) {
    say(`empty: ${pattern} has no value on the prefix ${flags.prefix}, so nothing was exported`);
    return code;
  }
  const { registers, rules, advice } = selection;
  say(`stele: registers exported: ${registers}${rules === 0 ? '' : `; rules of retirement: ${rules}`}`);
  // Whoever types * has chosen a depth.
  if (advice !== undefined && !pattern.includes('*')) say(`stele: ${advice}`);
  const retired = output.written.countRetired();
  if (retired > 0) {
    say(`stele: ${flags.to} still has the values of retired registers (${retired}). An export to a new file has none.`);
  }
  return code;
}

/**
 * Returns the status of all members.
 * @throws UnavailableError if more than one cluster answers.
 * @throws BadInputError if NATS distributes the prefix over groups. Nobody knows whether all of them are up.
 */
async function statusesOf(connection: NatsConnection, flags: ExportFlags): Promise<readonly ServiceStatus[]> {
  const { askForStatus } = await import('../admin/cluster/gather.ts');
  const gathered = await askForStatus(connection, flags);
  const answers = gathered.filter(({ prefix }) => prefix === flags.prefix);
  const { groupsBehind } = await import('../status/groups.ts');
  const groups = answers.length === 0 ? await groupsBehind(connection, flags) : [];
  if (groups.length > 0) {
    throw new BadInputError(
      `The prefix ${flags.prefix} belongs to groups, so nothing was exported. Export each group with its own --prefix (members answer on ${groups.join(', ')}). With the same --to, the exports go into one file.`,
    );
  }
  if (new Set(answers.map(({ cluster }) => cluster)).size > 1) {
    const what = `Members of several clusters answered on the prefix ${flags.prefix}, so nothing was exported. Stop all but one cluster.`;
    throw new UnavailableError(what);
  }
  const problem = problemWithReleases(answers);
  if (problem !== undefined) say(`stele: warning: ${problem}`);
  return answersOf(answers, flags.prefix);
}
