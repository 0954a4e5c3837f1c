import type { NameHash } from './name-hash.ts';
import { PRINT_BITS, PRINTS, Segment } from './segment.ts';

const SEGMENT_BITS = 8;
export const SEGMENTS = 2 ** SEGMENT_BITS;

/** Returns the block of a commit if it is in memory, to look for a register in it. */
export interface BlocksInMemory {
  inMemory(commit: number): { find(name: string): number | undefined } | undefined;
}

const NOWHERE: readonly Location[] = [];

/** A commit that may have the latest state of a register. */
export interface Location {
  readonly commit: number;
  /** Whether that state is marked as decided, when it was saved or later. */
  readonly isDecided: boolean;
}

/**
 * The keydir, as in Bitcask: a table in memory with the latest commit of each register. It has 32 bits of a name's
 * hash, so it can also return commits of other registers, and the caller compares names. It never misses a register.
 */
export class Keydir {
  readonly #hash: NameHash;
  readonly #segments: Segment[];
  /** The last hashed name, with its segment and print, because a single write looks up one name several times. */
  #name: string | undefined;
  #number = 0;
  #print = 0;

  /**
   * Creates a keydir.
   * @param saved the saved segments, by their numbers.
   */
  constructor(hash: NameHash, saved: ReadonlyMap<number, { readonly segment: Segment }> = new Map()) {
    this.#hash = hash;
    this.#segments = Array.from({ length: SEGMENTS }, (_, number) => saved.get(number)?.segment ?? new Segment());
  }

  segment(number: number): Segment {
    return this.#segments[number] as Segment;
  }

  /** Returns the number of the segment of a name. */
  segmentOf(name: string): number {
    if (name !== this.#name) {
      this.#hash.of(name);
      this.#name = name;
      this.#number = this.#hash.high >>> (32 - SEGMENT_BITS);
      this.#print = this.#hash.low >>> (32 - PRINT_BITS);
    }
    return this.#number;
  }

  /** Returns the bits of a name's hash that the keydir has: those of its segment, then its print. */
  keyOf(name: string): number {
    return this.segmentOf(name) * PRINTS + this.#print;
  }

  /** Removes the entries of a key for a commit. No register that is left in that commit may have the key. */
  remove(key: number, commit: number): void {
    this.segment(Math.floor(key / PRINTS)).remove(key % PRINTS, commit);
  }

  /** Removes the entries of one segment that fit a condition. */
  removeWhere(number: number, isStale: (key: number, commit: number) => boolean): void {
    this.segment(number).removeWhere((print, commit) => isStale(number * PRINTS + print, commit));
  }

  /** Returns whether a register may have a state. `false` is certain. */
  mayHave(name: string): boolean {
    return this.segment(this.segmentOf(name)).find(this.#print) !== -1;
  }

  /** Lists the commits that may have the latest state of a register, the latest first. */
  find(name: string): readonly Location[] {
    const segment = this.segment(this.segmentOf(name));
    const first = segment.find(this.#print);
    if (first === -1) return NOWHERE;
    const found: Location[] = [];
    for (let slot = first; slot !== -1; slot = segment.find(this.#print, slot)) {
      found.push({ commit: segment.commitAt(slot), isDecided: segment.isDecidedAt(slot) });
    }
    return found.length < 2 ? found : found.sort((a, b) => b.commit - a.commit);
  }

  /**
   * Records that a commit saved a register.
   * @param isNew whether the register had no state before.
   * @param blocks distinguishes registers whose entries look alike, which is rare.
   */
  set(name: string, commit: number, isNew: boolean, blocks: BlocksInMemory): void {
    const segment = this.segment(this.segmentOf(name));
    const slot = isNew ? -1 : this.#ownSlot(segment, name, blocks);
    // A superfluous entry costs a look-up. Replacing the entry of another register would lose that register.
    if (slot === -1) segment.add(this.#print, commit);
    else segment.put(slot, this.#print, commit);
  }

  /**
   * Records a commit like `set`, for a register whose earlier states may be erased. Then it has no entry, and the only
   * one that looks like it is another register's. So an entry is replaced only if `blocks` proves whose it is.
   */
  setWithProof(name: string, commit: number, blocks: BlocksInMemory): void {
    const owned = this.find(name).find((one) => blocks.inMemory(one.commit)?.find(name) !== undefined);
    const key = this.keyOf(name);
    if (owned !== undefined) this.remove(key, owned.commit);
    this.set(name, commit, true, blocks);
  }

  /**
   * Marks the latest state of a register as decided, if only one entry looks like the register. Another entry could
   * be of an older state, whose proposal was not chosen. The register must not be retired: it may have no entry.
   */
  markDecided(name: string): void {
    const segment = this.segment(this.segmentOf(name));
    const slot = segment.find(this.#print);
    if (slot !== -1 && segment.find(this.#print, slot) === -1) segment.markDecided(slot);
  }

  /** Returns whether a register that has a state is marked as decided. `false` tells nothing. */
  hasDecidedFlag(name: string): boolean {
    const segment = this.segment(this.segmentOf(name));
    const slot = segment.find(this.#print);
    return slot !== -1 && segment.isDecidedAt(slot) && segment.find(this.#print, slot) === -1;
  }

  /** Lists the commits of the entries that are not marked as decided, in order. */
  undecidedCommits(): readonly number[] {
    const commits = new Set<number>();
    for (const segment of this.#segments) segment.addUndecidedTo(commits);
    return [...commits].sort((a, b) => a - b);
  }

  /**
   * Finds the entry of a register that has one: the only one that looks like it, or the latest whose block names the
   * register. An earlier one may be that of another register in the same block. -1 if that is not certain.
   */
  #ownSlot(segment: Segment, name: string, blocks: BlocksInMemory): number {
    const first = segment.find(this.#print);
    if (first === -1 || segment.find(this.#print, first) === -1) return first;
    const slots: number[] = [];
    for (let slot = first; slot !== -1; slot = segment.find(this.#print, slot)) slots.push(slot);
    for (const slot of slots.sort((a, b) => segment.commitAt(b) - segment.commitAt(a))) {
      const block = blocks.inMemory(segment.commitAt(slot));
      if (block === undefined) break;
      if (block.find(name) !== undefined) return slot;
    }
    return -1;
  }
}
