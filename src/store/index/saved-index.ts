import { randomInt } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { endianness } from 'node:os';
import { crc32 } from 'node:zlib';
import type { Followed } from '../../common/ports.ts';
import { serialQueue } from '../../common/timing/serial-queue.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Retired } from '../../protocol/retirement.ts';
import { closingOnFailure, createPrivate, exists, sideFilesOf } from '../files.ts';
import { RESULT, resultCode } from '../sqlite/codes.ts';
import { Database, INDEX_PRAGMAS, type Parameter, prepare, type Row } from '../sqlite/database.ts';
import { checksumOf } from '../sqlite/schema.ts';
import { Scrubber } from '../sqlite/scrubber.ts';
import { SEGMENTS } from './keydir.ts';
import type { HashSeed } from './name-hash.ts';
import { Segment } from './segment.ts';

/** The version of the file. An index of another version is rebuilt. */
const INDEX_VERSION = 3;
/** The version that lacks only the table `followed`. It is read, because an index reveals a journal that was set back. */
const VERSION_BEFORE_FOLLOWED = 2;
export const READABLE_VERSIONS: readonly number[] = [VERSION_BEFORE_FOLLOWED, INDEX_VERSION];
/** The number of segments that one statement reads or writes. */
export const GROUP_SEGMENTS = 4;

const FOLLOWED = `
CREATE TABLE followed (member TEXT NOT NULL PRIMARY KEY, mark TEXT NOT NULL, checksum INTEGER NOT NULL) STRICT;
PRAGMA user_version = ${INDEX_VERSION}`;

const TABLES = `
CREATE TABLE state (id INTEGER PRIMARY KEY CHECK (id = 1), state TEXT NOT NULL, checksum INTEGER NOT NULL) STRICT;
CREATE TABLE segments (
  number INTEGER PRIMARY KEY, last INTEGER NOT NULL, block INTEGER NOT NULL, entries BLOB NOT NULL, checksum INTEGER NOT NULL
) STRICT;${FOLLOWED}`;

const PLACES = Array.from({ length: GROUP_SEGMENTS }, () => '(?, ?, ?, ?, ?)').join(', ');
const WRITE = `INSERT OR REPLACE INTO segments (number, last, block, entries, checksum) VALUES ${PLACES}`;

/** The header of an index file. */
export interface IndexState {
  /** The store that the index belongs to. */
  readonly storeId: string;
  readonly seed: HashSeed;
  /** The byte order of the words. */
  readonly byteOrder: ReturnType<typeof endianness>;
}

/** A commit, and the checksum of its block. */
export interface Watermark {
  readonly commit: number;
  readonly checksum: number;
}

/** The rules of retirement, as far as the index needs them. */
type Covering = Pick<Retired, 'covers'>;

/**
 * The index file, with the segments of a keydir. It has its own connection, so that commits do not wait for it. Calls
 * take effect in their order.
 */
export class IndexFile {
  readonly state: IndexState;
  readonly #path: string;
  #database: Database;
  #scrubber: Scrubber;
  #isOpen = true;
  readonly #inTurn = serialQueue();

  private constructor(state: IndexState, database: Database, path: string) {
    this.state = state;
    this.#path = path;
    this.#database = database;
    this.#scrubber = new Scrubber(database, path);
  }

  /**
   * Opens the index of a store for writing.
   * @param found the header of the file. Undefined replaces the file by an empty one.
   */
  static async open(path: string, storeId: string, found: IndexState | undefined): Promise<IndexFile> {
    const state = found ?? { storeId, seed: [randomInt(2 ** 32), randomInt(2 ** 32)], byteOrder: endianness() };
    return new IndexFile(state, await (found === undefined ? create(path, state) : connect(path)), path);
  }

  /** See `Scrubber.keepClean`. */
  keepClean(): Promise<void> {
    return this.#inTurn(() => this.#scrubber.keepClean());
  }

