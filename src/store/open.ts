import { realpath } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { BadInputError, NoStoreError } from '../common/contract/errors.ts';
import type { OpenProgress } from '../common/contract/status.ts';
import { nextIncarnation } from '../protocol/ballot.ts';
import { peersIn } from '../protocol/epochs.ts';
import { type Checked, checkStore } from './check.ts';
import type { StoreParts } from './commits.ts';
import { removeLeftDrafts } from './drafts.ts';
import { AppliedRules } from './erase/applied-rules.ts';
import { writeClean } from './erase/clean-files.ts';
import { SHRINK_AT_START_BYTES, shrink } from './erase/free-pages.ts';
import { openFailure } from './failures.ts';
import {
  closingOnFailure,
  filesOf,
  indexFileOf,
  logOf,
  makePrivate,
  removeCopies,
  requireWritable,
  storeFileOf,
  syncToDisk,
} from './files.ts';
import { Keydir } from './index/keydir.ts';
import { NameHash } from './index/name-hash.ts';
import { replay } from './index/replay.ts';
import { IndexFile } from './index/saved-index.ts';
import { Journal } from './journal/journal.ts';
import { StoreLock } from './lock/store-lock.ts';
import { migrate, requireRoom } from './migrations/migrate.ts';
import { isErrno } from './sqlite/codes.ts';
import { Database, ERASING_PRAGMAS, prepare, prepareToRead, prepareToWrite } from './sqlite/database.ts';
import { requireDrivers } from './sqlite/driver.ts';
import { type IdentityRow, writeIdentity } from './sqlite/identity.ts';
import { Scrubber } from './sqlite/scrubber.ts';
import { SqliteStore } from './sqlite-store.ts';
import { FileGuard } from './wal/file-guard.ts';
import { verifyLog } from './wal/verify-log.ts';
import { WatermarkWriter } from './wal/watermark.ts';

/** 16 MiB. */
const CACHE_BYTES_MAX = 16_777_216;

export interface OpenStoreOptions {
  /** The directory that `initStore` created. */
  readonly dataDir: string;
  /** The memory for recent commits, in bytes from 1. 16 MiB by default. */
  readonly cacheBytesMax?: number;
  /** Receives the progress. It takes long only for a large store that is migrated or lost its index. */
  readonly onProgress?: (progress: OpenProgress) => void;
  /** Called for a store that has saved anything, before it is written to. If it throws, the store stays as it was. */
  readonly beforeReuse?: (storeId: string) => Promise<void>;
}

/** The progress of reading a journal. */
export interface ReadProgress {
  readonly commit: number;
  readonly lastCommit: number;
}

/**
 * Opens the store of a member for this process alone, and begins a new incarnation, which is on disk before this
 * resolves. A refused start changes nothing in the directory.
 * @throws DriverMissingError if the package for locks cannot be loaded.
 * @throws NoStoreError if there is none.
 * @throws StoreLockedError at once, if a process has it open.
 * @throws StoreVersionError if another version of stele wrote it: see `checkSchema`.
 * @throws StoreCorruptError if it is damaged.
 * @throws StoreFailedError for any other error of the disk or of SQLite.
 * @throws BadInputError for an invalid `cacheBytesMax`.
 * @example const store = await openStore({ dataDir: '.stele/n1' });
 */
export function openStore(options: OpenStoreOptions): Promise<SqliteStore> {
  return open(options, nextIncarnation);
}

/**
 * Opens a store like `openStore`, for work that sends no message. It stays in its incarnation, by which its peers know it.
 */
export function openForUpkeep(dataDir: string): Promise<SqliteStore> {
  return open({ dataDir }, (incarnation) => incarnation);
}

async function open(options: OpenStoreOptions, incarnationAfter: typeof nextIncarnation): Promise<SqliteStore> {
  const { dataDir, cacheBytesMax = CACHE_BYTES_MAX, onProgress = () => undefined } = options;
  if (!Number.isSafeInteger(cacheBytesMax) || cacheBytesMax < 1) {
    throw new BadInputError(`cacheBytesMax is ${cacheBytesMax}. It must be a whole number of bytes, 1 or more.`);
  }
  requireDrivers();
  const file = await findStore(dataDir);
  let lock: StoreLock | undefined;
  try {
    lock = await StoreLock.take(file);
    // SQLite does not report a file system that cannot sync a directory.
    await syncToDisk(dirname(file), 'directory');
    // This must be before SQLite sees the log: it would copy the first part of a damaged log into the file, and
    // delete the rest.
    await verifyLog(logOf(file), file);
    const checked = await checkStore(file, lock, onProgress);
    if (checked.lastCommit > 0) await options.beforeReuse?.(checked.stored.storeId);
    await requireRoom(file, checked);
    const parts = await begin(file, lock, checked, cacheBytesMax, onProgress, incarnationAfter);
    const store = new SqliteStore(parts, resolve(dataDir));
    await closingOnFailure(store, () => store.applyRules());
    return store;
  } catch (error) {
    const failure = await openFailure(error, file);
    await lock?.release().catch(() => undefined);
    throw failure;
  }
}

