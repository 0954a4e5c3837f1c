import type { InitStoreOptions } from '../../../store/init.ts';
import { type Guard, restoreStores } from '../../../store/restore.ts';
import { coveredUpToMs, whyIncomplete } from './coverage.ts';
import { type Oversight, raiseDoubts } from './doubts.ts';
import type { Origin } from './kinship.ts';
import { mergedContents, remainsIn } from './merge.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { originsOf, requireOneCluster } from './one-cluster.ts';
import { doubtsOnStream } from './stream-coverage.ts';

export interface RestoreOptions extends Oversight {
  /** The store to create. Its `cluster` is the first part of the name of the new cluster. */
  readonly store: InitStoreOptions & { readonly cluster: string };
  /** Receives the number of saved registers, and the completed part, from 0 to 1. */
  readonly onProgress: (registers: number, share: number) => void;
  readonly guard?: Guard;
}

/**
 * Creates the store of one member of a new cluster from backups.
 * @throws BadInputError if a backup is damaged, or they are not of one cluster, or contradict each other.
 * @throws as `confirm` and `restoreStores`.
 */
export async function restoreMember(
  files: readonly string[],
  options: RestoreOptions,
): Promise<{ readonly cluster: string; readonly registers: number; readonly coveredMs: number | undefined }> {
  const { store, guard } = options;
  const { summaries, ...remains } = await remainsIn(files);
  const ofKinship = await requireOneCluster(remains.journals);
  const origins = await originsOf(remains.journals);
  raiseDoubts(options, [...ofKinship, ...doubtsOnMajority(origins), ...(await doubtsOnStream(origins, remains))]);
  const hashes = summaries.map(({ sha256 }) => sha256);
  const cluster = nameOfNewCluster(store.cluster, hashes);
  const contents = mergedContents(remains, options);
  const { registers } = await restoreStores([{ options: { ...store, cluster }, ...contents }], guard);
  return { cluster, registers, coveredMs: coveredUpToMs(origins) };
}

function doubtsOnMajority(origins: readonly Origin[]): string[] {
  const why = whyIncomplete(origins);
  return why === undefined ? [] : [`${why} Acknowledged writes may be missing, and retired names may be open again.`];
}
