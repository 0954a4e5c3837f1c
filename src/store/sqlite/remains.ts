/* The unused parts of a page of SQLite (https://sqlite.org/fileformat2.html#b_tree_pages). */

/** The size of the header of a B-tree page, by its first byte. */
const HEADER_BYTES: Readonly<Record<number, number>> = { 2: 12, 5: 12, 10: 8, 13: 8 };
const FREE_BLOCK_HEADER_BYTES = 4;
/** As many zeros as the largest page has bytes. */
export const ZEROS = Buffer.alloc(65_536);

type Range = readonly [from: number, to: number];

/**
 * Lists the unused parts of a page that are not all zeros. There are none in a page that is not certainly an intact
 * page of a B-tree.
 * @param pages the number of pages in the file.
 */
export function remainsIn(page: Buffer, pages: number): Range[] {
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