  /** Saves copies of a group of segments, from the number `from` on: all or none. */
  write(from: number, last: Watermark, copies: readonly Uint32Array[]): Promise<void> {
    const rows = copies.flatMap((words, at): Parameter[] => {
      const bytes = new Uint8Array(words.buffer, words.byteOffset, words.byteLength);
      const checksum = checksumOfSegment(this.state, from + at, last, bytes);
      return [from + at, last.commit, last.checksum, bytes, checksum];
    });
    return this.#inTurn(async () => {
      await this.#database.write(WRITE, copies.length, rows);
      await this.#scrubber.afterWrite(copies.reduce((sum, words) => sum + words.byteLength, 0));
    });
  }

  /**
   * Saves the position up to which the journal of a peer was read, without retired names.
   * @param last the last commit of this store, which has the results.
   */
  writeFollowed(member: MemberId, followed: Followed, last: number, rules: Covering): Promise<void> {
    return this.#inTurn(() => this.#putPosition(member, { ...followed, last }, rules));
  }

  /**
   * Reads the positions up to which the journals of peers were read. It leaves out damaged ones, which only cost
   * time, and those from a time when the journal of this store was longer.
   */
  async readFollowed(lastCommit: number): Promise<Map<MemberId, Followed>> {
    const positions = new Map<MemberId, Followed>();
    for (const [member, { storeId, commit, further, last }] of await this.#inTurn(() => this.#readPositions())) {
      if (last <= lastCommit) positions.set(member, { storeId, commit, ...(further && { further }) });
    }
    return positions;
  }

  /**
   * Removes all traces of retired names, for good. Only the positions have names.
   * @returns whether the file is new, and has no segments yet.
   */
  purge(rules: Covering): Promise<boolean> {
    return this.#inTurn(async () => {
      const positions = await this.#readPositions();
      // A scan would not make it clean, because it was written without `secure_delete`.
      const isNew = !this.#scrubber.isClean;
      if (isNew) await this.#renew();
      for (const [member, mark] of positions) {
        const hasRetired = mark.further?.undecided.some((name) => rules.covers(name));
        if (isNew || hasRetired) await this.#putPosition(member, mark, rules);
      }
      await this.#scrubber.emptyLog();
      return isNew;
    });
  }

  /** Resolves once a power failure cannot undo anything that was written so far. */
  sync(): Promise<void> {
    return this.#inTurn(() => this.#scrubber.emptyLog());
  }

  /** Returns the bytes of the file that are free for reuse. */
  reusableBytes(): Promise<number> {
    return this.#inTurn(async () => (await this.#database.space()).freeBytes);
  }

  close(): Promise<void> {
    return this.#inTurn(() => this.#close());
  }

  async #close(): Promise<void> {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    await this.#database.close().finally(() => this.#scrubber.close());
  }

  async #renew(): Promise<void> {
    // A power failure could bring the log back, beside the new file.
    await this.#scrubber.emptyLog();
    await this.#close();
    this.#database = await create(this.#path, this.state);
    this.#isOpen = true;
    this.#scrubber = new Scrubber(this.#database, this.#path);
    await this.#scrubber.keepClean();
  }

  #readPositions(): Promise<Map<MemberId, SavedPosition>> {
    return readPositions(this.#database, this.state.storeId);
  }

  /** A retired register counts as settled, as it does when a follower reads it. */
  async #putPosition(member: MemberId, { further: all, ...others }: SavedPosition, rules: Covering): Promise<void> {
    const further = all && { ...all, undecided: all.undecided.filter((name) => !rules.covers(name)) };
    const mark = JSON.stringify({ ...others, further });
    const checksum = checksumOf(['followed', this.state.storeId, member, mark]);
    await this.#database.write('INSERT OR REPLACE INTO followed VALUES (?, ?, ?)', 1, [member, mark, checksum]);
    await this.#scrubber.afterWrite(mark.length);
  }
}

/** A position in the journal of a peer, with the last commit of this store at that time. */
interface SavedPosition extends Followed {
  readonly last: number;
}

/** Reads the positions in an index file, without the damaged ones. */
export async function readPositions(database: Database, storeId: string): Promise<Map<MemberId, SavedPosition>> {
  const positions = new Map<MemberId, SavedPosition>();
  for (const { member, mark, checksum } of await database.all('SELECT * FROM followed').catch(() => [])) {
    if (checksumOf(['followed', storeId, member, mark]) !== checksum) continue;
    positions.set(String(member), JSON.parse(String(mark)));
  }
  return positions;
}

async function connect(path: string): Promise<Database> {
  const database = await Database.open(path);
  return await closingOnFailure(database, async () => {
    await prepare(database, INDEX_PRAGMAS);
    const [version] = await database.all('PRAGMA user_version');
    if (version?.user_version === VERSION_BEFORE_FOLLOWED) await database.exec(`BEGIN;${FOLLOWED}; COMMIT`);
    return database;
  });
}

/** Replaces the file by an empty index. */
async function create(path: string, state: IndexState): Promise<Database> {
  for (const one of [path, ...sideFilesOf(path)]) await rm(one, { force: true });
  await createPrivate(path);
  const database = await connect(path);
  return await closingOnFailure(database, async () => {
    const text = JSON.stringify(state);
    await database.exec(TABLES);
    const insert = 'INSERT INTO state (id, state, checksum) VALUES (1, ?, ?)';
    await database.write(insert, 1, [text, checksumOf(['index', text])]);
    return database;
  });
}

