import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';

const PAGE_BYTES = 4_096;
const SECTOR_BYTES = 512;
const MARK = 'the sector that fails';

/** The value to write first. `damageOldBlock` finds it in the file. */
export const OLD_VALUE = Buffer.from(MARK.padStart(20_000, 'o').padEnd(40_000, 'o'));

/** The values to write after it. A start reads a journal of up to 64 MiB whole, and would refuse the damage. */
export const BALLAST = { registers: 1_080, value: Buffer.alloc(65_000, 'b') } as const;

/**
 * Zeroes one sector in the journal of a store that was closed in order, as a failing disk does. The store must hold
 * `OLD_VALUE` and then `BALLAST`. A member starts on it, and its scan finds the damage within seconds.
 * @param foundBy `SQLite` zeroes the start of a page, which breaks the structure of the file too.
 * @param text the text whose sector to zero, if that is not `OLD_VALUE`.
 */
export async function damageOldBlock(
  dataDir: string,
  foundBy: 'the checksum' | 'SQLite' = 'the checksum',
  text = MARK,
): Promise<void> {
  const file = join(dataDir, 'stele.sqlite');
  const at = (await readFile(file)).lastIndexOf(text);
  if (at === -1) throw new Error(`${file} does not contain "${text}".`);
  const page = at - (at % PAGE_BYTES);
  const sector = foundBy === 'SQLite' ? page : Math.max(page + SECTOR_BYTES, at - (at % SECTOR_BYTES));
  const handle = await open(file, 'r+');
  await handle.write(Buffer.alloc(SECTOR_BYTES), 0, SECTOR_BYTES, sector).finally(() => handle.close());
}
