import { rm } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { StoreCorruptError } from '../../../common/contract/errors.ts';
import type { Store } from '../../../common/ports.ts';
import { JournalPages } from '../../../node/follow/journal-pages.ts';
import type { Source } from '../../../node/follow/source.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { entriesAfter } from '../../../protocol/retirement-log.ts';
import { findingOf } from '../../../store/failures.ts';
import { openStore } from '../../../store/open.ts';
import { type Guard, restoreStores } from '../../../store/restore.ts';
import type { SavedRegister } from '../../../store/restored-registers.ts';
import type { SqliteStore } from '../../../store/sqlite-store.ts';
import { describeMissingLog, markAsLeftOpen } from '../../../store/wal/missing-log.ts';
import { backupPages } from '../backup/backup-pages.ts';
import { type Oversight, raiseDoubts } from './doubts.ts';
import type { Origin } from './kinship.ts';
import { type Loss, lossOf } from './loss.ts';
import { mergedContents, type Remains, remainsIn } from './merge.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { type Copy, originsOf, requireOneCluster } from './one-cluster.ts';
import { findMissingLock, ofMissingLock, requireSources } from './sources.ts';
import { doubtsOnStream, sourceIn } from './stream-coverage.ts';

const TRY_SALVAGE =
  'Nothing was created. Keep every directory, and repeat this command with --salvage, which saves the intact registers of damaged stores.';

export interface RewriteOptions<Found = Assessment> extends Oversight<Found> {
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
  readonly guard?: Guard;
}

/** What the remaining stores of a cluster show of their own completeness. */
export interface Assessment {
  readonly loss: Loss;
  /** The write-ahead logs that are missing, although their stores were not closed. Those stores count for no member. */
  readonly missingLogs: readonly string[];
}

/** A cluster that was created from the rest of another one. */
export interface NewCluster {
  readonly cluster: string;
  readonly members: readonly { readonly member: MemberId; readonly data: string }[];
  readonly registers: number;
}

export interface Rewritten extends NewCluster, Assessment {}

interface OldStore {
  readonly dataDir: string;
  readonly store: SqliteStore;
  /** See `findMissingLock`. */
  readonly missingLock: string | undefined;
}

/**
 * Creates all stores of a new cluster from the remaining stores of an old one, or none. The old ones keep their
 * registers.
 * @throws BadInputError if they are not from one cluster.
 * @throws as `confirm`, `requireSources`, `openStore` and `restoreStores`.
 */
export async function rewriteMembers(options: RewriteOptions): Promise<Rewritten> {
  const { from, backups = [] } = options;
  await requireSources(from, options.to);
  const { summaries, ...saved } = await remainsIn(backups);
  const old: OldStore[] = [];
  try {
    for (const dataDir of from) old.push(await openSource(dataDir, options));
    const stores = old.map(({ store }) => store);
    const journals = [...old.map(({ dataDir, store }) => copyOfStore(dataDir, store)), ...saved.journals];
    const remains = { ...saved, journals, entries: [...(await entriesOf(stores)), ...saved.entries] };
    const ofKinship = await requireOneCluster(journals);
    const origins = await originsOf(saved.journals);
    const { doubts, ...found } = assess(old, origins);
    const known = await Promise.all(old.map(({ dataDir, store }) => sourceIn(dataDir, store)));
    const ofStream = await doubtsOnStream([...known, ...origins], remains);
    raiseDoubts(options, [...ofKinship, ...doubts, ...ofStream], found);
    const sources = stores.map(({ identity: { storeId, incarnation } }) => `${storeId} ${incarnation}`);
    const cluster = nameOfNewCluster(options.cluster, [...sources, ...summaries.map(({ sha256 }) => sha256)]);
    return { ...(await createCluster(cluster, remains, options)), ...found };
  } catch (error) {
    if (!(error instanceof StoreCorruptError)) throw error;
    throw new StoreCorruptError(`${findingOf(error)} ${TRY_SALVAGE}`, error);
  } finally {
    await Promise.all(old.map(closeSource));
  }
}

/** Leaves out each store that may lack its last commits. That is a doubt only if the others are no majority. */
function assess(old: readonly OldStore[], backups: readonly Origin[]): Assessment & { readonly doubts: string[] } {
  const whyShort = ({ dataDir, store, missingLock }: OldStore) => {
    if (store.missingLog !== undefined) return describeMissingLog(store.missingLog);
    if (missingLock !== undefined && store.enrolled) return ofMissingLock(dataDir);
    const { storeId, epoch } = store.identity;
    const later = backups.find((one) => one.epoch > epoch || (one.storeId === storeId && one.commits > store.commits));
    return later && `The store in ${dataDir} is an old copy, because ${later.path} is newer.`;
  };
  // Another copy of a store without its log may lack the same commits.
  const withoutLog = old.flatMap(({ store }) => (store.missingLog === undefined ? [] : store.identity.storeId));
  const counted = old.filter((one) => whyShort(one) === undefined && !withoutLog.includes(one.store.identity.storeId));
  const stores = old.map(({ store }) => store);
  const loss = lossOf(stores, (store) => counted.some((one) => one.store === store));
  const missingLogs = stores.flatMap(({ missingLog }) => missingLog ?? []);
  return { loss, missingLogs, doubts: loss.isNone ? [] : old.flatMap((one) => whyShort(one) ?? []) };
}

async function openSource(dataDir: string, { onProgress }: RewriteOptions): Promise<OldStore> {
  onProgress(0, 0, `Opening ${dataDir}`);
  // Opening creates the lock file.
  const missingLock = await findMissingLock(dataDir);
  return { dataDir, missingLock, store: await openStore({ dataDir }) };
}

/** A salvage may follow, or a second rewrite, and must have the same doubts. */
async function closeSource({ store, missingLock }: OldStore): Promise<void> {
  await store.close();
  if (store.missingLog !== undefined) await markAsLeftOpen(store.missingLog);
  else if (missingLock !== undefined) await rm(missingLock, { force: true });
}

/**
 * Fills the stores of all new members with the same registers.
 * @throws as `restoreStores`.
 */
export async function createCluster(
  cluster: string,
  remains: Remains,
  options: RewriteOptions<never>,
): Promise<NewCluster> {
  const { to, onProgress, guard } = options;
  const members = to.map((dataDir) => ({ member: basename(resolve(dataDir)), data: resolve(dataDir) }));
  const ids = members.map(({ member }) => member);
  const onProgressOf = (at: number) => (registers: number, share: number) =>
    onProgress(registers, (at + share) / members.length, `Writing ${to[at]}`);
  // Only some of the members would look like a cluster that has lost the others.
  const { registers } = await restoreStores(
    members.map(({ member, data }, at) => ({
      options: { dataDir: data, member, members: ids, cluster },
      // Each store has the same conflicts.
      ...mergedContents(remains, { ...(at === 0 && options), onProgress: onProgressOf(at) }),
    })),
    guard,
  );
  return { cluster, members, registers };
}

/** Loads the entries of the log of retirement from all stores, until none of them has any of the next ones. */
async function entriesOf(stores: readonly Store[]): Promise<readonly SavedRegister[]> {
  const entries: SavedRegister[] = [];
  for (let after = 0, found = -1; found < entries.length;) {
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
