import { LRUCache } from 'lru-cache';
import { damaged } from '../environment.ts';
import { EARLIER_BLOCKS } from '../migrations/earlier-blocks.ts';
import type { Database, Parameter } from '../sqlite/database.ts';
import { schemaOf } from '../sqlite/schema.ts';
import { type Block, type ParseBlock, readBlock } from './block.ts';

const APPEND = 'INSERT INTO journal (id, block) VALUES (?, ?)';
const READ = 'SELECT id, block FROM journal WHERE id IN (SELECT value FROM json_each(?))';
const STEP = 'SELECT id, block FROM journal WHERE id > ? ORDER BY id LIMIT ?';

/** The number of blocks that one statement reads, so that a commit never waits long behind a look-up. */
const READ_BLOCKS = 16;
/** The number of bytes that `after` reads ahead, or one block. */
const STEP_BYTES = 4_194_304;
const STEP_BLOCKS_MAX = 1_024;
/** The memory for a block beside its bytes. Parsed fields take about as much as the bytes. */
const BLOCK_BYTES = 1_024;

/** The journal: one row for each commit, written once and never changed. Recent blocks are kept in memory. */
export class Journal {
  readonly #database: Database;
  readonly #file: string;
  readonly #recent: LRUCache<number, Block>;
  /** Parses the blocks of an earlier schema. Undefined for the present one. */
  readonly #parse: ParseBlock | undefined;

  /**
   * Opens the journal of a store of this release or of an earlier one.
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
    this.#recent = new LRUCache({
      maxSize: cacheBytesMax,
      sizeCalculation: ({ bytes }) => BLOCK_BYTES + 2 * bytes.length,
    });
  }

  /** Returns the block of a commit if it is in memory. */
  inMemory(commit: number): Block | undefined {
    return this.#recent.get(commit);
  }

  keepInMemory(block: Block): void {
    this.#recent.set(block.commit, block);
  }

  /** Appends blocks, all or none: one statement is atomic without a transaction. Resolves once they are on disk. */
  async append(blocks: readonly Block[]): Promise<void> {
    const rows: Parameter[] = [];
    for (const { commit, bytes } of blocks) rows.push(commit, bytes);
    await this.#database.write(`${APPEND}${', (?, ?)'.repeat(blocks.length - 1)}`, blocks.length, rows);
  }

  /**
   * Reads the blocks of commits, in the order given, whichever are in memory: a page of the journal continues at a
   * place among its names.
   * @throws StoreCorruptError if one is missing or damaged.
   */
  async read(commits: Iterable<number>): Promise<ReadonlyMap<number, Block>> {
    const blocks = new Map<number, Block | undefined>();
    const missing: number[] = [];
    for (const commit of new Set(commits)) {
      const block = this.inMemory(commit);
      if (block === undefined) missing.push(commit);
      blocks.set(commit, block);
    }
    for (let from = 0; from < missing.length; from += READ_BLOCKS) {
      const wanted = missing.slice(from, from + READ_BLOCKS);
      const rows = await this.#database.read(READ, JSON.stringify(wanted));
      const found = new Map(rows.map((row) => [row.id, row.block]));
      for (const commit of wanted) {
        const block = readBlock(this.#file, commit, found.get(commit), this.#parse);
        blocks.set(commit, block);
        this.keepInMemory(block);
      }
    }
    return blocks as ReadonlyMap<number, Block>;
  }

  /** Reads the block of one commit, like `read`. Undefined for 0, the last commit of an empty journal. */
  async block(commit: number): Promise<Block | undefined> {
    return commit === 0 ? undefined : (await this.read([commit])).get(commit);
  }

  /**
   * Reads the blocks after a commit, up to another, in order.
   * @throws StoreCorruptError if one is missing or damaged, or if their numbers of registers do not add up.
   */
  async *after(commit: number, to: number): AsyncGenerator<Block> {
    let last = commit;
    let limit = 1;
    let registers = commit === 0 ? 0 : undefined;
    while (last < to) {
      const rows = await this.#database.read(STEP, last, Math.min(limit, to - last));
      // The last commit exists. Without this check, a file that changes meanwhile would be read endlessly.
      if (rows.length === 0) throw this.#missing(last + 1);
      let bytes = 0;
      for (const row of rows) {
        const block = readBlock(this.#file, last + 1, row.block, this.#parse);
        if (registers !== undefined && block.registers !== registers + block.newRegisters)
          throw this.#missing(last + 1);
        ({ commit: last, registers } = block);
        bytes += block.bytes.length;
        yield block;
      }
      limit = Math.min(STEP_BLOCKS_MAX, 2 * limit, Math.max(1, Math.floor((STEP_BYTES * rows.length) / bytes)));
    }
  }

  #missing(commit: number): Error {
    return damaged(`Commit ${commit} is missing in ${this.#file}, or the one before it was replaced by another.`);
  }
}

/**
 * Finds the last commit.
 * @throws StoreCorruptError if the first one is missing, or there are fewer than `commitsMin`.
 */
export async function readJournalEnd(database: Database, file: string, commitsMin: number): Promise<number> {
  const [row] = await database.all('SELECT min(id) AS first, max(id) AS last FROM journal');
  const first = row?.first ?? null;
  const last = row?.last ?? 0;
  if (typeof last === 'number' && last >= commitsMin && (first === 1 || last === 0)) return last;
  throw damaged(
    `${file} is damaged: its journal goes from commit ${String(first)} to ${String(last)}, but had at least ${commitsMin} commits.`,
  );
}
