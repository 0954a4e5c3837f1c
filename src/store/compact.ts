import { rename, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BadInputError, StoreFailedError, StoreLockedError } from '../common/contract/errors.ts';
import { whileLocked } from './check.ts';
import { removeLeftDrafts } from './drafts.ts';
import { compactFailure } from './failures.ts';
import {
  copyOf,
  createPrivate,
  databasesOf,
  diskUsageOf,
  exists,
  removeCopies,
  requireOwner,
  syncToDisk,
} from './files.ts';
import { unlessDamaged } from './index/saved-index.ts';
import { Journal } from './journal/journal.ts';
import { holderOf } from './lock/lock-holder.ts';
import { findStore, openForUpkeep } from './open.ts';
import { Database, prepareToRead } from './sqlite/database.ts';
import { requireDrivers } from './sqlite/driver.ts';
import { Scrubber } from './sqlite/scrubber.ts';
import { markAsLeftOpen } from './wal/missing-log.ts';
import { beginFreshLog } from './wal/verify-log.ts';

/*
 * Each database is copied without its free pages. The copy is checked and synced, and then takes the name of the original,
 * whose log is empty by then. Both have the same rows, so a power failure may leave either.
 */

const LOOK_MS = 20;
const MEGABYTE = 1_000_000;
/** The room beyond the used pages: a copy may pack its rows less tightly, and SQLite keeps logs beside both files. */
const SPARE = { share: 0.02, bytes: MEGABYTE / 2 };

/** The size of all files of a store. */
export interface Compacted {
  readonly member: string;
  readonly bytesBefore: number;
  readonly bytesAfter: number;
  /** See `Checked.missingLog`. */
  readonly missingLog: string | undefined;
}

/**
 * Gives the free pages of a stopped member's store back to the file system. It first erases what is retired.
 * @throws BadInputError if its file has another name.
 * @throws StoreFailedError if the disk has no room for a copy, or fails; otherwise as `verifyStore`.
 */
export async function compactStore(dataDir: string): Promise<Compacted> {
  requireDrivers();
  const file = await findStore(dataDir);
  const size = () => diskUsageOf(dirname(file)).then(({ journalBytes, indexBytes }) => journalBytes + indexBytes);
  try {
    await requireOwner(file, `stele compact ${dirname(file)}`);
    const bytesBefore = await size();
    const { stored, progress, missingLog } = await whileLocked(file, async (checked) => checked);
    if (progress !== undefined) await finishErasing(dataDir);
    await whileLocked(file, async ({ lastCommit }, lock) => {
      await requireOneName(file);
      await lock.handOverToSqlite();
      await lock.claim();
      await compactAll(file, lastCommit).finally(() => removeCopies(file));
    });
    if (missingLog !== undefined) await markAsLeftOpen(missingLog);
    return { member: stored.member, bytesBefore, bytesAfter: await size(), missingLog };
  } catch (error) {
    if (!(error instanceof StoreLockedError)) throw compactFailure(error, file);
    throw new StoreLockedError(
      `${(await holderOf(file)) ?? 'Another process'} has the store ${file} open. Nothing was changed. Stop its member while the others serve, or wait for the command that works on it; then run this again.`,
    );
  }
}

/** Another name of the file, such as a draft that cannot be deleted, would keep the old one out of the reach of erasing. */
async function requireOneName(file: string): Promise<void> {
  await removeLeftDrafts(file);
  if ((await stat(file)).nlink <= 1) return;
  throw new BadInputError(
    `${file} has another name, a hard link. That would keep the old file, with its space and its values, also once they are retired. It was not compacted. Find that name (find / -xdev -samefile ${file}), delete it, and run this again.`,
  );
}

async function finishErasing(dataDir: string): Promise<void> {
  const store = await openForUpkeep(dataDir);
  try {
    while (store.isErasing) await sleep(LOOK_MS);
    // This throws if the erasing has failed.
    await store.load([]);
  } finally {
    await store.close();
  }
}

async function compactAll(file: string, lastCommit: number): Promise<void> {
  await removeCopies(file);
  await compact(file, async (copy) => {
    for await (const _ of (await Journal.open(copy, file)).after(0, lastCommit));
  });
  // A start checks the indexes, and rebuilds a damaged one.
  for (const index of databasesOf(file).slice(1)) if (await exists(index)) await unlessDamaged(() => compact(index));
}

/** @param check reads the copy, and throws if it is not whole. */
async function compact(path: string, check?: (copy: Database) => Promise<void>): Promise<void> {
  const copy = copyOf(path);
  await using(path, async (database) => {
    await requireRoom(path, (await database.space()).usedBytes);
    if ((await database.pragma('journal_mode')) === 'wal') await beginFreshLog(database, path);
    await createPrivate(copy);
    await database.exec(`VACUUM INTO '${copy.replaceAll("'", "''")}'`);
  });
  await using(copy, async (database, scrubber) => {
    await database.exec('PRAGMA journal_mode = wal');
    // Copying moves rows between pages too, and the store may be recorded as clean.
    for await (const _ of scrubber.run());
    await check?.(database);
  });
  await syncToDisk(copy, 'file');
  await rename(copy, path);
  await syncToDisk(dirname(path), 'directory');
}

async function using(path: string, use: (database: Database, scrubber: Scrubber) => Promise<void>): Promise<void> {
  const database = await Database.open(path);
  const scrubber = new Scrubber(database, path);
  try {
    await prepareToRead(database);
    await use(database, scrubber);
  } finally {
    await database.close().finally(() => scrubber.close());
  }
}

async function requireRoom(path: string, usedBytes: number): Promise<void> {
  const bytes = usedBytes * (1 + SPARE.share) + SPARE.bytes;
  const { freeBytes, totalBytes } = await diskUsageOf(dirname(path));
  // Some file systems report no size at all.
  if (bytes <= freeBytes || totalBytes === 0) return;
  const tenths = [Math.ceil((10 * bytes) / MEGABYTE), Math.floor((10 * freeBytes) / MEGABYTE)];
  const [needed, free] = tenths.map((one) => `${(one / 10).toFixed(1)} MB`);
  throw new StoreFailedError(
    `Compacting ${path} needs ${needed} for a copy of what it holds, but its disk has ${free} free. The store is intact, and its member reuses the free pages. Free some space there, or move the directory to a larger disk; then run this again.`,
  );
}