/** Computes the checksum of a segment, which covers its number and its last commit too. */
export function checksumOfSegment(
  { storeId, seed }: IndexState,
  number: number,
  last: Watermark,
  bytes: Uint8Array,
): number {
  return crc32(bytes, checksumOf(['segment', storeId, ...seed, number, last.commit, last.checksum]));
}

/** The contents of the index file. */
export interface SavedIndex {
  readonly state: IndexState;
  /** The undamaged segments, by their numbers. */
  readonly segments: ReadonlyMap<number, SavedSegment>;
}

/** A segment, complete up to a commit. */
interface SavedSegment {
  readonly last: Watermark;
  readonly segment: Segment;
}

/** The codes of SQLite for a file that is not a database, is damaged, lacks a table, or was cut off. */
const DAMAGE: readonly (number | undefined)[] = [RESULT.CORRUPT, RESULT.NOTADB, RESULT.ERROR, RESULT.READONLY];
const AHEAD_BYTES = 4_194_304;

/**
 * Reads the index of a store, and writes nothing. It leaves out damaged segments, and the whole index if it belongs
 * to another store: the journal has the same information. The caller has locked the store.
 */
export async function readIndex(path: string, storeId: string): Promise<SavedIndex | undefined> {
  return await unlessDamaged(async () => {
    if (!(await exists(path))) return undefined;
    // Read the file once in order, so that it is in the cache of the system when SQLite reads it in another order.
    for await (const _ of createReadStream(path, { highWaterMark: AHEAD_BYTES }));
    const database = await Database.openToRead(path);
    try {
      const state = await readState(database);
      if (state?.storeId !== storeId) return undefined;
      return { state, segments: await readSegments(database, state) };
    } finally {
      await database.close().catch(() => undefined);
    }
  });
}

/** Reads the id of the store that an index belongs to, and writes nothing. Undefined if its header is damaged. */
export async function readOwnerOfIndex(path: string): Promise<string | undefined> {
  const database = await Database.openToRead(path);
  try {
    return (await readState(database))?.storeId;
  } finally {
    await database.close().catch(() => undefined);
  }
}

/** Reads an index. Returns undefined if SQLite finds it damaged. */
export async function unlessDamaged<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (!DAMAGE.includes(resultCode(error))) throw error;
    return undefined;
  }
}

/** Returns the commit up to which the index has every register. Later commits are replayed. */
export function completeUpTo(index: SavedIndex | undefined): number {
  if (index === undefined || index.segments.size < SEGMENTS) return 0;
  return Math.min(...[...index.segments.values()].map(({ last }) => last.commit));
}

/** Returns the last commit that the index knows of. */
export function lastKnownTo(index: SavedIndex | undefined): Watermark {
  const positions = [...(index?.segments.values() ?? [])].map(({ last }) => last);
  return positions.reduce((a, b) => (b.commit > a.commit ? b : a), { commit: 0, checksum: 0 });
}

async function readState(database: Database): Promise<IndexState | undefined> {
  const [version] = await database.all('PRAGMA user_version');
  if (!READABLE_VERSIONS.includes(Number(version?.user_version))) return undefined;
  const rows = await database.all('SELECT state, checksum FROM state');
  const [row] = rows;
  if (rows.length !== 1 || typeof row?.state !== 'string') return undefined;
  if (checksumOf(['index', row.state]) !== row.checksum) return undefined;
  const state: IndexState = JSON.parse(row.state);
  return state.byteOrder === endianness() ? state : undefined;
}

async function readSegments(database: Database, state: IndexState): Promise<Map<number, SavedSegment>> {
  const segments = new Map<number, SavedSegment>();
  for (let from = 0; from < SEGMENTS; from += GROUP_SEGMENTS) {
    const read = 'SELECT * FROM segments WHERE number >= ? AND number < ?';
    for (const row of await database.read(read, from, from + GROUP_SEGMENTS)) {
      const saved = parse(row, state);
      if (saved !== undefined) segments.set(Number(row.number), saved);
    }
  }
  return segments;
}

function parse({ number, last, block, entries, checksum }: Row, state: IndexState): SavedSegment | undefined {
  if (typeof number !== 'number' || typeof last !== 'number' || typeof block !== 'number') return undefined;
  if (!Buffer.isBuffer(entries)) return undefined;
  const watermark = { commit: last, checksum: block };
  if (checksum !== checksumOfSegment(state, number, watermark, entries)) return undefined;
  const words = new Uint32Array(entries.length / Uint32Array.BYTES_PER_ELEMENT);
  new Uint8Array(words.buffer).set(entries);
  return { last: watermark, segment: new Segment(words) };
}
