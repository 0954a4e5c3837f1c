/*
 * An entry is two words of 32 bits: 24 bits of the name's hash (its print), 39 bits of commit, and one bit for
 * "decided". As objects, ten million entries would take a gigabyte.
 */
const ENTRY_WORDS = 2;
export const PRINT_BITS = 24;
export const PRINTS = 2 ** PRINT_BITS;
const COMMIT_HIGH_BITS = 8;
const COMMIT_LOW = 2 ** 31;

/** The load at which a segment grows by a quarter. Probes stay short, and little memory is unused. */
const LOAD_MAX = 0.85;
const GROWTH = 1.25;
/** The load at which a segment shrinks to the load that it has after growing. */
const LOAD_MIN = 0.5;
const SLOTS_MIN = 16;

/** A part of the keydir: a hash table with open addressing, in one typed array. Entries can share a print. */
export class Segment {
  #words: Uint32Array<ArrayBuffer>;
  #slots: number;
  #entries = 0;

  /**
   * Creates a segment.
   * @param words a copy of another segment. Empty by default.
   */
  constructor(words = new Uint32Array(SLOTS_MIN * ENTRY_WORDS)) {
    this.#words = words;
    this.#slots = toInteger(words.length / ENTRY_WORDS);
    for (let slot = 0; slot < this.#slots; slot += 1) if (!this.#isFree(slot)) this.#entries += 1;
  }

  get entries(): number {
    return this.#entries;
  }

  copy(): Uint32Array<ArrayBuffer> {
    return this.#words.slice();
  }

  /** Adds an entry, even if others have its print. */
  add(print: number, commit: number): void {
    if (this.#entries + 1 > this.#slots * LOAD_MAX) this.#resize(this.#slots * GROWTH);
    this.#entries += 1;
    this.put(this.#freeSlot(print), print, commit);
  }

  /** Removes all entries with a print and a commit. */
  remove(print: number, commit: number): void {
    for (let slot = this.find(print); slot !== -1;) {
      const isIt = this.commitAt(slot) === commit;
      if (isIt) this.#free(slot);
      slot = this.find(print, isIt ? undefined : slot);
    }
    if (this.#slots > SLOTS_MIN && this.#entries < this.#slots * LOAD_MIN) {
      this.#resize((this.#entries * GROWTH) / LOAD_MAX);
    }
  }

  /** Removes the entries that fit a condition. */
  removeWhere(isStale: (print: number, commit: number) => boolean): void {
    const stale: [print: number, commit: number][] = [];
    for (let slot = 0; slot < this.#slots; slot += 1) {
      if (!this.#isFree(slot) && isStale(this.#printAt(slot), this.commitAt(slot))) {
        stale.push([this.#printAt(slot), this.commitAt(slot)]);
      }
    }
    for (const [print, commit] of stale) this.remove(print, commit);
  }

  /** Finds the first slot with an entry of this print, or the next one after a slot. -1 if there is none. */
  find(print: number, after?: number): number {
    const words = this.#words;
    for (let slot = after === undefined ? this.#home(print) : this.#next(after); ; slot = this.#next(slot)) {
      const high = words[slot * ENTRY_WORDS] as number;
      if (high === 0 && words[slot * ENTRY_WORDS + 1] === 0) return -1;
      if (high >>> COMMIT_HIGH_BITS === print) return slot;
    }
  }

  commitAt(slot: number): number {
    const high = (this.#words[slot * ENTRY_WORDS] as number) & 0xff;
    return high * COMMIT_LOW + ((this.#words[slot * ENTRY_WORDS + 1] as number) >>> 1);
  }

  isDecidedAt(slot: number): boolean {
    return ((this.#words[slot * ENTRY_WORDS + 1] as number) & 1) === 1;
  }

  markDecided(slot: number): void {
    const at = slot * ENTRY_WORDS + 1;
    this.#words[at] = ((this.#words[at] as number) | 1) >>> 0;
  }

  /** Adds the commits of the entries that are not marked as decided. */
  addUndecidedTo(commits: Set<number>): void {
    for (let slot = 0; slot < this.#slots; slot += 1) {
      if (!this.isDecidedAt(slot) && !this.#isFree(slot)) commits.add(this.commitAt(slot));
    }
  }

  /** Writes an entry into a slot, not marked as decided. */
  put(slot: number, print: number, commit: number): void {
    const at = slot * ENTRY_WORDS;
    this.#words[at] = ((print << COMMIT_HIGH_BITS) | Math.floor(commit / COMMIT_LOW)) >>> 0;
    this.#words[at + 1] = (commit % COMMIT_LOW) * 2;
  }

  #freeSlot(print: number): number {
    let slot = this.#home(print);
    while (!this.#isFree(slot)) slot = this.#next(slot);
    return slot;
  }

  /** Frees a slot, and moves later entries back, so that no free slot is between an entry and its home. */
  #free(slot: number): void {
    const words = this.#words;
    let free = slot;
    for (let at = this.#next(slot); !this.#isFree(at); at = this.#next(at)) {
      const home = this.#home(this.#printAt(at));
      const mustStay = free < at ? free < home && home <= at : free < home || home <= at;
      if (mustStay) continue;
      words[free * ENTRY_WORDS] = words[at * ENTRY_WORDS] as number;
      words[free * ENTRY_WORDS + 1] = words[at * ENTRY_WORDS + 1] as number;
      free = at;
    }
    words[free * ENTRY_WORDS] = 0;
    words[free * ENTRY_WORDS + 1] = 0;
    this.#entries -= 1;
  }

  #printAt(slot: number): number {
    return (this.#words[slot * ENTRY_WORDS] as number) >>> COMMIT_HIGH_BITS;
  }

  #resize(slots: number): void {
    const old = this.#words;
    this.#slots = toInteger(Math.max(SLOTS_MIN, Math.ceil(slots)));
    this.#words = new Uint32Array(this.#slots * ENTRY_WORDS);
    for (let at = 0; at < old.length; at += ENTRY_WORDS) {
      const high = old[at] as number;
      const low = old[at + 1] as number;
      if (high === 0 && low === 0) continue;
      const to = this.#freeSlot(high >>> COMMIT_HIGH_BITS) * ENTRY_WORDS;
      this.#words[to] = high;
      this.#words[to + 1] = low;
    }
  }

  #home(print: number): number {
    return toInteger((print * this.#slots) / PRINTS);
  }

  /** Returns whether a slot is free. Commits are numbered from 1, so no entry is all zeros. */
  #isFree(slot: number): boolean {
    return this.#words[slot * ENTRY_WORDS] === 0 && this.#words[slot * ENTRY_WORDS + 1] === 0;
  }

  #next(slot: number): number {
    return slot + 1 === this.#slots ? 0 : slot + 1;
  }
}

/**
 * Rounds down, and lets the engine know that the result is an integer: this runs in the inner loop of every look-up.
 */
function toInteger(number: number): number {
  return number | 0;
}
