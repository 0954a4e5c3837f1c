/*
 * A run is a sorted sequence of entries, with each name once. An entry is the name of a register, followed by "!" if
 * the register was saved as decided. "!" and '"' sort before every character of a name, so entries sort like their
 * names, and `justAfter(name)` is between the entries of that name and those of the next one.
 */

const DECIDED = '!';
/** A position after all names. */
export const END = '~';

/** Consecutive entries of a run. */
export interface Slice {
  readonly entries: readonly string[];
  /** The last name that the slice covers, or `END` if the run ends with it. */
  readonly last: string;
}

export interface Run {
  /**
   * Reads a slice that has the first entry from a position on, if there is one. It may begin before that entry.
   * @param chunks how much to read, if the run is on disk.
   */
  read(from: string, chunks: number): Slice | Promise<Slice>;
}

export function entryOf(name: string, isDecided: boolean): string {
  return isDecided ? name + DECIDED : name;
}

export function isDecidedEntry(entry: string): boolean {
  return entry.charCodeAt(entry.length - 1) === DECIDED.charCodeAt(0);
}

export function nameOf(entry: string): string {
  return isDecidedEntry(entry) ? entry.slice(0, -1) : entry;
}

/** Returns the first position after the entries of a name. */
export function justAfter(name: string): string {
  return `${name}"`;
}

/** Sorts entries in place, and returns one for each name: the decided one, if there are both. */
export function sortedOnce(entries: string[]): string[] {
  return entries.sort().filter((entry, at) => {
    const next = entries[at + 1];
    return next === undefined || (next !== entry && !(isDecidedEntry(next) && nameOf(next) === entry));
  });
}

/** A run in memory. */
export class MemoryRun implements Run, Slice {
  readonly entries: readonly string[];
  readonly last = END;

  constructor(entries: string[]) {
    this.entries = sortedOnce(entries);
  }

  read(): Slice {
    return this;
  }
}
