import type { Followed } from '../../common/ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { indexFileOf } from '../files.ts';
import { Keydir, SEGMENTS } from '../index/keydir.ts';
import { NameHash } from '../index/name-hash.ts';
import { completeUpTo, readIndex, readPositions, type SavedIndex } from '../index/saved-index.ts';
import { PRINTS } from '../index/segment.ts';
import { Database } from '../sqlite/database.ts';
import { type Gap, isInGap } from './intact-blocks.ts';

/** The entries of one key, of which at least one points into a gap. */
interface LostKey {
  /** The commits of those that do. */
  readonly commits: number[];
  /** The recovered names that have the key. */
  readonly names: Set<string>;
}

/** Reads the index file of a store. One that cannot be read, for whatever reason, proves nothing. */
export async function readIndexIfIntact(
  file: string,
  storeId: string,
): Promise<{ readonly index?: SavedIndex | undefined; readonly followed: ReadonlyMap<MemberId, Followed> }> {
  const index = await readIndex(indexFileOf(file), storeId).catch(() => undefined);
  const database = await Database.openToRead(indexFileOf(file)).catch(() => undefined);
  const followed = database === undefined ? new Map() : await readPositions(database, storeId);
  await database?.close().catch(() => undefined);
  return { index, followed };
}

/**
 * Tells from the saved index which registers the gaps of a journal may hold. An entry has no name, only a key: 32 bits
 * of its hash. A segment says nothing about the commits after it was saved.
 */
export class IndexEvidence {
  /** Whether the index was saved after all gaps. */
  readonly coversGaps: boolean;
  readonly #index: SavedIndex | undefined;
  /** Has only the entries that point to intact blocks. */
  readonly #keydir: Keydir;
  readonly #lost = new Map<number, LostKey>();
  readonly #lastLostCommit: number;

  constructor(index: SavedIndex | undefined, gaps: readonly Gap[]) {
    this.#index = index;
    this.#keydir = new Keydir(new NameHash(index?.state.seed ?? [0, 0]), index?.segments);
    this.#lastLostCommit = gaps.at(-1)?.upTo ?? 0;
    this.coversGaps = this.#lastLostCommit <= completeUpTo(index);
    for (let number = 0; number < SEGMENTS; number += 1) {
      this.#keydir.removeWhere(number, (key, commit) => {
        if (!isInGap(gaps, commit)) return false;
        const lost: LostKey = this.#lost.get(key) ?? { commits: [], names: new Set() };
        lost.commits.push(commit);
        this.#lost.set(key, lost);
        return true;
      });
    }
  }

  /** Returns whether the state of a register in a commit was found to be chosen after it was saved. */
  isDecided(name: string, commit: number): boolean {
    return this.#keydir.find(name).some((entry) => entry.commit === commit && entry.isDecided);
  }

  /** Returns whether a gap after a commit may have a state of a register. */
  mayBeLostAfter(name: string, commit: number): boolean {
    if (this.#lastLostCommit <= commit) return false;
    const savedAt = this.#index?.segments.get(this.#keydir.segmentOf(name))?.last.commit ?? 0;
    return savedAt < this.#lastLostCommit || this.pointsIntoGap(name, commit);
  }

  /** Returns whether an entry with the key of a name points into a gap after a commit. */
  pointsIntoGap(name: string, after = 0): boolean {
    return this.#lost.get(this.#keydir.keyOf(name))?.commits.some((commit) => commit > after) === true;
  }

  /** Notes a name that was recovered, from any source. */
  explain(name: string): void {
    if (this.#lost.size > 0) this.#lost.get(this.#keydir.keyOf(name))?.names.add(name);
  }

  /** Counts the entries that point into gaps and have no name. A name that has an intact entry explains no other. */
  get unexplained(): number {
    let count = 0;
    for (const [key, { commits, names }] of this.#lost) {
      const spareNames = Math.max(0, names.size - this.#intactEntriesOf(key));
      count += Math.max(0, commits.length - spareNames);
    }
    return count;
  }

  #intactEntriesOf(key: number): number {
    const segment = this.#keydir.segment(Math.floor(key / PRINTS));
    let count = 0;
    for (let slot = segment.find(key % PRINTS); slot !== -1; slot = segment.find(key % PRINTS, slot)) count += 1;
    return count;
  }
}
