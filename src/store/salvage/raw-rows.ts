/*
 * The rows on SQLite's pages (https://sqlite.org/fileformat2.html#b_tree_pages). Any byte may be wrong, so nothing
 * here is trusted: the caller verifies the checksum of each row.
 */

export const TABLE_INTERIOR = 5;
/** The leaf of a table without row ids. */
const INDEX_LEAF = 10;
export const TABLE_LEAF = 13;
/** The first page begins with the header of the file. */
export const FILE_HEADER_BYTES = 100;

const LINK_BYTES = 4;
/** The header of a leaf stores this offset as 0. */
const PAGE_BYTES_MAX = 65_536;
/** The sizes of the integers with the types 1 to 6. */
const INTEGER_BYTES = [0, 1, 2, 3, 4, 6, 8];

/** See `RawPages`. */
interface Pages {
  readonly pageBytes: number;
  slotOf(number: number): number | undefined;
  read(slot: number | undefined): Buffer | undefined;
}

/** The part of a row that is on its leaf. */
export interface Cell {
  /** The position of the cell on its page, and the bytes that it takes there. */
  readonly at: number;
  readonly size: number;
  readonly id: number;
  readonly rowBytes: number;
  readonly local: Buffer;
  /** The page with more of the row; 0 if there is none. */
  readonly next: number;
}

/** Reads SQLite's integers of one to nine bytes. A byte beyond the end counts as 0. */
export class Varints {
  at: number;
  readonly #bytes: Buffer;

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  next(): number {
    let value = 0;
    for (let count = 1; ; count += 1) {
      const byte = this.#bytes[this.at++] ?? 0;
      if (count === 9) return value * 256 + byte;
      value = value * 128 + (byte & 0x7f);
      if (byte < 0x80) return value;
    }
  }
}

/** Lists the cells of a leaf that fit on it. Any other page has none. */
export function cellsOn(page: Buffer | undefined, headerAt = 0): Cell[] {
  if (page === undefined || (page[headerAt] !== TABLE_LEAF && page[headerAt] !== INDEX_LEAF)) return [];
  const cells: Cell[] = [];
  const end = Math.min(page.length, headerAt + 8 + 2 * page.readUInt16BE(headerAt + 3));
  for (let pointer = headerAt + 8; pointer < end; pointer += 2) {
    const cell = cellAt(page, page.readUInt16BE(pointer), page[headerAt] === TABLE_LEAF);
    if (cell !== undefined) cells.push(cell);
  }
  return cells;
}

export function cellAt(page: Buffer, at: number, hasId = true): Cell | undefined {
  const numbers = new Varints(page, at);
  const rowBytes = numbers.next();
  const id = hasId ? numbers.next() : 0;
  // These are the least and the most bytes of a row that its leaf holds. The rest is on a chain of further pages.
  const least = Math.floor(((page.length - 12) * 32) / 255) - 23;
  const most = hasId ? page.length - 35 : Math.floor(((page.length - 12) * 64) / 255) - 23;
  const filling = least + ((rowBytes - least) % (page.length - LINK_BYTES));
  const isAll = rowBytes <= most;
  const end = numbers.at + (isAll ? rowBytes : filling <= most ? filling : least);
  const size = end - at + (isAll ? 0 : LINK_BYTES);
  if (at + size > page.length) return undefined;
  return { at, size, id, rowBytes, local: page.subarray(numbers.at, end), next: isAll ? 0 : page.readUInt32BE(end) };
}

/** Returns whether cells and free space add up to a leaf. They do not if its count of cells has changed. */
export function isFilledBy(page: Buffer, cells: readonly Cell[]): boolean {
  const contentAt = page.readUInt16BE(5) || PAGE_BYTES_MAX;
  let bytes = contentAt + page.readUInt8(7) + cells.reduce((sum, { size }) => sum + size, 0);
  for (let free = page.readUInt16BE(1), before = 0; free !== 0; [before, free] = [free, page.readUInt16BE(free)]) {
    if (free <= before || free + 4 > page.length) return false;
    bytes += page.readUInt16BE(free + 2);
  }
  return bytes === page.length;
}

/** Reads the columns of a row. Undefined if a page of it is missing, or it is malformed. */
export function columnsOf(pages: Pages, { rowBytes, local, next: first }: Cell): unknown[] | undefined {
  const parts = [local];
  const seen = new Set<number>();
  for (let left = rowBytes - local.length, next = first; left > 0; left -= pages.pageBytes - LINK_BYTES) {
    const page = seen.has(next) ? undefined : pages.read(pages.slotOf(next));
    if (page === undefined) return undefined;
    seen.add(next);
    parts.push(page.subarray(LINK_BYTES, LINK_BYTES + left));
    next = page.readUInt32BE(0);
  }
  return columnsIn(parts.length === 1 ? local : Buffer.concat(parts));
}

/** Parses a record (https://sqlite.org/fileformat2.html#record_format). A store has no floating-point numbers. */
function columnsIn(record: Buffer): unknown[] | undefined {
  const types = new Varints(record, 0);
  const headerBytes = types.next();
  const columns: unknown[] = [];
  for (let at = headerBytes; types.at < headerBytes;) {
    const type = types.next();
    const size = type >= 12 ? Math.floor((type - 12) / 2) : (INTEGER_BYTES[type] ?? 0);
    if (at + size > record.length) return undefined;
    columns.push(columnOf(type, record.subarray(at, at + size)));
    at += size;
  }
  return columns;
}

function columnOf(type: number, bytes: Buffer): unknown {
  if (type >= 12) return type % 2 === 0 ? bytes : bytes.toString();
  if (type === 8 || type === 9) return type - 8;
  if (bytes.length === 0) return null;
  return bytes.length === 8 ? Number(bytes.readBigInt64BE()) : bytes.readIntBE(0, bytes.length);
}
