import { APPLICATION_ID, laterSchema, STRICT_VERSION } from '../sqlite/schema.ts';
import type { RawPages } from './raw-pages.ts';
import { cellsOn, columnsOf, FILE_HEADER_BYTES, isFilledBy, TABLE_INTERIOR, TABLE_LEAF, Varints } from './raw-rows.ts';

const VERSION_AT = 60;
const APPLICATION_ID_AT = 68;
/** A higher schema version is damage, not a later release. */
const VERSION_MAX = 127;
/** SQLite's own limit for the depth of a tree. */
const DEPTH_MAX = 20;
const TABLES_MAX = 16;

/**
 * Reads the root page of each table from the first page, as far as that can be read.
 * @throws StoreVersionError for a store of a later release, which may have rules that this one would overlook.
 */
export function rootsOf(pages: RawPages, file: string): ReadonlyMap<unknown, number> {
  const first = pages.read(pages.slotOf(1));
  const version = first?.readUInt32BE(APPLICATION_ID_AT) === APPLICATION_ID ? first.readUInt32BE(VERSION_AT) : 0;
  if (version > STRICT_VERSION && version <= VERSION_MAX) throw laterSchema(version, file);
  const cells = [
    cellsOn(first, FILE_HEADER_BYTES),
    ...childrenOf(first).map((child) => cellsOn(pages.read(pages.slotOf(child)))),
  ];
  const rows = cells.flat().map((cell) => columnsOf(pages, cell) ?? []);
  return new Map(rows.map(([, name, , root]) => [name, Number(root)]));
}

/** Lists the pages below the first one. With small pages, the list of tables does not fit on it. */
function childrenOf(first: Buffer | undefined): number[] {
  if (first?.[FILE_HEADER_BYTES] !== TABLE_INTERIOR) return [];
  const count = Math.min(first.readUInt16BE(FILE_HEADER_BYTES + 3), TABLES_MAX);
  const cells = Array.from({ length: count }, (_, at) => first.readUInt16BE(FILE_HEADER_BYTES + 12 + 2 * at));
  return [...cells, FILE_HEADER_BYTES + 8].flatMap((at) => (at + 4 <= first.length ? first.readUInt32BE(at) : []));
}

/**
 * Finds the last id of a table, by the right edge of its tree; 0 if the table is empty. Undefined if a page on that
 * edge is damaged, because any number of rows may then be missing at the end.
 */
export function lastIdOf(pages: RawPages, root = 0): number | undefined {
  let page = pages.read(pages.slotOf(root));
  let idBefore = 0;
  for (let depth = 0; page?.[0] === TABLE_INTERIOR && depth < DEPTH_MAX; depth += 1) {
    const lastPointer = 12 + 2 * (page.readUInt16BE(3) - 1);
    if (lastPointer >= page.length) return undefined;
    idBefore = Math.max(idBefore, new Varints(page, page.readUInt16BE(lastPointer) + 4).next());
    page = pages.read(pages.slotOf(page.readUInt32BE(8)));
  }
  if (page?.[0] !== TABLE_LEAF) return undefined;
  const cells = cellsOn(page);
  const isInOrder = cells.every(({ id }, at) => id > (cells[at - 1]?.id ?? idBefore));
  return isInOrder && isFilledBy(page, cells) ? (cells.at(-1)?.id ?? 0) : undefined;
}
