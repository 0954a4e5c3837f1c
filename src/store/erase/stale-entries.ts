import type { Work } from '../background/job.ts';
import { type Keydir, SEGMENTS } from '../index/keydir.ts';
import type { Journal } from '../journal/journal.ts';
import type { CommitRange } from './progress.ts';

/** The most blocks and registers to hold in memory for one search of the keydir. */
const BATCH_SIZE = 262_144;
/** The number of entries whose check costs as much as reading one register. */
const ENTRIES_PER_REGISTER = 32;

/** A thinned block or a hole, with the keys of the registers that are left in it. */
interface Replaced {
  readonly first: number;
  readonly commit: number;
  readonly keys: readonly number[];
}

/**
 * Removes the entries of registers that were erased from some commits. A store that stops during a pass gets them back
 * from its saved segments. They only waste memory, but their names are gone, so no later pass would find them.
 */
export async function* dropStaleEntries(journal: Journal, keydir: Keydir, { after, upTo }: CommitRange): Work {
  let batch: Replaced[] = [];
  let size = 0;
  let unpaid = 0;
  for await (const block of journal.after(after, upTo)) {
    const { first, commit, names } = block;
    if (block.isReplacement) {
      const keys = names.filter((name) => name !== '').map((name) => keydir.keyOf(name));
      batch.push({ first, commit, keys });
      size += 1 + keys.length;
    }
    unpaid += 1 + names.length;
    if (unpaid >= BATCH_SIZE / 64) {
      yield unpaid;
      unpaid = 0;
    }
    if (size < BATCH_SIZE && commit < upTo) continue;
    for (let number = 0; number < SEGMENTS; number += 1) {
      keydir.removeWhere(number, (key, at) => blockAt(batch, at)?.keys.includes(key) === false);
      yield keydir.segment(number).entries / ENTRIES_PER_REGISTER;
    }
    [batch, size] = [[], 0];
  }
}

/** Finds the block that stands for a commit, by binary search. */
function blockAt(blocks: readonly Replaced[], commit: number): Replaced | undefined {
  let [low, high] = [0, blocks.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((blocks[middle] as Replaced).commit < commit) low = middle + 1;
    else high = middle;
  }
  const block = blocks[low];
  return block !== undefined && block.first <= commit ? block : undefined;
}
