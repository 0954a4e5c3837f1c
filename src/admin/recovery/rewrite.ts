import { basename, resolve } from 'node:path';
import { StoreCorruptError } from '../../contract/errors.ts';
import { JournalPages } from '../../follow/journal-pages.ts';
import type { Source } from '../../follow/source.ts';
import type { Store } from '../../ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { entriesAfter } from '../../protocol/retirement-log.ts';
import { findingOf } from '../../store/failures.ts';
import { describeMissingLog, markAsLeftOpen } from '../../store/log/missing-log.ts';
import { openStore } from '../../store/open.ts';
import { type Guard, restoreStores } from '../../store/restore.ts';
import type { SavedRegister } from '../../store/restored-registers.ts';
import type { SqliteStore } from '../../store/sqlite-store.ts';
import { backupPages } from '../backup/backup-pages.ts';
import { type Loss, lossOf } from './loss.ts';
import { mergedContents, type Remains, remainsIn } from './merge.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { type Copy, requireOneCluster } from './one-cluster.ts';
import { requireSources, whyPerhapsPartial } from './sources.ts';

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
  /**
   * Receives the number of registers in the store that is being written, the completed part of writing all stores, from
   * 0 to 1, and the present step in words. Both numbers are 0 until the writing begins.
   */
  readonly onProgress: (registers: number, share: number, step: string) => void;
  /** Receives a line for each conflict, and if the stores may be of several clusters, or incomplete copies. */
  readonly warn?: (line: string) => void;
  readonly guard?: Guard;
}

/** A cluster that was created from the rest of another one. */
export interface Rewritten {
  readonly cluster: string;
  readonly members: readonly { readonly member: MemberId; readonly data: string }[];
  readonly registers: number;
  readonly loss: Loss;
  /** The write-ahead logs that are missing, although their stores were not closed. Those stores count for no member. */
  readonly missingLogs: readonly string[];
}

/**
 * Creates all stores of a new cluster from the remaining stores of an old one, or none. The old ones keep their
 * registers.
 * @throws BadInputError if they are not from one cluster.
 * @throws as `requireSources`, `openStore` and `restoreStores`.
 */
export async function rewriteMembers(options: RewriteOptions): Promise<Rewritten> {
  const { from, backups = [], warn = () => undefined } = options;
  await requireSources(from, options.to);
  const stores: SqliteStore[] = [];
  try {
    for (const dataDir of from) stores.push(await openSource(dataDir, options));
    const { summaries, ...saved } = await remainsIn(backups);
    const journals = [...stores.map((store, at) => copyOfStore(from[at] ?? '', store)), ...saved.journals];
    await requireOneCluster(journals, warn);
    const sources = stores.map(({ identity: { storeId, incarnation } }) => `${storeId} ${incarnation}`);
    const cluster = nameOfNewCluster(options.cluster, [...sources, ...summaries.map(({ sha256 }) => sha256)]);
    const remains = { ...saved, journals, entries: [...(await entriesOf(stores)), ...saved.entries] };
    const made = await createCluster(cluster, remains, options);
    // Another copy of such a store may lack the same commits.
    const incomplete = stores.flatMap(({ missingLog, identity }) => (missingLog === undefined ? [] : identity.storeId));
    const loss = lossOf(stores, ({ identity }) => !incomplete.includes(identity.storeId));
    return { ...made, loss, missingLogs: stores.flatMap(({ missingLog }) => missingLog ?? []) };
  } catch (error) {
    if (!(error instanceof StoreCorruptError)) throw error;
    throw new StoreCorruptError(`${findingOf(error)} ${TRY_SALVAGE}`, error);
  } finally {
    await Promise.all(stores.map(closeSource));
  }
}

async function openSource(dataDir: string, { onProgress, warn = () => undefined }: RewriteOptions) {
  onProgress(0, 0, `Opening ${dataDir}`);
  // Opening creates the lock file.
  const partial = await whyPerhapsPartial(dataDir);
  const store = await openStore({ dataDir });
  if (store.missingLog !== undefined) warn(`warning: ${describeMissingLog(store.missingLog)}`);
  else if (partial !== undefined && store.enrolled) warn(partial);
  return store;
}

/** A salvage may follow, or a second rewrite, and must come to know of a missing log too. */
async function closeSource(store: SqliteStore): Promise<void> {
  await store.close();
  if (store.missingLog !== undefined) await markAsLeftOpen(store.missingLog);
}

/**
 * Fills the stores of all new members with the same registers.
 * @throws as `restoreStores`.
 */
export async function createCluster(
  cluster: string,
  remains: Remains,
  { to, onProgress, warn = () => undefined, guard }: RewriteOptions,
): Promise<Omit<Rewritten, 'loss' | 'missingLogs'>> {
  const members = to.map((dataDir) => ({ member: basename(resolve(dataDir)), data: resolve(dataDir) }));
  const ids = members.map(({ member }) => member);
  const onProgressOf = (at: number) => (registers: number, share: number) =>
    onProgress(registers, (at + share) / members.length, `Writing ${to[at]}`);
  // Only some of the members would look like a cluster that has lost the others.
  const { registers } = await restoreStores(
    members.map(({ member, data }, at) => ({
      options: { dataDir: data, member, members: ids, cluster },
      // Each store has the same conflicts.
      ...mergedContents(remains, { onProgress: onProgressOf(at), warn: at === 0 ? warn : () => undefined }),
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
