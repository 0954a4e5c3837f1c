import { randomInt } from 'node:crypto';
import { rm, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { asError } from '../../common/thrown.ts';
import { createPrivate, exists, logOf, sideFilesOf } from '../files.ts';
import type { Watermark } from '../index/saved-index.ts';
import { Database, ERASING_PRAGMAS, INDEX_PRAGMAS, type Parameter, prepare, type Row } from '../sqlite/database.ts';
import { checksumOf } from '../sqlite/schema.ts';
import { Scrubber } from '../sqlite/scrubber.ts';
import { END, nameOf, type Run, type Slice } from './run.ts';

/** The version of the file. The checksum of the manifest covers it, so a file of another version is rebuilt. */
const VERSION = 1;
/** The number of entries in a chunk, and of chunks that one statement writes or deletes. */
const CHUNK_ENTRIES = 256;
const STATEMENT_CHUNKS = 16;
/** The free space that the file leaves to the journal: 32 MiB. */
const RESERVE_BYTES = 33_554_432;
/** 512 KiB, for the inner pages of the B-trees. */
const CACHE_SIZE = -512;

/**
 * A chunk has the entries of a run after the name `previous`, up to and including the name `last`. The first chunk
 * begins at the empty string and the last one ends at `END`, so a reader notices any chunk that is missing.
 */
const TABLES = `
CREATE TABLE manifest (id INTEGER PRIMARY KEY CHECK (id = 1), manifest TEXT NOT NULL, checksum INTEGER NOT NULL) STRICT;
CREATE TABLE chunks (
  run INTEGER NOT NULL, previous TEXT NOT NULL, last TEXT NOT NULL, checksum INTEGER NOT NULL, entries TEXT NOT NULL
) STRICT;
CREATE INDEX chunks_in_order ON chunks (run, last)`;
const READ = 'SELECT * FROM chunks WHERE run = ? AND last >= ? ORDER BY last LIMIT ?';
const DELETE = `DELETE FROM chunks WHERE rowid IN (SELECT rowid FROM chunks WHERE run = ? LIMIT ${STATEMENT_CHUNKS})`;

/** The runs that make up the index. Chunks of other runs are unfinished or obsolete. */
export interface Manifest {
  /** The runs have the names of all commits up to this one. */
  readonly upTo: Watermark;
  readonly runs: readonly ListedRun[];
}

export interface ListedRun {
  readonly id: number;
  /** A run of level n + 1 was merged from runs of level n. */
  readonly level: number;
  /** A number of entries of the log of retirement after which no mark could reach a name of the run, if there is one. */
  readonly outOfReachAt?: number;
}

/** Any failure of the file: damage, or an error of the disk. The journal is not affected. */
export class NameFileError extends Error {}

/** The file with the runs of names. It is created with the first run. Every method may throw a NameFileError. */
export class NameFile {
  readonly #path: string;
  readonly #storeId: string;
  #database: Database | undefined;
  #scrubber: Scrubber | undefined;
  #isClean: boolean;

  /** @param isClean whether the file is clean, and is to stay so: see `scrubber.ts`. */
  constructor(path: string, storeId: string, isClean = false) {
    this.#path = path;
    this.#storeId = storeId;
    this.#isClean = isClean;
  }

  /** Opens the file, and deletes the runs that a crash left behind. Returns undefined if there is no file. */
  open(): Promise<Manifest | undefined> {
    return guarded(async () => {
      if (!(await exists(this.#path))) return undefined;
      const database = await this.#connect();
      const [row] = await database.all('SELECT * FROM manifest');
      if (row?.checksum !== this.#checksumOfManifest(row?.manifest)) throw new Error('the manifest is damaged');
      const manifest: Manifest = JSON.parse(String(row.manifest));
      await database.exec(`DELETE FROM chunks WHERE run NOT IN (${manifest.runs.map(({ id }) => id).join()})`);
      return manifest;
    });
  }

  run(id: number): Run {
    return { read: (from, chunks) => guarded(() => this.#read(id, from, chunks)) };
  }

  /**
   * Writes a new run, and pauses after each statement.
   * @returns its id.
   */
  async *write(slices: AsyncIterable<Slice>): AsyncGenerator<void, number> {
    const id = randomInt(2 ** 47);
    let previous = '';
    let entries: readonly string[] = [];
    for await (const slice of slices) {
      entries = entries.concat(slice.entries);
      const isEnd = slice.last === END;
      while (entries.length > STATEMENT_CHUNKS * CHUNK_ENTRIES || (isEnd && previous !== END)) {
        const { rows, last } = chunksOf(id, previous, entries);
        previous = last;
        entries = entries.slice(rows.length * CHUNK_ENTRIES);
        await guarded(() => this.#insert(rows));
        yield;
      }
      if (slice.entries.length === 0) yield;
    }
    return id;
  }

  /** Replaces the manifest. A power failure may undo that, but never keeps it without the chunks before it. */
  save(manifest: Manifest): Promise<void> {
    const text = JSON.stringify(manifest);
    const row = [text, this.#checksumOfManifest(text)];
    return guarded(() => this.#write('INSERT OR REPLACE INTO manifest VALUES (1, ?, ?)', [row]));
  }

  /** Deletes a run that the manifest no longer has, and pauses after each statement. */
  async *delete(id: number): AsyncGenerator<void, void> {
    const deleteSome = async () => {
      const rows = await this.#connected.read(`${DELETE} RETURNING length(entries) AS bytes`, id);
      await this.#scrubber?.afterWrite(rows.reduce((sum, { bytes }) => sum + Number(bytes), 0));
      return rows.length > 0;
    };
    while (await guarded(deleteSome)) yield;
  }

  /** Removes what is left of deleted chunks from the file and its log. Nothing else may use the file during a step. */
  async *scrub(): AsyncGenerator<void, void> {
    const steps = this.#scrubber?.run();
    while (steps !== undefined && !(await guarded(() => steps.next())).done) yield;
    this.#isClean = true;
  }

  /** Returns whether the disk has more free space than the file leaves to the journal. */
  async hasRoom(): Promise<boolean> {
    const { bavail, bsize, blocks } = await guarded(() => statfs(dirname(this.#path)));
    // Some file systems report no size at all.
    return blocks === 0 || bavail * bsize >= RESERVE_BYTES;
  }

  /** Returns the bytes of the file that are free for reuse. */
  async reusableBytes(): Promise<number> {
    return (await guarded(async () => this.#database?.space()))?.freeBytes ?? 0;
  }

  /** Returns whether the file and its log are gone. That is as good as a scrub. */
  async confirmRemoved(): Promise<boolean> {
    const isRemoved = !(await exists(this.#path)) && !(await exists(logOf(this.#path)));
    this.#isClean ||= isRemoved;
    return isRemoved;
  }

  /** Closes and deletes the file. The log goes first, so that it never meets another file. */
  async remove(): Promise<void> {
    await this.#disconnect();
    for (const path of [...sideFilesOf(this.#path), this.#path]) await guarded(() => rm(path, { force: true }));
  }

  /** Closes the file, and deletes it if it cannot be kept clean. That loses nothing that the journal does not have. */
  async close(): Promise<void> {
    if (this.#isClean) await this.#scrubber?.emptyLog().catch(() => this.remove().catch(() => undefined));
    await this.#disconnect();
  }

  async #disconnect(): Promise<void> {
    await this.#database?.close().catch(() => undefined);
    await this.#scrubber?.close().catch(() => undefined);
    this.#database = undefined;
    this.#scrubber = undefined;
  }

  async #read(id: number, from: string, chunks: number): Promise<Slice> {
    const rows = await this.#connected.read(READ, id, from, chunks);
    const last = String(rows.at(-1)?.last ?? '');
    const isWhole = ({ previous, last: end, entries, checksum }: Row, at: number) =>
      (at === 0 ? String(previous) < from : previous === rows[at - 1]?.last) &&
      checksum === checksumOfChunk(id, previous, end, String(entries));
    if (last < from || !rows.every(isWhole)) throw new Error('a chunk is missing or damaged');
    const text = rows.map(({ entries }) => entries).join(' ');
    return { entries: text === '' ? [] : text.split(' '), last };
  }

  async #insert(rows: readonly Parameter[][]): Promise<void> {
    if (!(await this.hasRoom())) throw new Error('the disk is nearly full');
    if (this.#database === undefined) {
      await this.remove();
      await createPrivate(this.#path);
      await (await this.#connect()).exec(TABLES);
    }
    const places = rows.map(() => '(?, ?, ?, ?, ?)').join();
    await this.#write(`INSERT INTO chunks VALUES ${places}`, rows);
  }

  async #write(sql: string, rows: readonly Parameter[][]): Promise<void> {
    const parameters = rows.flat();
    await this.#connected.write(sql, rows.length, parameters);
    await this.#scrubber?.afterWrite(parameters.reduce((sum: number, one) => sum + String(one).length, 0));
  }

  async #connect(): Promise<Database> {
    this.#database = await Database.open(this.#path);
    await prepare(this.#database, { ...INDEX_PRAGMAS, ...ERASING_PRAGMAS, cache_size: CACHE_SIZE });
    this.#scrubber = new Scrubber(this.#database, this.#path);
    if (this.#isClean) await this.#scrubber.keepClean();
    return this.#database;
  }

  get #connected(): Database {
    if (this.#database === undefined) throw new Error('the file is closed');
    return this.#database;
  }

  #checksumOfManifest(text: unknown): number {
    return checksumOf(['names', VERSION, this.#storeId, text]);
  }
}

/** Builds the rows for one statement from the first entries. The chunk with the very last entry ends the run. */
function chunksOf(run: number, after: string, entries: readonly string[]): { rows: Parameter[][]; last: string } {
  const rows: Parameter[][] = [];
  let previous = after;
  for (let at = 0; rows.length < STATEMENT_CHUNKS && previous !== END; at += CHUNK_ENTRIES) {
    const last = at + CHUNK_ENTRIES < entries.length ? nameOf(entries[at + CHUNK_ENTRIES - 1] as string) : END;
    const text = entries.slice(at, at + CHUNK_ENTRIES).join(' ');
    rows.push([run, previous, last, checksumOfChunk(run, previous, last, text), text]);
    previous = last;
  }
  return { rows, last: previous };
}

function checksumOfChunk(run: number, previous: unknown, last: unknown, entries: string): number {
  return crc32(entries, checksumOf(['chunk', run, previous, last]));
}

async function guarded<Result>(use: () => Promise<Result>): Promise<Result> {
  try {
    return await use();
  } catch (cause) {
    throw new NameFileError(asError(cause).message, { cause });
  }
}
