import { LRUCache } from 'lru-cache';
import { causeOf, damaged, damagedBlock, isDamage } from '../failures.ts';
import { EARLIER_BLOCKS } from '../migrations/earlier-blocks.ts';
import type { Database, Parameter, Row } from '../sqlite/database.ts';
import { isRetiring, schemaOf } from '../sqlite/schema.ts';
import { appendRows } from './append.ts';
import { type Block, bytesOf, type ParseBlock, readBlock } from './block.ts';
import { BlockCache } from './block-cache.ts';
import { type Outline, outlineOf } from './outline.ts';

/** Reads the first of some blocks that fit into a number of bytes, or one. The limit keeps blocks out of the window. */
const READ = `SELECT id, block FROM (
  SELECT id, bytes, sum(bytes) OVER (ROWS UNBOUNDED PRECEDING) AS total
  FROM (SELECT journal.id, length(block) AS bytes FROM json_each(?) CROSS JOIN journal ON journal.id = value LIMIT -1)
) CROSS JOIN journal USING (id) WHERE total <= max(?, bytes)`;
const STEP = 'SELECT id, block FROM journal WHERE id > ? ORDER BY id LIMIT ?';
/** SQLite finds the length of a block without reading it. */
const COUNT_WITHIN = `SELECT count(*) AS blocks FROM (
  SELECT sum(bytes) OVER (ORDER BY id) AS total
  FROM (SELECT id, length(block) AS bytes FROM journal WHERE id > ? ORDER BY id LIMIT ?)
) WHERE total <= ?`;

/** The most blocks that a look-up reads in one statement. On a slow disk, even finding their lengths takes time. */
const READ_BLOCKS = 16;
/** The bytes that one statement reads, or one block. A commit has to wait for the statement that is running. */
const STEP_BYTES = 1_048_576;
/** The same for a look-up on a slow disk. On a quick one, more statements would cost a sixth more processor time. */
const SLOW_STEP_BYTES = 196_608;
const STEP_BLOCKS_MAX = 1_024;
/** The outline of a block is kept if the block has this many bytes, and a sixteenth of them for each register. */
const OUTLINED_BYTES = 4_096;
/** The most names in the outlines that are kept. */
const OUTLINED_NAMES_MAX = 16_384;

/**
 * The journal: one row for each commit, which only erasing changes. A hole has the row of its last commit. Recent
 * blocks are kept in memory.
 */
