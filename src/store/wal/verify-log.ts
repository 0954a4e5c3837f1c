import { type FileHandle, open } from 'node:fs/promises';
import { StoreFailedError } from '../../common/contract/errors.ts';
import { damaged } from '../failures.ts';
import { exists, ifThere, logOf, syncToDisk } from '../files.ts';
import type { Database } from '../sqlite/database.ts';
import {
  FRAME_HEADER_BYTES,
  type Frame,
  framesOf,
  HEADER_BYTES,
  headerBefore,
  type LogHeader,
  readFrame,
  readHeader,
  type Sum,
  viewOf,
} from './log-frames.ts';

/** The position of the page size in a SQLite file, in two bytes. 1 stands for 65,536. */
const PAGE_SIZE_AT = 16;
const PAGE_BYTES_MAX = 65_536;

/**
 * Returns whether a log with a torn header has nothing that the file lacks.
 *
 * SQLite reuses a log and overwrites its header once the file has all of the log. A power failure during that write
 * tears the header, and then the file has every page of the old frames, byte for byte. If it lacks one, the frames
 * were needed, and something else damaged the header.
 * @param header the first bytes of the log.
 */
export async function isAllInFile(log: FileHandle, header: DataView, file: string): Promise<boolean> {
  const handle = await open(file, 'r');
  try {
    const start = await viewOf(handle, 0, PAGE_SIZE_AT + 2);
    if (start.byteLength < PAGE_SIZE_AT + 2) return false;
    const size = start.getUint16(PAGE_SIZE_AT);
    const pageBytes = size === 1 ? PAGE_BYTES_MAX : size;
    const pages = await committedPages(log, header, pageBytes);
    for (const [page, bytes] of pages) {
      const found = await viewOf(handle, (page - 1) * pageBytes, pageBytes);
      if (Buffer.compare(bytesOf(found), bytes) !== 0) return false;
    }
    return pages.size > 0;
  } finally {
    await handle.close();
  }
}

/** Reads the last committed version of each page in the log. */
async function committedPages(log: FileHandle, start: DataView, pageBytes: number): Promise<Map<number, Uint8Array>> {
  const committed = new Map<number, Uint8Array>();
  const begun = new Map<number, Uint8Array>();
  let header: ReturnType<typeof headerBefore> | undefined;
  let sum: Sum | undefined;
  for await (const view of framesOf(log, FRAME_HEADER_BYTES + pageBytes)) {
    header ??= headerBefore(view, start, pageBytes);
    const frame = readFrame(header, view, sum ?? [0, 0]);
    // The checksum before the first frame is lost with the header, so that frame counts as complete. Its page is
    // compared anyway.
    if (sum !== undefined && !frame.follows) break;
    sum = frame.sum;
    begun.set(frame.page, bytesOf(view).subarray(FRAME_HEADER_BYTES));
    if (!frame.isCommit) continue;
    for (const [page, bytes] of begun) committed.set(page, bytes);
    begun.clear();
  }
  return committed;
}

function bytesOf(view: DataView): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
}

/**
 * Checks that the write-ahead log still has every commit that it must have had. SQLite takes a frame with a wrong
 * checksum for the end of the log, as it must after a power failure, so one flipped bit would silently set the store
 * back.
 *
 * A power failure can tear only the last transaction: with `synchronous=FULL`, SQLite writes the next one after the
 * sync. All frames with the salts of the header are from one process, because each process begins with an empty log
 * (`beginFreshLog`). So a frame that follows a commit proves that everything up to that commit was on disk, and a bad
 * frame before it is damage. Damage to the very last commit looks like a power failure. The peers notice it, because
 * they remember the number of commits.
 * @param log the path of the log. It may be missing, and another process may be writing it.
 * @param file the file of the store.
 * @throws StoreCorruptError if a commit is missing.
 */
export async function verifyLog(log: string, file: string): Promise<void> {
  const handle = await ifThere(open(log, 'r'));
  if (handle === undefined) return;
  try {
    const damage = await damageIn(handle, file);
    // A frame that another process was writing is complete at the second look.
    if (damage === undefined || damage !== (await damageIn(handle, file))) return;
    throw damaged(`${log} is damaged: ${damage}. Do not remove it: it holds votes of this member.`);
  } finally {
    await handle.close();
  }
}

async function damageIn(handle: FileHandle, file: string): Promise<string | undefined> {
  const start = await viewOf(handle, 0, HEADER_BYTES);
  // The header is on disk before the first frame is written, so a shorter log never had a commit.
  if (start.byteLength < HEADER_BYTES) return undefined;
  const header = readHeader(start);
  if (header !== undefined) return await damagedFrame(handle, header);
  if ((await handle.stat()).size === HEADER_BYTES || (await isAllInFile(handle, start, file))) return undefined;
  return 'its header has changed since it was written';
}

async function damagedFrame(handle: FileHandle, header: LogHeader): Promise<string | undefined> {
  let bad: number | undefined;
  let previous: Pick<Frame, 'isCommit' | 'sum'> = { isCommit: false, sum: header.sum };
  let index = 0;
  for await (const view of framesOf(handle, header.frameBytes)) {
    const frame = readFrame(header, view, previous.sum);
    if (bad !== undefined && previous.isCommit && frame.follows) {
      return `its frame ${bad} has changed since it was written: a commit that ends there or later was on the disk`;
    }
    if (bad === undefined && !frame.follows) bad = index;
    previous = frame;
    index += 1;
  }
  return undefined;
}

/**
 * Copies the whole write-ahead log into the file, and empties it.
 *
 * SQLite accepts frames that a killed process wrote and never synced. If this process appended others, a power
 * failure could remove frames from the middle of the log. SQLite syncs the log first, then the file, and then empties
 * the log. The caller has locked and checked the store, and has written nothing to it.
 * @throws StoreFailedError if SQLite refuses.
 */
export async function beginFreshLog(database: Database, file: string): Promise<void> {
  const [row] = await database.all('PRAGMA wal_checkpoint(TRUNCATE)');
  if (row?.busy !== 0 || row.log !== 0) throw notCopied(file, row);
  // Otherwise a torn new header could reach the disk while the old frames still follow it.
  if (await exists(logOf(file))) await syncToDisk(logOf(file), 'file');
}

/**
 * Copies the whole write-ahead log into the file. The log stays as it is until the next write.
 * @returns the number of its frames.
 * @throws StoreFailedError if SQLite refuses.
 */
export async function copyLog(database: Database, file: string): Promise<number> {
  const [row] = await database.all('PRAGMA wal_checkpoint(FULL)');
  if (row?.busy !== 0 || row.log !== row.checkpointed) throw notCopied(file, row);
  return Number(row.log);
}

function notCopied(file: string, row: unknown): StoreFailedError {
  return new StoreFailedError(
    `SQLite did not copy the log of ${file} into the file (it returned ${JSON.stringify(row)}). Nothing is lost: the log is unchanged. Start the member again.`,
  );
}
