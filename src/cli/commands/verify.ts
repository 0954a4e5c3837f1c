import { stat } from 'node:fs/promises';
import type { Command } from 'commander';
import { action, EXIT } from '../failure.ts';
import { printLine, say } from '../output.ts';
import { Progress } from '../progress.ts';

const MORE = `
For the directory of a stopped member, this reads every commit with its checksum and checks every
state. A store that has lost votes with its -wal file counts as damaged. A file is checked as a
backup. Nothing is changed.

Examples:
  stele verify /var/lib/stele
  stele verify n1.backup

Exit codes:
  0  everything is intact
  1  it could not be read
  2  bad usage or input; or the backup is damaged or incomplete
  4  the store is missing, in use, of another version, or damaged: the message says which`;

export function addVerifyCommand(program: Command): void {
  program
    .command('verify')
    .description('Check every byte of a store or a backup')
    .argument('<path>', 'the directory of a store, or the file of a backup')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, verify));
}

async function verify(path: string, { json }: { readonly json?: true }): Promise<number> {
  const found = (await stat(path).catch(() => undefined))?.isDirectory()
    ? await verifiedStore(path)
    : await verifiedBackup(path);
  const sentence = `${path} is intact: ${found.what}.`;
  await printLine(json ? JSON.stringify({ ...found, what: undefined }) : sentence);
  return EXIT.ok;
}

async function verifiedStore(path: string) {
  const { describeMissingLog, verifyStore } = await import('../../store/verify.ts');
  const progress = new Progress();
  const show = ({ commit, lastCommit }: { commit: number; lastCommit: number }, registers: number) =>
    progress.show(registers, commit / lastCommit);
  const { identity, registers, commits, missingLog } = await verifyStore(path, show).finally(() => progress.end());
  if (missingLog !== undefined) {
    say(`stele: warning: ${describeMissingLog(missingLog)} If this is a copy, copy the whole directory again.`);
  }
  const { member, cluster } = identity;
  const found = { member, cluster, commits, registers, missingLog };
  return { ...found, what: `a store with ${registers} registers ${placeOf(found)}` };
}

async function verifiedBackup(path: string) {
  const { summaryOf } = await import('../admin/backup/backup-file.ts');
  const { isOfStream } = await import('../admin/backup/stream-pages.ts');
  const summary = await summaryOf(path);
  const contents = isOfStream(summary) ? 'decisions of the stream' : `states of registers ${placeOf(summary)}`;
  return { ...summary, what: `a backup with ${summary.states} ${contents}` };
}

function placeOf({ member, cluster, commits }: { member: string; cluster: string; commits: number }): string {
  return `in ${commits} commits of ${member} (cluster ${cluster})`;
}
