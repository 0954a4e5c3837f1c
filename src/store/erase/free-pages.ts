import { dirname } from 'node:path';
import type { StoreParts } from '../commits.ts';
import { diskUsageOf } from '../files.ts';
import type { Database } from '../sqlite/database.ts';
import type { WriteQueue } from '../write-queue.ts';
import { LAST_RECORD } from './records.ts';

/** The most bytes in use with which a file is rewritten: while its commits wait, and at a start. */
export const SHRINK_WHILE_OPEN_BYTES = 16_777_216;
export const SHRINK_AT_START_BYTES = 268_435_456;
/** The least that is worth giving back. */
const FREE_BYTES_MIN = 1_048_576;
/** The number of free pages that one step overwrites. */
const STEP_PAGES = 256;

/**
 * Gives the free pages of a file back to the file system, if they are most of it. SQLite can do that only by copying
 * all the rest, in memory and in one transaction, so a large file stays as it is and reuses its free pages.
 */
export async function shrink(
  { database, file, scrubber }: Pick<StoreParts, 'database' | 'file' | 'scrubber'>,
  usedBytesMax: number,
): Promise<void> {
  const { freeBytes, usedBytes } = await database.space();
  if (freeBytes <= Math.max(FREE_BYTES_MIN, usedBytes) || usedBytes > usedBytesMax) return;
  // The write-ahead log has the whole copy for a while.
  if ((await diskUsageOf(dirname(file))).freeBytes < 2 * usedBytes) return;
  await database.exec('PRAGMA temp_store = MEMORY; VACUUM');
  await scrubber.emptyLog();
}

/*
 * The rest is for a store that was migrated from schema 2, without `secure_delete`. That has left old blocks in free
 * pages, and at the ends of reused ones. The first pass removes both, because nothing records whether a store was.
 */

/** Overwrites the free pages of the file, by filling them with rows and deleting those. Pauses after each step. */
export async function* overwriteFreePages(database: Database, writeQueue: WriteQueue): AsyncGenerator<void, void> {
  const pageBytes = Number(await database.pragma('page_size'));
  const freePages = async () => Math.min(STEP_PAGES, Number(await database.pragma('freelist_count')));
  for (let pages = await freePages(); pages > 0; pages = await freePages()) {
    const filler = `hex(zeroblob(${((pages + 1) * pageBytes) / 2}))`;
    const id = `(SELECT max(${LAST_RECORD}, max(id)) + 1 FROM retirement)`;
    await writeQueue.run(() => database.exec(`INSERT INTO retirement VALUES (${id}, ${filler}, 0)`), pages * pageBytes);
    yield;
  }
  for (const { id } of await database.all(`SELECT id FROM retirement WHERE id > ${LAST_RECORD}`)) {
    await writeQueue.run(
      () => database.exec(`DELETE FROM retirement WHERE id = ${Number(id)}`),
      STEP_PAGES * pageBytes,
    );
    yield;
  }
}

/**
 * Returns whether the row of a block may leave the end of its last overflow page unused
 * (https://sqlite.org/fileformat2.html#cell_payload_overflow_pages).
 */
export function endsInUnusedBytes(blockBytes: number, pageBytes: number): boolean {
  const localMax = pageBytes - 35;
  const localMin = Math.floor(((pageBytes - 12) * 32) / 255) - 23;
  // The header of the row has four to six bytes.
  const rowSizes = [4, 5, 6].map((headerBytes) => headerBytes + blockBytes);
  return rowSizes.some((bytes) => bytes > localMax && localMin + ((bytes - localMin) % (pageBytes - 4)) > localMax);
}
