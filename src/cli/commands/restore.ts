import type { Command } from 'commander';
import type { Summary } from '../../admin/backup/backup-file.ts';
import { savedIn } from '../../admin/recovery/saved-registers.ts';
import { BadInputError } from '../../contract/errors.ts';
import { problemWithMemberId } from '../../contract/names.ts';
import type { Pulled } from '../../formats/journal.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { isRetirementEntry } from '../../protocol/register.ts';
import type { SavedRegister } from '../../store/restored-registers.ts';
import { action, EXIT } from '../failure.ts';
import { orNothing } from '../interruption.ts';
import { checked } from '../options.ts';
import { printLine } from '../output.ts';
import { Progress } from '../progress.ts';

const MORE = `
This creates the store of one member of a new cluster, with all registers of the backups. Run it
once for each member, with the same backups and the same --members each time. The name of the
cluster ends with a code for the backups, so that its members ignore those of the old cluster and
those restored from other backups.

The backups of any majority of the old members have every decided register. With fewer, registers
may be missing, and can be written again with another value: stop all clients that remember the old
ones. A name that any of the backups has retired stays retired, and its value is left out.

Examples:
  stele restore n1.backup n2.backup --id a1 --members a1,a2,a3 --data /var/lib/stele
  stele restore n1.backup --id a1 --members a1,a2,a3 --data /var/lib/stele --cluster orders

Exit codes:
  0  the store was created
  1  the disk could not be read or written
  2  bad usage or input; or a backup is damaged, incomplete, of another cluster than the others, or
     contradicts another: nothing was created
  4  the directory is not empty: it was left unchanged
  5  SQLite's driver or the package that locks files is missing or does not load`;

interface RestoreFlags {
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
    .option('--json', 'print the new store as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, restore));
}

async function restore(files: readonly string[], flags: RestoreFlags): Promise<number> {
  const { id, members, data, json } = flags;
  const { readBackup, statesIn, summaryOf } = await import('../../admin/backup/backup-file.ts');
  const { restoreStores } = await import('../../store/restore.ts');
  const { nameOfNewCluster } = await import('../../admin/recovery/new-cluster.ts');
  // Check all files first, so that a damaged one is found before anything is created.
  const summaries: Summary[] = [];
  const entries: SavedRegister[] = [];
  const addEntries = (page: Pulled) => entries.push(...savedIn(page).filter(({ name }) => isRetirementEntry(name)));
  for (const file of files) summaries.push(await summaryOf(file, addEntries));
  await requireOneCluster(files, readBackup);
  const states = summaries.reduce((sum, summary) => sum + summary.states, 0);
  const progress = new Progress();
  let done = 0;
  const onPage = (page: Pulled) => {
    done += statesIn(page);
    progress.show(done, done / Math.max(1, states));
  };
  const hashes = summaries.map(({ sha256 }) => sha256);
  const cluster = nameOfNewCluster(flags.cluster, hashes);
  const store = {
    options: { dataDir: data, member: id, members, cluster },
    entries,
    registers: registersOf(files.map(readBackup), onPage),
  };
  const { registers } = await restoreStores([store], orNothing).finally(() => progress.end());
  const made = `Made the store of ${id} (of ${members.join(', ')}, cluster ${cluster}) in ${data}, with ${registers} registers. Run it with: stele node --data ${data}`;
  await printLine(json ? JSON.stringify({ member: id, members, cluster, data, registers }) : made);
  return EXIT.ok;
}

/**
 * Refuses backups of several clusters, such as two groups. Their ballots cannot be compared, so a merge could choose a
 * value that was never decided.
 * @throws BadInputError
 */
async function requireOneCluster(
  files: readonly string[],
  read: (file: string) => AsyncIterable<Pulled>,
): Promise<void> {
  const earlier: { file: string; sender: Sender }[] = [];
  for (const file of files) {
    for await (const { sender } of read(file)) {
      for (const other of earlier) {
        const why = differenceOf(other.sender, sender);
        if (why === undefined) continue;
        throw new BadInputError(
          `${other.file} and ${file} are backups of different clusters: ${why}. Nothing was created. Restore each cluster by itself. To merge them afterwards, use \`stele export\` and \`stele import\`.`,
        );
      }
      earlier.push({ file, sender });
      break;
    }
  }
}

type Sender = Pulled['sender'];

/** Describes what shows that two stores belong to different clusters. Returns undefined if nothing does. */
function differenceOf(one: Sender, other: Sender): string | undefined {
  if (one.cluster !== other.cluster) return `${one.cluster} and ${other.cluster}`;
  // Within one epoch, a member votes with one store only.
  const isOneSeat = one.member === other.member && one.epoch === other.epoch && one.epoch !== NO_EPOCH;
  if (!isOneSeat || one.storeId === other.storeId) return undefined;
  return `both are called ${one.cluster}, but have different stores for ${one.member}`;
}

/** Reads the registers of all backups. */
async function* registersOf(backups: readonly AsyncIterable<Pulled>[], onPage: (page: Pulled) => void) {
  for (const pages of backups) {
    for await (const page of pages) {
      yield savedIn(page);
      onPage(page);
    }
  }
}
