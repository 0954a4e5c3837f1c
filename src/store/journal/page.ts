import type { JournalPage } from '../../common/ports.ts';
import type { Journal } from './journal.ts';

/** The most blocks in one page of the journal; a hole counts as one. A page also ends at this many names, or bytes. */
const PAGE_BLOCKS = 1_024;
const PAGE_NAMES = 4_096;
const PAGE_BYTES = 262_144;
/** The most blocks that are read at once. */
const PAGE_STEP = 32;

/** Reads the page after a commit, up to `end` at most: see `Store.savedAfter`. */
export async function pageAfter(journal: Journal, commit: number, end: number): Promise<JournalPage> {
  const names: string[] = [];
  let [upTo, blocks, bytes] = [commit, 0, 0];
  while (upTo < end) {
    // Large blocks beyond the page would push its own out of the cache.
    const fitting = blocks === 0 ? 1 : Math.ceil(((PAGE_BYTES - bytes) * blocks) / bytes);
    // This fills the cache of blocks, because the caller loads the states of these names next.
    for (const block of await journal.nextInMemory(upTo, end, Math.min(PAGE_STEP, fitting))) {
      names.push(...block.names.filter((name) => name !== ''));
      upTo = Math.min(end, block.commit);
      blocks += 1;
      bytes += block.bytes.length;
      // A page ends at the same block whichever are in memory, because a reader continues at a place among its names.
      if (blocks >= PAGE_BLOCKS || names.length >= PAGE_NAMES || bytes >= PAGE_BYTES) return { upTo, names };
    }
  }
  return { upTo, names };
}