/**
 * Checks that a store exists and can be written to, without touching it.
 * @throws DriverMissingError, NoStoreError, StoreFailedError as `openStore`.
 */
export async function requireStore(dataDir: string): Promise<void> {
  requireDrivers();
  await findStore(dataDir);
}

/** Opens the files of a checked store for writing, completes the index, and begins an incarnation. */
export async function begin(
  file: string,
  lock: StoreLock,
  checked: Checked,
  cacheBytesMax: number,
  onProgress: (progress: OpenProgress) => void,
  incarnationAfter = nextIncarnation,
): Promise<StoreParts> {
  await lock.handOverToSqlite();
  const database = await Database.open(file);
  const scrubber = new Scrubber(database, file);
  return await closingOnFailure({ close: () => database.close().finally(() => scrubber.close()) }, async () => {
    await prepareToRead(database);
    // SQLite keeps this lock as long as the connection.
    await database.exec('BEGIN EXCLUSIVE; COMMIT');
    // From here on, only a failing disk can refuse the start, so files may be written.
    await lock.claim();
    await makePrivate(filesOf(file));
    await prepareToWrite(database);
    await removeCopies(file);
    await removeLeftDrafts(file);
    const { stored, index, lastCommit, progress, zones, isClean } = checked;
    if (isClean) await scrubber.keepClean();
    await scrubber.emptyLog();
    const guard = new FileGuard(database, scrubber, file);
    await migrate(database, file, checked, onProgress);
    if (progress !== undefined) await prepare(database, ERASING_PRAGMAS);
    const rules = progress === undefined ? new AppliedRules() : await AppliedRules.fromSnapshot(database);
    const indexFile = await IndexFile.open(indexFileOf(file), stored.storeId, index?.state);
    return await closingOnFailure(indexFile, async () => {
      if (isClean) await indexFile.keepClean();
      const journal = await Journal.open(database, file, cacheBytesMax);
      const keydir = new Keydir(new NameHash(indexFile.state.seed), index?.segments);
      const replayed = await replay(journal, keydir, checked, onProgress);
      const followed = await indexFile.readFollowed(lastCommit);
      const last = (await journal.block(lastCommit)) ?? { commit: 0, checksum: 0, registers: 0 };
      const identity = { ...stored, incarnation: incarnationAfter(stored.incarnation), commits: lastCommit };
      await writeIncarnation(database, identity, checked);
      const watermark = await WatermarkWriter.start(lock, file, identity);
      if (progress !== undefined) await shrink({ database, file, scrubber }, SHRINK_AT_START_BYTES);
      const records = new Map([...checked.peers].map(([member, { record }]) => [member, record]));
      const peers = identity.epoch === 0 ? records : peersIn(identity, identity.member, records);
      return {
        file,
        lock,
        database,
        scrubber,
        guard,
        watermark,
        journal,
        keydir,
        indexFile,
        identity,
        peers,
        followed,
        last,
        rules,
        progress,
        zones,
        replayed,
        missingLog: checked.missingLog,
      };
    });
  });
}

/** Makes the first transaction of a process. */
async function writeIncarnation(database: Database, identity: IdentityRow, checked: Checked): Promise<void> {
  await database.exec('BEGIN');
  await writeIdentity(database, identity);
  if (checked.progress !== undefined) await writeClean(database, checked.isClean ? identity.incarnation : null);
  await database.exec('COMMIT');
}

/** Resolves links to the file of a store, because SQLite keeps its log beside the real file. */
export async function findStore(dataDir: string): Promise<string> {
  const file = storeFileOf(resolve(dataDir));
  try {
    const real = await realpath(file);
    await requireWritable(real);
    return real;
  } catch (error) {
    if (!isErrno(error) || !['ENOENT', 'ENOTDIR'].includes(error.code)) throw await openFailure(error, file);
    const place = error.code === 'ENOENT' ? dataDir : `${dataDir}, which leads through a file and not a directory`;
    throw new NoStoreError(
      `There is no store in ${place}, and none was created. A lost disk must not come back as an empty one: a member that forgot its votes could undo a decided value. For a new cluster, run "stele init" first. If the disk is lost for good, create a new store with "stele init --learner", then run "stele members replace".`,
      error,
    );
  }
}