export class Journal {
  readonly #database: Database;
  readonly #file: string;
  readonly #recent: BlockCache;
  /** The outlines of the latest blocks of large registers, because such blocks leave `#recent` before their names are indexed. */
  readonly #outlines = new LRUCache<number, Outline>({
    maxSize: OUTLINED_NAMES_MAX,
    sizeCalculation: ({ names }) => names.length,
  });
  /** Parses the blocks of an earlier schema. Undefined for the present one. */
  readonly #parse: ParseBlock | undefined;
  /** Counts the calls of `forget`, so that a read which overlaps one keeps no erased register in memory. */
  #version = 0;

  /**
   * Opens the journal of a store of any readable schema.
   * @param cacheBytesMax the memory for blocks. None are kept by default.
   */
  static async open(database: Database, file: string, cacheBytesMax = 1): Promise<Journal> {
    const earlier = EARLIER_BLOCKS.get(await schemaOf(database));
    return new Journal(database, file, cacheBytesMax, await earlier?.(database, file));
  }

  private constructor(database: Database, file: string, cacheBytesMax: number, parse: ParseBlock | undefined) {
    this.#database = database;
    this.#file = file;
    this.#parse = parse;
    this.#recent = new BlockCache(cacheBytesMax);
  }

  /** Returns the block of a commit if it is in memory. */
  inMemory(commit: number): Block | undefined {
    return this.#recent.get(commit);
  }

  keepInMemory(block: Block): void {
    this.#recent.keep(block);
  }

  /** Drops blocks from memory that were replaced on disk. */
  forget(blocks: readonly Block[]): void {
    this.#version += 1;
    for (const { commit } of blocks) {
      this.#recent.delete(commit);
      this.#outlines.delete(commit);
    }
  }

  /** Appends consecutive blocks, all or none. Resolves once they are on disk. */
  async append(blocks: readonly Block[]): Promise<void> {
    await appendRows(this.#database, blocks);
    for (const block of blocks) if (isWorthOutline(block)) this.#outlines.set(block.commit, outlineOf(block));
  }

  /**
   * Reads the blocks of commits, or the holes that stand for them.
   * @param onProgress called for each block that came from the disk.
   * @throws StoreCorruptError if one is missing or damaged.
   */
  async read(commits: Iterable<number>, onProgress?: () => void): Promise<ReadonlyMap<number, Block>> {
    const blocks = new Map<number, Block | undefined>();
    const missing: number[] = [];
    for (const commit of new Set(commits)) {
      const block = this.inMemory(commit);
      if (block === undefined) missing.push(commit);
      blocks.set(commit, block);
    }
    missing.sort((a, b) => a - b);
    await this.#database.lookUp(async () => {
      while (missing.length > 0) {
        for (const block of await this.#readFirst(missing.slice(0, READ_BLOCKS))) {
          blocks.set(missing.shift() as number, block);
          onProgress?.();
        }
      }
    });
    return blocks as ReadonlyMap<number, Block>;
  }

  /** Reads the blocks of the first of some ascending commits: as many as one statement may read, and at least one. */
  async #readFirst(commits: readonly number[]): Promise<Block[]> {
    const first = commits[0] as number;
    const version = this.#version;
    const bytesMax = this.#database.areReadsSlow ? SLOW_STEP_BYTES : STEP_BYTES;
    const rows = await this.#rows(first - 1, READ, JSON.stringify(commits), bytesMax);
    const found = new Map(rows.map((row) => [Number(row.id), row.block]));
    const last = Math.max(first, ...found.keys());
    const blocks: Block[] = [];
    for (const commit of commits.filter((one) => one <= last)) {
      // Without a row of its own, the commit must be in a hole.
      const bytes = found.get(commit) ?? (await this.#rows(commit - 1, STEP, commit - 1, 1))[0]?.block;
      const block = readBlock(this.#file, commit, bytes, this.#parse);
      if (version === this.#version) this.#recent.offer(block);
      blocks.push(block);
    }
    return blocks;
  }

  /** Reads the block of one commit, like `read`. Undefined for 0, the last commit of an empty journal. */
  async block(commit: number): Promise<Block | undefined> {
    return commit === 0 ? undefined : (await this.read([commit])).get(commit);
  }

  /**
   * Reads the blocks after a commit, up to another, in order. A hole may begin earlier, and end later.
   * @throws StoreCorruptError if one is missing or damaged, or if their numbers of registers do not add up.
   */
  async *after(commit: number, to: number): AsyncGenerator<Block> {
    let last = commit;
    let limit = 1;
    let registers = commit === 0 ? 0 : undefined;
    while (last < to) {
      const blocks = await this.next(last, to, limit);
      for (const block of blocks) {
        // The blocks before it may have become part of this hole since they were read.
        if (block.first <= last) registers = undefined;
        if (registers !== undefined && block.registers !== registers + block.newRegisters)
          throw this.#missing(last + 1);
        ({ commit: last, registers } = block);
        yield block;
      }
      limit = limitAfter(blocks, limit, STEP_BYTES);
    }
  }

  /** Like `after`, for outlines. It does not read the blocks whose outlines are in memory. */
  async *outlinesAfter(commit: number, to: number): AsyncGenerator<Outline> {
    for (let last = commit; last < to;) {
      const known = this.#outlines.peek(last + 1);
      if (known !== undefined) {
        last = known.commit;
        yield known;
        continue;
      }
      let end = last + 1;
      while (end < Math.min(to, last + OUTLINED_NAMES_MAX) && !this.#outlines.has(end + 1)) end += 1;
      for await (const block of this.after(last, end)) {
        last = block.commit;
        yield outlineOf(block);
      }
    }
  }

  /**
   * Reads the next blocks after a commit from disk: at least one, and at most `limit`. None begins after `to`.
   * @throws StoreCorruptError if one is missing or damaged.
   */
  async next(commit: number, to: number, limit: number): Promise<Block[]> {
    const rows = await this.#rows(commit, STEP, commit, Math.min(limit, to - commit));
    // The last commit exists. Without this check, a file that changes meanwhile would be read endlessly.
    if (rows.length === 0) throw this.#missing(commit + 1);
    const blocks: Block[] = [];
    for (const row of rows) {
      const last = blocks.at(-1)?.commit ?? commit;
      if (last < to) blocks.push(readBlock(this.#file, last + 1, row.block, this.#parse));
    }
    return blocks;
  }

  /** Returns how many of the next blocks after a commit fit into a number of bytes: from 1 to `limit`. */
  async countWithin(commit: number, limit: number, bytes: number): Promise<number> {
    const [row] = await this.#rows(commit, COUNT_WITHIN, commit, limit, bytes);
    return Math.max(1, Number(row?.blocks));
  }

  /** Returns the next blocks like `next`, but from memory if possible, and keeps them there. */
  async nextInMemory(commit: number, to: number, limit: number): Promise<Block[]> {
    const known = this.inMemory(commit + 1);
    if (known !== undefined) return [known];
    const version = this.#version;
    const blocks = await this.next(commit, to, limit);
    if (version === this.#version) for (const block of blocks) this.keepInMemory(block);
    return blocks;
  }

  /** Reads rows that come after a commit. */
  async #rows(after: number, sql: string, ...parameters: Parameter[]): Promise<Row[]> {
    try {
      return await this.#database.read(sql, ...parameters);
    } catch (error) {
      if (!isDamage(error)) throw error;
      throw damagedBlock(`${this.#file} is damaged after commit ${after}: ${causeOf(error).cause}.`, after, error);
    }
  }

  #missing(commit: number): Error {
    const finding = `Commit ${commit} is missing in ${this.#file}, or the one before it was replaced by another.`;
    return damagedBlock(finding, commit - 1);
  }
}

function isWorthOutline(block: Block): boolean {
  return block.bytes.length > OUTLINED_BYTES && block.bytes.length > (OUTLINED_BYTES / 16) * block.slots;
}

/** Returns how many blocks to read next for about a number of bytes, given those that the last limit brought. */
export function limitAfter(blocks: readonly Block[], limit: number, bytesWanted: number): number {
  const bytes = bytesOf(blocks);
  return Math.min(STEP_BLOCKS_MAX, 2 * limit, Math.max(1, Math.floor((bytesWanted * blocks.length) / bytes)));
}

/**
 * Returns the statements that replace blocks. Rows are deleted and not updated, because SQLite joins pages that have
 * become nearly empty only after a deletion.
 */
export function sqlToReplace(old: readonly Block[], replacements: readonly Block[]): string {
  const rows = replacements.map(({ commit, bytes }) => `(${commit}, x'${bytes.toString('hex')}')`);
  const ids = old.map(({ commit }) => commit);
  return `DELETE FROM journal WHERE id IN (${ids.join()}); INSERT INTO journal (id, block) VALUES ${rows.join()}`;
}

/**
 * Finds the last commit.
 * @throws StoreCorruptError if the first one is missing, or there are fewer than `commitsMin`.
 */
export async function readJournalEnd(database: Database, file: string, commitsMin: number): Promise<number> {
  // Together in one SELECT, they would read the whole table.
  const [row] = await database.all(
    'SELECT (SELECT min(id) FROM journal) AS first, (SELECT max(id) FROM journal) AS last',
  );
  const first = await firstCommitIn(database, file, row?.first ?? null);
  const last = row?.last ?? 0;
  if (typeof last === 'number' && last >= commitsMin && (first === 1 || last === 0)) return last;
  throw damaged(
    `${file} is damaged: its journal goes from commit ${String(first)} to ${String(last)}, but had at least ${commitsMin} commits.`,
  );
}

/** Returns the first commit that a row stands for. */
async function firstCommitIn(database: Database, file: string, id: unknown): Promise<unknown> {
  if (typeof id !== 'number' || id <= 1 || !(await isRetiring(database))) return id;
  const [row] = await database.read(STEP, 0, 1);
  return readBlock(file, id, row?.block).first;
}
