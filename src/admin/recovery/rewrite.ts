import { basename, resolve } from 'node:path';
import { StoreCorruptError } from '../../contract/errors.ts';
import { JournalPages } from '../../follow/journal-pages.ts';
import type { Source } from '../../follow/source.ts';
import type { Pulled } from '../../formats/journal.ts';
import type { Store } from '../../ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { entriesAfter } from '../../protocol/retirement-log.ts';
import { findingOf } from '../../store/failures.ts';
import { openStore } from '../../store/open.ts';
import { type Guard, restoreStores } from '../../store/restore.ts';
import type { SavedRegister } from '../../store/restored-registers.ts';
import { statesIn } from '../backup/backup-file.ts';
import { backupPages } from '../backup/backup-pages.ts';
import { type Loss, lossOf } from './loss.ts';
import { mergedContents, type Remains, remainsIn } from './merge.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { type Copy, requireOneCluster } from './one-cluster.ts';

const TRY_SALVAGE =
  'Nothing was created. Keep every directory, and repeat this command with --salvage, which saves the intact registers of damaged stores.';

export interface RewriteOptions {
  /** The directories of the remaining stores. Their members must be stopped. */
  readonly from: readonly string[];
  /** Backups to merge with them. */
  readonly backups?: readonly string[];
  /** The directories for the new stores. The last part of each is the id of its member. */
  readonly to: readonly string[];
  /** The first part of the name of the new cluster. */
  readonly cluster: string;
  /** Receives the number of copied states, and the completed part, from 0 to 1. */
  readonly onProgress: (states: number, share: number) => void;
  /** Receives a line for each conflict, and if the stores may be of several clusters. */
  readonly warn?: (line: string) => void;
  readonly guard?: Guard;
}

/** A cluster that was created from the rest of another one. */
export interface Rewritten {
  readonly cluster: string;
  readonly members: readonly { readonly member: MemberId; readonly data: string }[];
  readonly registers: number;
  readonly loss: Loss;
}

/**
 * Creates all stores of a new cluster from the remaining stores of an old one, or none. The old ones keep their
 * registers.
 * @throws BadInputError if they are not from one cluster.
 * @throws as `openStore` and `restoreStores`.
 */
export async function rewriteMembers(options: RewriteOptions): Promise<Rewritten> {
  const { from, backups = [], warn = () => undefined } = options;
  const stores: Store[] = [];
  try {
    for (const dataDir of from) stores.push(await openStore({ dataDir }));
    const { summaries, ...saved } = await remainsIn(backups);
    const journals = [...stores.map((store, at) => copyOfStore(from[at] ?? '', store)), ...saved.journals];
    await requireOneCluster(journals, warn);
    const sources = stores.map(({ identity: { storeId, incarnation } }) => `${storeId} ${incarnation}`);
    const cluster = nameOfNewCluster(options.cluster, [...sources, ...summaries.map(({ sha256 }) => sha256)]);
    const remains = { ...saved, journals, entries: [...(await entriesOf(stores)), ...saved.entries] };
    return { ...(await createCluster(cluster, remains, options)), loss: lossOf(stores) };
  } catch (error) {
    if (!(error instanceof StoreCorruptError)) throw error;
    throw new StoreCorruptError(`${findingOf(error)} ${TRY_SALVAGE}`, error);
  } finally {
    await Promise.all(stores.map((store) => store.close()));
  }
}

/**
 * Fills the stores of all new members with the same registers.
 * @throws as `restoreStores`.
 */
export async function createCluster(
  cluster: string,
  remains: Remains,
  { to, onProgress, warn = () => undefined, guard }: RewriteOptions,
): Promise<Omit<Rewritten, 'loss'>> {
  const members = to.map((dataDir) => ({ member: basename(resolve(dataDir)), data: resolve(dataDir) }));
  const ids = members.map(({ member }) => member);
  let states = 0;
  const onPageOf = (at: number) => (page: Pulled, share: number) => {
    states += statesIn(page);
    onProgress(states, (at + share) / members.length);
  };
  // Only some of the members would look like a cluster that has lost the others.
  const { registers } = await restoreStores(
    members.map(({ member, data }, at) => ({
      options: { dataDir: data, member, members: ids, cluster },
      // Each store has the same conflicts.
      ...mergedContents(remains, { onPage: onPageOf(at), warn: at === 0 ? warn : () => undefined }),
    })),
    guard,
  );
  return { cluster, members, registers };
}

/** Loads the entries of the log of retirement from all stores, until none of them has any of the next ones. */
async function entriesOf(stores: readonly Store[]): Promise<readonly SavedRegister[]> {
  const entries: SavedRegister[] = [];
  for (let after = 0, found = -1; found < entries.length; ) {
    found = entries.length;
    const names = entriesAfter(after);
    for (const store of stores) {
      for (const [name, { accepted, decided }] of await store.load(names)) {
        if (accepted !== null) entries.push({ name, epoch: store.identity.epoch, accepted, decided });
      }
    }
    after += names.length;
  }
  return entries;
}

/** Reads a store whose member does not run, as if it were a backup. */
export function copyOfStore(path: string, store: Store): Copy {
  return { path, pages: () => backupPages(sourceOf(store)) };
}

/** Returns the journal of a store whose member does not run. */
function sourceOf(store: Store): Source {
  const { identity, commits } = store;
  const credentials = () => ({ ...identity, session: 'stopped', commits });
  const pages = new JournalPages(
    { store, transport: { payloadBytesMax: Number.POSITIVE_INFINITY }, credentials, fail: () => undefined },
    { journalEnd: { commit: commits, openingsAfter: commits, incarnation: 0, opening: 0 } },
  );
  return (pull) => pages.read(pull);
}
