import { type FileHandle, open } from 'node:fs/promises';
import { logOf, sync } from '../files.ts';
import { FRAME_HEADER_BYTES, framesOf } from '../wal/log-frames.ts';
import { beginFreshLog, copyLog } from '../wal/verify-log.ts';
import { type Database, ERASING_PRAGMAS, prepare } from './database.ts';
import { remainsIn, ZEROS } from './remains.ts';

/*
 * `secure_delete` zeroes a row where it is deleted. But when SQLite moves rows between the pages of a B-tree, it leaves
 * their old bytes in the unused part of a page, and no statement removes those. So this zeroes such remains in the file
 * itself. SQLite never reads them, so a write that is torn or lost does no harm.
 *
 * A file is **clean** if only pages that are in its write-ahead log can have remains. One scan of the file makes it so.
 * From then on the scrubber makes the checkpoints in place of SQLite, and zeroes the remains in the pages of a log before
 * that log is emptied or reused. After a crash, the log still lists the pages to look at.
 */

/** The number of bytes that one step of a scan reads. */
const STEP_BYTES = 1_048_576;
/** The most pages that are cleaned at once. */
const STEP_PAGES = 128;
/** The position of the page that SQLite uses for locks only. On Windows it cannot be read. */
const LOCK_PAGE_AT = 2 ** 30;
/** An estimate of the pages that a transaction writes besides those for its bytes. */
const TRANSACTION_PAGES = 2;

/** Runs work while nothing else writes to the database. */
type InTurn = (work: () => Promise<void>) => Promise<void>;

/**
 * Removes the remains of deleted rows from a database and its write-ahead log. Nothing may write to the database during
 * a call, except for `run`.
 */
export class Scrubber {
  readonly #database: Database;
  readonly #file: string;
  #handle: FileHandle | undefined;
  #isClean = false;
  #pageBytes = 0;
  /** The pages after which a checkpoint is due. Undefined while SQLite makes the checkpoints. */
  #logPagesMax: number | undefined;
  #logPages = 0;

  constructor(database: Database, file: string) {
    this.#database = database;
    this.#file = file;
  }

  get isClean(): boolean {
    return this.#isClean;
  }

  /** Keeps a clean file clean from now on. Call it before anything writes to the file. */
  async keepClean(): Promise<void> {
    await this.#controlCheckpoints();
    this.#isClean = true;
  }

