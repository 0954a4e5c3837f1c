import { crc32 } from 'node:zlib';
import { LRUCache } from 'lru-cache';
import { StoreFailedError } from '../../common/contract/errors.ts';
import type { CommitRange } from '../erase/progress.ts';
import { Block } from '../journal/block.ts';
import { Marks, parseBlock } from '../migrations/schema-2.ts';
import type { RawPages } from './raw-pages.ts';
import { cellAt, columnsOf } from './raw-rows.ts';

const CRC_BYTES = 4;
/** The memory for blocks that later states refer to, and that for one of them beside its bytes. */
const CACHE_BYTES_MAX = 8_388_608;
const BLOCK_BYTES = 4_096;
/** Without the marks of schema 2, a decision counts as a vote, which loses nothing. */
const NO_MARKS = new Marks({ commit: 0, checksum: 0 });

/** Commits that cannot be read. */
export interface Gap extends CommitRange {
  /** The number of clients' registers that were first saved in them. Undefined at the end of the journal. */
  readonly newRegisters: number | undefined;
}

/** Parses a row of the journal, of any schema. Undefined for a damaged one, and for a row of another table. */
export function blockIn(id: number, [, bytes, ...others]: readonly unknown[]): Block | undefined {
  if (!Buffer.isBuffer(bytes) || others.length > 0 || bytes.length <= CRC_BYTES) return undefined;
  if (bytes.readUInt32LE(0) !== crc32(bytes.subarray(CRC_BYTES))) return undefined;
  // The version in the file may be damaged. A block of schema 2 begins with its commit in eight bytes.
  const isOfSchema2 = bytes.length >= CRC_BYTES + 8 && bytes.readUIntLE(CRC_BYTES, 6) === id;
  try {
    return isOfSchema2 ? parseBlock(bytes, NO_MARKS) : new Block(bytes);
  } catch {
    return undefined;
  }
}

/** Parses all of a block. One of schema 2 whose id is damaged has a right checksum, but cannot be parsed. */
export function isWellFormed(block: Block): boolean {
  try {
    return block.names.length > 0 || block.isHole;
  } catch {
    return false;
  }
}

/** The blocks of a journal that can be read, in order. It keeps only their places in memory. */
export class IntactBlocks {
  readonly #pages: RawPages;
  readonly #file: string;
  #commits: number[] = [];
  /** For each block, its slot times the size of a page, plus the position of its cell. */
  #places: number[] = [];
  readonly #recent = new LRUCache<number, { readonly block: Block; readonly names: readonly string[] }>({
    maxSize: CACHE_BYTES_MAX,
    sizeCalculation: ({ block }) => BLOCK_BYTES + block.bytes.length,
  });

  constructor(pages: RawPages, file: string) {
    this.#pages = pages;
    this.#file = file;
  }

  /** Adds a block, in any order. */
  add({ commit }: Block, slot: number, cellAt: number): void {
    this.#commits.push(commit);
    this.#places.push(slot * this.#pages.pageBytes + cellAt);
  }

  /**
   * Ends the adding, and keeps one block for each commit. A free page or a log can have another version of a block,
   * which differs only in erased registers. The one that was added last is kept.
   */
  sort(): void {
    const [commits, places] = [this.#commits, this.#places];
    const commitAt = (at: number | undefined) => commits[at ?? -1] as number;
    const order = [...commits.keys()].sort((a, b) => commitAt(a) - commitAt(b));
    const kept = order.filter((at, rank) => commitAt(at) !== commitAt(order[rank + 1]));
    this.#commits = kept.map(commitAt);
    this.#places = kept.map((at) => places[at] as number);
  }

  get lastCommit(): number {
    return this.#commits.at(-1) ?? 0;
  }

  *forwards(): Generator<Block> {
    for (const at of this.#commits.keys()) yield this.#read(at);
  }

  *backwards(): Generator<Block> {
    for (let at = this.#commits.length - 1; at >= 0; at -= 1) yield this.#read(at);
  }

  /** Lists the commits up to `end` that no block stands for, in order. */
  gapsUpTo(end: number): Gap[] {
    const gaps: Gap[] = [];
    let upTo = end;
    /** The number of registers before the block that was read last. */
    let registers: number | undefined;
    const addAfter = (before: Pick<Block, 'commit' | 'registers'>) => {
      const newRegisters = registers === undefined ? undefined : registers - before.registers;
      if (before.commit < upTo) gaps.push({ after: before.commit, upTo, newRegisters });
    };
    for (let at = this.#commits.length - 1; at >= 0; at -= 1) {
      const commit = this.#commits[at] as number;
      // Only a block beside missing rows is read. It may be a hole that stands for them.
      const block = commit === upTo && this.#commits[at - 1] === commit - 1 ? undefined : this.#read(at);
      if (block !== undefined) addAfter(block);
      const first = block?.first ?? commit;
      if (first <= upTo) [upTo, registers] = [first - 1, block && block.registers - block.newRegisters];
    }
    addAfter({ commit: 0, registers: 0 });
    return gaps.reverse();
  }

  /**
   * Returns whether another journal may be an earlier or a later state of this one: this one has a block, and they differ
   * in no commit that both have.
   */
  mayContinue(other: IntactBlocks): boolean {
    for (const block of this.forwards())
      if (other.find(block.commit)?.block.wasWrittenAs(block) === false) return false;
    return this.lastCommit > 0;
  }

  /** Reads the block of a commit with its names. Undefined if it is damaged, or inside a hole. */
  find(commit: number): { readonly block: Block; readonly names: readonly string[] } | undefined {
    const known = this.#recent.get(commit);
    if (known !== undefined) return known;
    const at = firstWhere(this.#commits, (one) => one >= commit);
    if (this.#commits[at] !== commit) return undefined;
    const block = this.#read(at);
    const found = { block, names: block.names };
    this.#recent.set(commit, found);
    return found;
  }

  /** @throws StoreFailedError if the block is no longer intact: all new members must get the same registers. */
  #read(at: number): Block {
    const place = this.#places[at] as number;
    const page = this.#pages.read(Math.floor(place / this.#pages.pageBytes));
    const cell = page && cellAt(page, place % this.#pages.pageBytes);
    const block = cell && blockIn(cell.id, columnsOf(this.#pages, cell) ?? []);
    if (block !== undefined && block.commit === this.#commits[at]) return block;
    throw new StoreFailedError(
      `Commit ${this.#commits[at]} in ${this.#file} could be read a moment ago, but no longer: its disk is failing, or something changes the file. Nothing was created. Copy the directory to a good disk, with a tool that skips bad sectors such as ddrescue, and use that copy.`,
    );
  }
}

/** Returns whether a commit is in one of some gaps, which are in order. */
export function isInGap(gaps: readonly Gap[], commit: number): boolean {
  const gap = gaps[firstWhere(gaps, ({ upTo }) => upTo >= commit)];
  return gap !== undefined && gap.after < commit;
}

/** Finds by binary search the position from which a condition holds. */
function firstWhere<Item>(items: readonly Item[], holds: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(items[middle] as Item)) high = middle;
    else low = middle + 1;
  }
  return low;
}
