import type { InitStoreOptions } from '../../store/init.ts';
import { type Guard, restoreStores } from '../../store/restore.ts';
import { coveredUpToMs, whyIncomplete } from './coverage.ts';
import { mergedContents, remainsIn } from './merge.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { originsOf, requireOneCluster } from './one-cluster.ts';

export interface RestoreOptions {
  /** The store to create. Its `cluster` is the first part of the name of the new cluster. */
  readonly store: InitStoreOptions & { readonly cluster: string };
  /** Receives the number of saved registers, and the completed part, from 0 to 1. */
  readonly onProgress: (registers: number, share: number) => void;
  /** Receives a line for each conflict, and if the backups may be incomplete or of several clusters. */
  readonly warn: (line: string) => void;
  readonly guard?: Guard;
}

/**
 * Creates the store of one member of a new cluster from backups.
 * @throws BadInputError if a backup is damaged, or they are not of one cluster, or contradict each other.
 * @throws as `restoreStores`.
 */
export async function restoreMember(
  files: readonly string[],
  { store, onProgress, warn, guard }: RestoreOptions,
): Promise<{ readonly cluster: string; readonly registers: number; readonly coveredMs: number | undefined }> {
  const { summaries, ...remains } = await remainsIn(files);
  await requireOneCluster(remains.journals, warn);
  const hashes = summaries.map(({ sha256 }) => sha256);
  const cluster = nameOfNewCluster(store.cluster, hashes);
  const origins = await originsOf(remains.journals);
  const why = whyIncomplete(origins);
  const contents = mergedContents(remains, { onProgress, warn });
  const { registers } = await restoreStores([{ options: { ...store, cluster }, ...contents }], guard);
  if (why !== undefined) {
    warn(
      `warning: ${why} Acknowledged writes may be missing, and retired names may be open again. Use every backup, observer and stream that is left: see docs/RUNBOOK.md#most-members-are-lost`,
    );
  }
  return { cluster, registers, coveredMs: coveredUpToMs(origins) };
}
