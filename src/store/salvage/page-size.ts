import type { RawFile } from './raw-file.ts';
import { cellsOn, isFilledBy, TABLE_LEAF } from './raw-rows.ts';

/** SQLite's default, which no release changes. A `VACUUM` by hand can. */
const USUAL_BYTES = 4_096;
const SIZES = [USUAL_BYTES, 512, 1_024, 2_048, 8_192, 16_384, 32_768, 65_536];
/** The number of pages that are tried with each size. The small tables are among the first ones. */
const TRIED_PAGES = 16;

/**
 * Finds the size of the pages of a database. The number in its header may be damaged. The rows and the free space of a
 * leaf add up to exactly its size, so this takes the size with which one of the first pages is a leaf.
 */
export function pageBytesOf(file: RawFile): number {
  for (const bytes of SIZES) {
    for (let number = 1; number <= TRIED_PAGES && (number + 1) * bytes <= file.size; number += 1) {
      const page = file.read(number * bytes, bytes);
      if (page?.[0] === TABLE_LEAF && isFilledBy(page, cellsOn(page))) return bytes;
    }
  }
  return USUAL_BYTES;
}
