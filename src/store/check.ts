import type { OpenProgress } from '../common/contract/status.ts';
import type { MemberId } from '../protocol/ballot.ts';
import { areClean } from './erase/clean-files.ts';
import { type CommitRange, type Progress, readProgress } from './erase/progress.ts';
import { RECORD, readRecord } from './erase/records.ts';
import { rangesOfLog, type SavedZone } from './erase/zones.ts';
import { setBack } from './failures.ts';
import { exists, indexFileOf, logOf, rollbackOf } from './files.ts';
import { completeUpTo, lastKnownTo, readIndex, type SavedIndex } from './index/saved-index.ts';
import { Journal, readJournalEnd } from './journal/journal.ts';
import { StoreLock } from './lock/store-lock.ts';
import { Database, prepareToRead } from './sqlite/database.ts';
import { type IdentityRow, readIdentity } from './sqlite/identity.ts';
import { type PeerRow, readPeers } from './sqlite/peers.ts';
import { checkSchema } from './sqlite/schema.ts';
import { holdsCommit } from './wal/log-frames.ts';
import { findMissingLog } from './wal/missing-log.ts';
import { verifyLog } from './wal/verify-log.ts';
import { readWatermark, requireWatermark } from './wal/watermark.ts';

/** The size up to which a journal is read whole at every start. 64 MiB take a few tenths of a second. */
const VERIFY_BYTES_MAX = 67_108_864;

/** The findings of a start before it writes anything. */
export interface Checked {
  readonly schema: number;
  readonly stored: IdentityRow;
  readonly peers: Map<MemberId, PeerRow>;
  readonly lastCommit: number;
  /** Undefined for a store that has never saved anything about retirement. */
  readonly progress: Progress | undefined;
  readonly zones: readonly SavedZone[];
  /** See `areClean`. */
  readonly isClean: boolean;
  /** Undefined if it has to be rebuilt. */
  readonly index: SavedIndex | undefined;
  /** See `findMissingLog`. It is only looked for without a watermark, and refuses no start: a crash can leave the same files. */
  readonly missingLog: string | undefined;
}

/**
 * Checks everything that can refuse a start, and writes nothing.
 * @throws StoreCorruptError, StoreVersionError
 */
export async function checkStore(
  file: string,
  lock: StoreLock,
  onProgress: (progress: OpenProgress) => void = () => undefined,
): Promise<Checked> {
  if ((await exists(rollbackOf(file))) && !(await holdsCommit(logOf(file)))) await rollBack(file, lock);
  const database = await Database.openToRead(file);
  try {
    await prepareToRead(database);
    const schema = await checkSchema(database, file);
    const stored = await readIdentity(database, file);
    const peers = await readPeers(database, file);
    const progress = await readProgress(database, file);
    const lastCommit = await readJournalEnd(database, file, stored.commits);
    const watermark = await readWatermark(file, stored.storeId);
    if (watermark !== undefined) await requireWatermark(file, watermark, { ...stored, commits: lastCommit });
    const journal = await Journal.open(database, file);
    const index = await readIndex(indexFileOf(file), stored.storeId);
    await checkLastKnown(journal, index, lastCommit, file);
    const bytes = Number(await database.pragma('page_count')) * Number(await database.pragma('page_size'));
    const zones = (progress && (await readRecord<SavedZone[]>(database, RECORD.zones))) ?? [];
    // The other commits are checked when they are read. The index proves that they must exist.
    const unread = bytes <= VERIFY_BYTES_MAX ? rangesOfLog(zones) : [{ after: 0, upTo: lastCommit }];
    for (const { after, upTo } of rangesBetween(unread, completeUpTo(index), lastCommit)) {
      for await (const { commit } of journal.after(after, upTo)) onProgress({ step: 'check', commit, lastCommit });
    }
    const isClean = progress !== undefined && (await areClean(database, file, stored.incarnation));
    const missingLog = watermark === undefined ? await findMissingLog(file, lastCommit > stored.commits) : undefined;
    return { schema, stored, peers, lastCommit, progress, zones, isClean, index, missingLog };
  } finally {
    // The file was only read, so a failing close says nothing about the store.
    await database.close().catch(() => undefined);
  }
}

/** Checks the store of a stopped member as a start does, and keeps its lock during `use`. */
export async function whileLocked<Result>(
  file: string,
  use: (checked: Checked, lock: StoreLock) => Promise<Result>,
): Promise<Result> {
  const lock = await StoreLock.take(file);
  try {
    await verifyLog(logOf(file), file);
    return await use(await checkStore(file, lock), lock);
  } finally {
    await lock.release();
  }
}

/** Lists the commits outside of some ranges, which are in order, and all those that the index lacks. */
function* rangesBetween(ranges: readonly CommitRange[], indexed: number, lastCommit: number): Generator<CommitRange> {
  let after = 0;
  for (const range of ranges.filter((one) => one.after < indexed)) {
    yield { after, upTo: range.after };
    after = Math.min(range.upTo, indexed);
  }
  yield { after, upTo: lastCommit };
}

/** Makes SQLite roll back an interrupted change. The first start makes one, when it turns the write-ahead log on. */
async function rollBack(file: string, lock: StoreLock): Promise<void> {
  await lock.handOverToSqlite();
  const database = await Database.open(file);
  try {
    await database.all('PRAGMA user_version');
  } finally {
    await database.close();
  }
}

/**
 * Checks that the journal has the last commit that the index knows of.
 * @throws StoreCorruptError if it is missing or different.
 */
async function checkLastKnown(
  journal: Journal,
  index: SavedIndex | undefined,
  lastCommit: number,
  file: string,
): Promise<void> {
  const { commit, checksum } = lastKnownTo(index);
  if (commit === 0) return;
  if (commit <= lastCommit && (await journal.block(commit))?.wasWrittenAs({ commit, checksum })) return;
  throw setBack(file, commit);
}
