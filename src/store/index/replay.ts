import type { OpenProgress } from '../../common/contract/status.ts';
import type { Checked } from '../check.ts';
import type { StoreParts } from '../commits.ts';
import type { Block } from '../journal/block.ts';
import type { Journal } from '../journal/journal.ts';
import { applyNotes } from '../sqlite/peers.ts';
import type { BlocksInMemory, Keydir } from './keydir.ts';
import { completeUpTo } from './saved-index.ts';

/** Reads the commits that a saved segment lacks, and adds them to the keydir and to the records of peers. */
export async function replay(
  journal: Journal,
  keydir: Keydir,
  { index, peers, lastCommit, progress }: Checked,
  onProgress: (progress: OpenProgress) => void,
): Promise<StoreParts['replayed']> {
  const proofs = progress === undefined ? undefined : unambiguousBlocks(journal, keydir);
  let registers = 0;
  let commits = 0;
  const add = (block: Block) => {
    const isLacked = (name: string) => (index?.segments.get(keydir.segmentOf(name))?.last.commit ?? 0) < block.commit;
    const saved = [...block.names.entries()].filter(([, name]) => name !== '');
    const lacked = saved.filter(([, name]) => isLacked(name));
    for (const [at, name] of lacked) {
      if (proofs === undefined || block.isNew(at)) keydir.set(name, block.commit, block.isNew(at), journal);
      else keydir.setWithProof(name, block.commit, proofs);
    }
    // Only once all have their entries: two of them may look alike.
    for (const [at, name] of lacked) if (block.isDecided(at)) keydir.markDecided(name);
    registers += saved.length;
  };
  for await (const block of journal.after(completeUpTo(index), lastCommit)) {
    applyNotes(peers, block);
    journal.keepInMemory(block);
    add(block);
    commits += 1;
    onProgress({ step: 'index', commit: block.commit, lastCommit });
  }
  return { registers, commits };
}

/** Narrows the blocks in memory to those in which no two registers share a key, so that an entry has one owner. */
function unambiguousBlocks(journal: Journal, keydir: Keydir): BlocksInMemory {
  const verdicts = new WeakMap<Block, boolean>();
  const isUnambiguous = (block: Block) => {
    const names = new Set(block.names);
    return new Set(Array.from(names, (name) => keydir.keyOf(name))).size === names.size;
  };
  return {
    inMemory(commit) {
      const block = journal.inMemory(commit);
      if (block === undefined) return undefined;
      if (!verdicts.has(block)) verdicts.set(block, isUnambiguous(block));
      return verdicts.get(block) ? block : undefined;
    },
  };
}
