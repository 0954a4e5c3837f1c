import { randomInt } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { endianness } from 'node:os';
import { crc32 } from 'node:zlib';
import type { Erasure } from '../../contract/status.ts';
import type { Followed } from '../../ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { closingOnFailure, createPrivate, exists, sideFilesOf } from '../files.ts';
import type { Extent } from '../journal/block.ts';
import { beginFreshLog } from '../log/verify-log.ts';
import { RESULT, resultCode } from '../sqlite/codes.ts';
import { Database, INDEX_PRAGMAS, type Parameter, prepare, type Row } from '../sqlite/database.ts';
import { checksumOf } from '../sqlite/schema.ts';
import { type Keydir, SEGMENTS } from './keydir.ts';
import type { HashSeed } from './name-hash.ts';
import { Segment } from './segment.ts';

/** The version of the file. An index of another version is rebuilt. */
const INDEX_VERSION = 3;
/** An earlier version, which lacks only a table. */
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

/** The index file, with the segments of a keydir. It has its own connection, so that commits do not wait for it. */
export class IndexFile {
  readonly state: IndexState;
  readonly #database: Database;
  readonly #path: string;

  private constructor(state: IndexState, database: Database, path: string) {
    this.state = state;
    this.#path = path;
    this.#database = database;
  }

  /**
   * Opens the index of a store for writing.
   * @param found the header of the file. Undefined replaces the file by an empty one.
   */
  static async open(path: string, storeId: string, found: IndexState | undefined): Promise<IndexFile> {
    if (found === undefined) {
      for (const one of [path, ...sideFilesOf(path)]) await rm(one, { force: true });
      await createPrivate(path);
    }
    const database = await Database.open(path);
    return await closingOnFailure(database, async () => {
      await prepare(database, INDEX_PRAGMAS);
      const [version] = await database.all('PRAGMA user_version');
      if (version?.user_version === VERSION_BEFORE_FOLLOWED) await database.exec(`BEGIN;${FOLLOWED}; COMMIT`);
      return new IndexFile(found ?? (await createTables(database, storeId)), database, path);
    });
  }

  /** Saves copies of a group of segments, from the number `from` on: all or none. */
  async write(from: number, last: Watermark, copies: readonly Uint32Array[]): Promise<void> {
    const rows = copies.flatMap((words, at): Parameter[] => {
      const bytes = new Uint8Array(words.buffer, words.byteOffset, words.byteLength);
      const checksum = checksumOfSegment(this.state, from + at, last, bytes);
      return [from + at, last.commit, last.checksum, bytes, checksum];
    });
    await this.#database.write(WRITE, copies.length, rows);
  }

  /**
   * Saves the position up to which the journal of a peer was read.
   * @param last the last commit of this store, which has the results.
   */
  async writeFollowed(member: MemberId, followed: Followed, last: number): Promise<void> {
    const mark = JSON.stringify({ ...followed, last });
    const checksum = checksumOf(['followed', this.state.storeId, member, mark]);
    await this.#database.write('INSERT OR REPLACE INTO followed VALUES (?, ?, ?)', 1, [member, mark, checksum]);
  }

  /**
   * Reads the positions up to which the journals of peers were read. It leaves out damaged ones, which only cost
   * time, and those from a time when the journal of this store was longer.
   */
  async readFollowed(lastCommit: number): Promise<Map<MemberId, Followed>> {
    const marks = new Map<MemberId, Followed>();
    const rows = await this.#database.all('SELECT * FROM followed').catch(() => []);
    for (const { member, mark, checksum } of rows) {
      if (checksumOf(['followed', this.state.storeId, member, mark]) !== checksum) continue;
      const { storeId, commit, further, last } = JSON.parse(String(mark));
      if (last <= lastCommit) marks.set(String(member), { storeId, commit, ...(further && { further }) });
    }
    return marks;
  }

