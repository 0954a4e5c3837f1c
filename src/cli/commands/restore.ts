import type { Command } from 'commander';
import { showTime } from '../../common/contract/mark-words.ts';
import { problemWithMemberId } from '../../common/contract/names.ts';
import { action, EXIT } from '../failure.ts';
import { orNothing } from '../interruption.ts';
import { warnOfTwo } from '../members/member-notes.ts';
import { acceptLossOption, checked } from '../options.ts';
import { printLine, say } from '../output.ts';
import { type LossFlags, refuseLoss } from '../possible-loss.ts';
import { Progress } from '../progress.ts';

const MORE = `
This creates the store of one member of a new cluster, with all registers of the backups. Run it
once for each member, with the same backups and the same --members each time. The name of the
cluster ends with a code for the backups, so that its members ignore those of the old cluster and
those restored from other backups.

The backups of any majority of the old members have every register that was decided before them.
Backups of observers, and one from stele stream backup, add the decisions that they have. A name
that any of the backups has retired stays retired, and its value is left out.

It says what may be lost, and goes on only with --accept-loss, if:
  - the backups are of no majority, or of one that is over a minute older than the newest backup;
  - the cluster had a stream of decisions, and its backup is missing or out of date;
  - the stream has another value for a register than a member, whose value would stay;
  - the backups do not show that they are of one cluster, as with releases before 0.5.0.
Missing registers can be written again with another value: stop all clients that remember them.

Examples:
  stele restore n1.backup n2.backup --id a1 --members a1,a2,a3 --data /var/lib/stele
  stele restore n1.backup stream.backup --id a1 --members a1 --data /var/lib/stele --accept-loss

Exit codes:
  0  the store was created
  1  the disk could not be read or written
  2  bad usage or input; or registers may be lost; or a backup is damaged, incomplete, of another
     cluster than the others, or those of two members or observers contradict each other: nothing
     was created
  4  the directory is not empty: it was left unchanged
  5  SQLite's driver or the package that locks files is missing or does not load`;

interface RestoreFlags extends LossFlags {
  readonly id: string;
  readonly members: readonly string[];
  readonly data: string;
  readonly cluster: string;
  readonly json?: true;
}

export function addRestoreCommand(program: Command): void {
  program
    .command('restore')
    .description('Create the store of a member of a new cluster from backups')
    .argument('<files...>', 'the backups')
    .requiredOption('--id <member>', "this member's id, such as a1", checked(problemWithMemberId))
    .requiredOption('--members <ids>', 'the ids of all members, separated by commas', (text) =>
      text.split(',').map((id) => id.trim()),
    )
    .requiredOption('--data <directory>', 'the directory for the new store')
    .option('--cluster <name>', 'the first part of the name of the new cluster', 'restored')
    .addOption(acceptLossOption('the backups may lack acknowledged writes'))
    .option('--json', 'print the new store as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, restore));
}

async function restore(files: readonly string[], flags: RestoreFlags): Promise<number> {
  const { id, members, data, json } = flags;
  const { restoreMember } = await import('../admin/recovery/restore.ts');
  const progress = new Progress();
  const { cluster, registers, coveredMs } = await restoreMember(files, {
    store: { dataDir: data, member: id, members, cluster: flags.cluster },
    onProgress: (saved, share) => progress.show(saved, share),
    warn: (line) => say(`stele: ${line}`),
    confirm: (doubts) => refuseLoss(doubts, flags),
    guard: orNothing,
  }).finally(() => progress.end());
  const coveredUpTo = coveredMs === undefined ? undefined : showTime(coveredMs);
  const coverage =
    coveredUpTo === undefined
      ? 'The backups do not show up to which time they cover a majority, so writes may be missing.'
      : `The backups cover a majority up to ${coveredUpTo}: later writes may be missing.`;
  warnOfTwo(members);
  const made = `Made the store of ${id} (of ${members.join(', ')}, cluster ${cluster}) in ${data}, with ${registers} registers. ${coverage} Run it with: stele node --data ${data}`;
  await printLine(json ? JSON.stringify({ member: id, members, cluster, data, registers, coveredUpTo }) : made);
  return EXIT.ok;
}