  /**
   * Counts a transaction, and makes a checkpoint if one is due. A wrong size only changes the length of the log.
   * @returns undefined if none is due.
   */
  afterWrite(bytes: number): Promise<void> | undefined {
    if (this.#logPagesMax === undefined) return undefined;
    this.#logPages += TRANSACTION_PAGES + bytes / this.#pageBytes;
    return this.#logPages < this.#logPagesMax ? undefined : this.#checkpoint();
  }

  /** Copies the log into the file, and empties it for good. A clean file then has no remains at all. */
  async emptyLog(): Promise<void> {
    this.#logPages = 0;
    if (this.#logPagesMax !== undefined) await this.#cleanLogged(await copyLog(this.#database, this.#file));
    await beginFreshLog(this.#database, this.#file);
  }

  /** Removes the remains of the rows that were deleted before the call, for good. Pauses after each step. */
  async *run(inTurn: InTurn = (work) => work()): AsyncGenerator<void, void> {
    if (!this.#isClean) yield* this.#scan(inTurn);
    await inTurn(() => this.emptyLog());
  }

  /** Call it after the database is closed: closing any descriptor of the file drops SQLite's locks. */
  async close(): Promise<void> {
    await this.#handle?.close();
    this.#handle = undefined;
  }

  async #controlCheckpoints(): Promise<void> {
    this.#pageBytes = Number(await this.#database.pragma('page_size'));
    this.#logPagesMax ??= Number(await this.#database.pragma('wal_autocheckpoint'));
    await prepare(this.#database, { ...ERASING_PRAGMAS, wal_autocheckpoint: 0 });
  }

  async #checkpoint(): Promise<void> {
    this.#logPages = 0;
    // As with SQLite's own checkpoints, a failure is no failure of the commit. The log stays, and grows.
    const frames = await copyLog(this.#database, this.#file).catch(() => 0);
    // A start takes a torn header for damage unless the file has the pages of the log byte for byte.
    if (await this.#cleanLogged(frames)) await beginFreshLog(this.#database, this.#file);
  }

  /** Cleans the pages in the first frames of the log, which the file has too. Returns whether any had remains. */
  async #cleanLogged(frames: number): Promise<boolean> {
    if (frames === 0) return false;
    const pages = await this.#pages();
    const suspects = new Set<number>();
    const log = await open(logOf(this.#file), 'r');
    try {
      for await (const frame of framesOf(log, FRAME_HEADER_BYTES + this.#pageBytes, frames)) {
        const page = Buffer.from(frame.buffer, frame.byteOffset + FRAME_HEADER_BYTES, this.#pageBytes);
        const at = (frame.getUint32(0) - 1) * this.#pageBytes;
        // The last frame of a page counts.
        if (remainsIn(page, pages).length > 0) suspects.add(at);
        else suspects.delete(at);
      }
    } finally {
      await log.close();
    }
    if (suspects.size > 0) await this.#clean([...suspects]);
    return suspects.size > 0;
  }

  async *#scan(inTurn: InTurn): AsyncGenerator<void, void> {
    await inTurn(() => this.#controlCheckpoints().then(() => this.emptyLog()));
    const [handle, pageBytes, pages] = [await this.#opened(), this.#pageBytes, await this.#pages()];
    const size = pages * pageBytes;
    const bytes = Buffer.alloc(Math.min(STEP_BYTES, size));
    const suspects: number[] = [];
    // Other writes go on, so this only finds the pages to look at again.
    for (let at = 0; at < size; at += STEP_BYTES) {
      const start = at === LOCK_PAGE_AT ? at + pageBytes : at;
      const { bytesRead } = await handle.read(bytes, 0, bytes.length - (start - at), start);
      for (let page = 0; page + pageBytes <= bytesRead; page += pageBytes) {
        if (remainsIn(bytes.subarray(page, page + pageBytes), pages).length > 0) suspects.push(start + page);
      }
      yield;
      while (suspects.length >= STEP_PAGES || (suspects.length > 0 && at + STEP_BYTES >= size)) {
        await inTurn(() => this.emptyLog().then(() => this.#clean(suspects.splice(0, STEP_PAGES))));
        yield;
      }
    }
    // A killed process may have zeroed remains without a sync.
    await sync(handle);
    this.#isClean = true;
  }

  /** Zeroes the remains in some pages, for good. The file must have the current version of every page. */
  async #clean(positions: readonly number[]): Promise<void> {
    const [handle, pageBytes, pages] = [await this.#opened(), this.#pageBytes, await this.#pages()];
    for (let first = 0; first < positions.length; first += STEP_PAGES) {
      const cleanings = positions.slice(first, first + STEP_PAGES).map(async (at) => {
        const page = Buffer.alloc(pageBytes);
        if ((await handle.read(page, 0, pageBytes, at)).bytesRead < pageBytes) return;
        for (const [from, to] of remainsIn(page, pages)) await handle.write(ZEROS, 0, to - from, at + from);
      });
      // No write may outlast the turn, also after a failure.
      await Promise.allSettled(cleanings);
      await Promise.all(cleanings);
    }
    await sync(handle);
    // SQLite would write the old bytes again from its cache.
    await this.#database.exec('PRAGMA shrink_memory');
  }

  async #pages(): Promise<number> {
    return (await (await this.#opened()).stat()).size / this.#pageBytes;
  }

  async #opened(): Promise<FileHandle> {
    this.#handle ??= await open(this.#file, 'r+');
    return this.#handle;
  }
}