  /** Resolves once a power failure cannot undo anything that was written so far. */
  async sync(): Promise<void> {
    await beginFreshLog(this.#database, this.#path);
  }

  async close(): Promise<void> {
    await this.#database.close();
  }
}

async function createTables(database: Database, storeId: string): Promise<IndexState> {
  const state: IndexState = { storeId, seed: [randomInt(2 ** 32), randomInt(2 ** 32)], byteOrder: endianness() };
  const text = JSON.stringify(state);
  await database.exec(TABLES);
  const insert = 'INSERT INTO state (id, state, checksum) VALUES (1, ?, ?)';
  await database.write(insert, 1, [text, checksumOf(['index', text])]);
  return state;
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
  const marks = [...(index?.segments.values() ?? [])].map(({ last }) => last);
  return marks.reduce((a, b) => (b.commit > a.commit ? b : a), { commit: 0, checksum: 0 });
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

/** The most registers that a start replays in a small store. In a large one it is an eighth of all. */
const REPLAY_REGISTERS = 131_072;
const REPLAY_SHARE = 8;
/** The cost of replaying a commit besides its registers, in registers. */
const COMMIT_REGISTERS = 8;
const GROUPS = SEGMENTS / GROUP_SEGMENTS;

/** The part of `Commits` that a snapshot depends on. */
interface IndexedCommits {
  readonly begun: Extent;
  settled(replayedFrom: number): Promise<void>;
}

/**
 * Saves the keydir in the background, one group of segments at a time, in step with the journal. So a start replays
 * only the commits after the oldest group, and the bytes written for each register do not depend on the size of the
 * store.
 */
export class Snapshots {
  readonly #keydir: Keydir;
  readonly #file: IndexFile;
  readonly #commits: IndexedCommits;
  readonly #erased: Pick<Erasure, 'erasedRegisters'>;
  readonly #onFailed: (error: unknown) => void;
  /** The growth of the journal since the start, in registers, and its value when each group was last saved. */
  #grown = 0;
  readonly #grownAt = new Array<number>(GROUPS).fill(0);
  /** The commit up to which each group is complete in the file; 0 until this process has saved it. */
  readonly #lasts = new Array<number>(GROUPS).fill(0);
  /** The part of that growth for which no group was saved yet. */
  #owed = 0;
  #hasMarks = false;
  #isEnding = false;
  #work: Promise<void> | undefined;

  constructor(
    keydir: Keydir,
    file: IndexFile,
    commits: IndexedCommits,
    erased: Pick<Erasure, 'erasedRegisters'>,
    onFailed: (error: unknown) => void,
  ) {
    this.#erased = erased;
    this.#keydir = keydir;
    this.#file = file;
    this.#commits = commits;
    this.#onFailed = onFailed;
  }

  /** Counts registers whose commits have begun, and saves a group of segments when one is due. */
  count(registers: number, commits = 1): void {
    this.#grown += registers + commits * COMMIT_REGISTERS;
    this.#owed += registers + commits * COMMIT_REGISTERS;
    if (this.#work === undefined && !this.#isEnding && this.#owed >= this.#stepRegisters) {
      this.#work = this.#run().catch(this.#onFailed);
    }
  }

  noteMarks(): void {
    this.#hasMarks = true;
  }

  /** Saves all segments for good, because entries were removed. Pauses after each group. */
  async *saveAll(): AsyncGenerator<void, void> {
    for (let group = 0; group < GROUPS; group += 1) {
      await this.#save(group);
      yield;
    }
    await this.#file.sync();
  }

  /** Stops after the group that is being saved. */
  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#work;
  }

  /** Saves all changes after `end`, so that the next start has nothing to replay. */
  async saveRest(): Promise<void> {
    for (let group = 0; group < GROUPS; group += 1) {
      if (this.#hasMarks || this.#grownAt[group] !== this.#grown) await this.#save(group);
    }
  }

  get #stepRegisters(): number {
    const registers = this.#commits.begun.registers - this.#erased.erasedRegisters;
    return Math.max(REPLAY_REGISTERS, registers / REPLAY_SHARE) / GROUPS;
  }

  async #run(): Promise<void> {
    while (!this.#isEnding && this.#owed >= this.#stepRegisters) {
      this.#owed -= this.#stepRegisters;
      await this.#save(this.#grownAt.indexOf(Math.min(...this.#grownAt)));
    }
    this.#work = undefined;
  }

  /**
   * Copies a group of segments, and writes it once the commits that it refers to are on disk: a crash can lose them
   * before.
   */
  async #save(group: number): Promise<void> {
    const from = group * GROUP_SEGMENTS;
    const copies = Array.from({ length: GROUP_SEGMENTS }, (_, at) => this.#keydir.segment(from + at).copy());
    const last = this.#commits.begun;
    this.#grownAt[group] = this.#grown;
    this.#lasts[group] = last.commit;
    await this.#commits.settled(Math.min(...this.#lasts));
    await this.#file.write(from, last, copies);
  }
}
