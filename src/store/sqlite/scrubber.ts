import { type FileHandle, open } from 'node:fs/promises';
import { sync } from '../files.ts';
import { beginFreshLog } from '../log/verify-log.ts';
import type { Database } from './database.ts';

/*
 * `secure_delete` zeroes a row where it is deleted. But when SQLite moves rows between the pages of a B-tree, it leaves
 * their old bytes in the unused part of a page, and no statement removes those. So this zeroes the unused parts in the
 * file itself (https://sqlite.org/fileformat2.html#b_tree_pages). SQLite never reads them, so a write that is torn or
 * lost does no harm.
 */

/** The number of bytes that one step reads. */
const STEP_BYTES = 1_048_576;
/** The most pages that are cleaned while other writes wait. */
const TURN_PAGES = 128;
/** The position of the page that SQLite uses for locks only. On Windows it cannot be read. */
const LOCK_PAGE_AT = 2 ** 30;
/** The size of the header of a B-tree page, by its first byte. */
const HEADER_BYTES: Readonly<Record<number, number>> = { 2: 12, 5: 12, 10: 8, 13: 8 };
const FREE_BLOCK_HEADER_BYTES = 4;
const ZEROS = Buffer.alloc(65_536);

type Range = readonly [from: number, to: number];

/** Removes the remains of deleted rows from a database and its write-ahead log. */
export class Scrubber {
  readonly #database: Database;
  readonly #file: string;
  readonly #inTurn: (work: () => Promise<void>) => Promise<void>;
  #handle: FileHandle | undefined;

  /** @param inTurn runs work while nothing else writes to the database. */
  constructor(database: Database, file: string, inTurn: (work: () => Promise<void>) => Promise<void>) {
    this.#database = database;
    this.#file = file;
    this.#inTurn = inTurn;
  }

  /** Removes the remains of the rows that were deleted before the call, for good. Pauses after each step. */
  async *run(): AsyncGenerator<void, void> {
    this.#handle ??= await open(this.#file, 'r+');
    const handle = this.#handle;
    await this.#inTurn(() => beginFreshLog(this.#database, this.#file));
    const pageBytes = Number(await this.#database.pragma('page_size'));
    const { size } = await handle.stat();
    const bytes = Buffer.alloc(Math.min(STEP_BYTES, size));
    const suspects: number[] = [];
    // Other writes go on, so this only finds the pages to look at again.
    for (let at = 0; at < size; at += STEP_BYTES) {
      const start = at === LOCK_PAGE_AT ? at + pageBytes : at;
      const { bytesRead } = await handle.read(bytes, 0, bytes.length - (start - at), start);
      for (let page = 0; page + pageBytes <= bytesRead; page += pageBytes) {
        if (remainsIn(bytes.subarray(page, page + pageBytes), size / pageBytes).length > 0) suspects.push(start + page);
      }
      yield;
      while (suspects.length >= TURN_PAGES || (suspects.length > 0 && at + STEP_BYTES >= size)) {
        await this.#inTurn(() => this.#clean(handle, suspects.splice(0, TURN_PAGES), pageBytes));
        yield;
      }
    }
    await this.#inTurn(async () => {
      await beginFreshLog(this.#database, this.#file);
      await sync(handle);
    });
  }

  /** Call it after the database is closed: closing any descriptor of the file drops SQLite's locks. */
  async close(): Promise<void> {
    await this.#handle?.close();
    this.#handle = undefined;
  }

  async #clean(handle: FileHandle, positions: readonly number[], pageBytes: number): Promise<void> {
    // From here on the file has the current version of every page.
    await beginFreshLog(this.#database, this.#file);
    const pages = (await handle.stat()).size / pageBytes;
    const cleanings = positions.map(async (at) => {
      const page = Buffer.alloc(pageBytes);
      if ((await handle.read(page, 0, pageBytes, at)).bytesRead < pageBytes) return;
      for (const [from, to] of remainsIn(page, pages)) await handle.write(ZEROS, 0, to - from, at + from);
    });
    // No write may outlast the turn, also after a failure.
    await Promise.allSettled(cleanings);
    await Promise.all(cleanings);
    // SQLite would write the old bytes again from its cache.
    await this.#database.exec('PRAGMA shrink_memory');
  }
}

/**
 * Lists the unused parts of a page that are not all zeros. There are none in a page that is not certainly an intact
 * page of a B-tree.
 * @param pages the number of pages in the file.
 */
function remainsIn(page: Buffer, pages: number): Range[] {
  const headerBytes = HEADER_BYTES[page[0] as number];
  // An overflow page has any content, but begins with the number of a page. So does a page that lists free pages.
  if (headerBytes === undefined || page.readUInt32BE(0) <= pages) return [];
  const pointersEnd = headerBytes + 2 * page.readUInt16BE(3);
  const contentAt = page.readUInt16BE(5) || ZEROS.length;
  if (pointersEnd > contentAt || contentAt > page.length) return [];
  const freeBlocks = freeBlocksIn(page, contentAt);
  if (freeBlocks === undefined) return [];
  const unused: Range[] = [[pointersEnd, contentAt], ...freeBlocks];
  const remains = unused.filter(([from, to]) => page.compare(ZEROS, 0, to - from, from, to) !== 0);
  for (let at = headerBytes; remains.length > 0 && at < pointersEnd; at += 2) {
    const cell = page.readUInt16BE(at);
    if (remains.some(([from, to]) => from <= cell && cell < to)) return [];
  }
  return remains;
}

/** Lists the gaps between the rows of a page, without the headers that link them. Undefined if those are malformed. */
function freeBlocksIn(page: Buffer, contentAt: number): Range[] | undefined {
  const blocks: Range[] = [];
  for (let at = page.readUInt16BE(1), end = contentAt; at !== 0; at = page.readUInt16BE(at)) {
    if (at < end || at + FREE_BLOCK_HEADER_BYTES > page.length) return undefined;
    end = at + page.readUInt16BE(at + 2);
    if (end < at + FREE_BLOCK_HEADER_BYTES || end > page.length) return undefined;
    blocks.push([at + FREE_BLOCK_HEADER_BYTES, end]);
  }
  return blocks;
}
