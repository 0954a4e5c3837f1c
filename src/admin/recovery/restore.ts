import type { Pulled } from '../../formats/journal.ts';
import { isRetirementEntry } from '../../protocol/register.ts';
import type { InitStoreOptions } from '../../store/init.ts';
import { type Guard, restoreStores } from '../../store/restore.ts';
import type { SavedRegister } from '../../store/restored-registers.ts';
import { readBackup, type Summary, statesIn, summaryOf } from '../backup/backup-file.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { requireOneCluster } from './one-cluster.ts';
import { savedIn } from './saved-registers.ts';

export interface RestoreOptions {
  /** The store to create. Its `cluster` is the first part of the name of the new cluster. */
  readonly store: InitStoreOptions & { readonly cluster: string };
  /** Receives the number of copied states, and the completed part, from 0 to 1. */
  readonly onProgress: (states: number, share: number) => void;
  /** Receives a line if the backups may be of several clusters. */
  readonly warn: (line: string) => void;
  readonly guard?: Guard;
}

/**
 * Creates the store of one member of a new cluster from backups.
 * @throws BadInputError if a backup is damaged, or they are not of one cluster.
 * @throws as `restoreStores`.
 */
export async function restoreMember(
  files: readonly string[],
  { store, onProgress, warn, guard }: RestoreOptions,
): Promise<{ readonly cluster: string; readonly registers: number }> {
  // Check all files first, so that a damaged one is found before anything is created.
  const summaries: Summary[] = [];
  const entries: SavedRegister[] = [];
  const addEntries = (page: Pulled) => entries.push(...savedIn(page).filter(({ name }) => isRetirementEntry(name)));
  for (const file of files) summaries.push(await summaryOf(file, addEntries));
  const copies = files.map((path) => ({ path, pages: () => readBackup(path) }));
  await requireOneCluster(copies, warn);
  const states = summaries.reduce((sum, summary) => sum + summary.states, 0);
  let done = 0;
  const onPage = (page: Pulled) => {
    done += statesIn(page);
    onProgress(done, done / Math.max(1, states));
  };
  const hashes = summaries.map(({ sha256 }) => sha256);
  const cluster = nameOfNewCluster(store.cluster, hashes);
  const contents = { entries, registers: registersOf(files.map(readBackup), onPage) };
  const { registers } = await restoreStores([{ options: { ...store, cluster }, ...contents }], guard);
  return { cluster, registers };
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
