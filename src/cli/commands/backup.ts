import type { Command } from 'commander';
import { problemWithMemberId } from '../../common/contract/names.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import type { Pulled } from '../../common/formats/journal.ts';
import { action, EXIT } from '../failure.ts';
import { orNothing } from '../interruption.ts';
import { addServiceFlags, checked, outputFile, type ServiceFlags } from '../options.ts';
import { printLine, say } from '../output.ts';
import { Progress } from '../progress.ts';

const MORE = `
This copies the journal of a running member or observer, also without a quorum. The file contains
values, and only this user can access it (mode 0600). Retired registers are left out, and the rules
that retire them are included. For the stream of decisions, see stele stream backup.

A member may lack registers that were decided while it was down, until it has caught up (lag 0 in
stele status). To be sure to have every register, back up a majority of the members: stele restore
combines the files.

Examples:
  stele backup --member n1 n1.backup
  stele verify n1.backup

Exit codes:
  0  the backup is complete, and on disk
  1  the disk failed: there is no backup
  2  bad usage or input, or the file already exists and was left unchanged
  3  the member does not answer, or NATS cannot be reached, or does not permit it`;

interface BackupFlags extends ServiceFlags {
  readonly member: string;
}

export function addBackupCommand(program: Command): void {
  const command = program
    .command('backup')
    .description("Copy a running member's registers into a file")
    .argument('<file>', 'the file to create', outputFile)
    .requiredOption('--member <id>', 'the member or observer to copy, such as n1', checked(problemWithMemberId))
    .option('--json', 'print the summary of the backup as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, backup));
  addServiceFlags(command);
}

async function backup(file: string, flags: BackupFlags): Promise<number> {
  const { withConnection } = await import('../connect/connection.ts');
  const { memberSource } = await import('../admin/journal/pull.ts');
  const { backupPages } = await import('../admin/backup/backup-pages.ts');
  const { writeBackup } = await import('../admin/backup/backup-file.ts');
  return await withConnection(flags, async (connection) => {
    const pages = backupPages(memberSource(connection, subjectsOf(flags.prefix), { member: flags.member, epoch: 0 }));
    const progress = new Progress();
    const onPage = ({ next, sender }: Pulled, states: number) => progress.show(states, next.commit / sender.commits);
    const summary = await writeBackup(file, pages, onPage, orNothing, say).finally(() => progress.end());
    const { member, cluster, states, commits } = summary;
    if (flags.json) await printLine(JSON.stringify(summary));
    else
      say(
        `Saved the journal of ${member} (cluster ${cluster}) in ${file}: ${states} states of registers in ${commits} commits.`,
      );
    return EXIT.ok;
  });
}
