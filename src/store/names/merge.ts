import { matcherOf } from '../../common/contract/patterns.ts';
import { END, justAfter, nameOf, type Run, type Slice, sortedOnce } from './run.ts';
import { seek } from './seek.ts';

/** The most chunks of a run that are read at once. */
const CHUNKS_MAX = 8;
/** The most entries that a step takes from all runs together, unless there are hundreds of runs. */
const STEP_ENTRIES = 4_096;
const STEP_ENTRIES_OF_RUN_MIN = 32;

/** One step of a merge: the matching entries up to `last`. */
export interface MergeStep extends Slice {
  /** The number of entries that were looked at. */
  readonly scanned: number;
}

/**
 * Merges runs, and yields the entries that match a pattern in order, each name once. It holds one slice of each run.
 * The last step has `END` as its `last`.
 * @param after a name, or the empty string for the beginning.
 */
export async function* merge(runs: readonly Run[], pattern = '>', after = ''): AsyncGenerator<MergeStep, void> {
  const tokens = pattern.split('.');
  const matches = matcherOf(pattern);
  const cursors = runs.map((run) => new RunCursor(run));
  const share = Math.max(STEP_ENTRIES_OF_RUN_MIN, Math.floor(STEP_ENTRIES / runs.length));
  let from = seek(tokens, justAfter(after));
  if (from >= END) yield { entries: [], last: END, scanned: 0 };
  while (from < END) {
    await Promise.all(cursors.map((cursor) => cursor.moveTo(from)));
    // Beyond this name, some run may have entries that are not read yet.
    // biome-ignore lint/complexity/useMathMinMax: these are strings.
    const last = cursors.map((cursor) => cursor.lastWithin(share)).reduce((a, b) => (a < b ? a : b), END);
    const found = ([] as string[]).concat(...cursors.map((cursor) => cursor.upTo(last)));
    const entries = sortedOnce(pattern === '>' ? found : found.filter((entry) => matches(nameOf(entry))));
    from = seek(tokens, justAfter(last));
    yield { entries, last: from >= END ? END : last, scanned: found.length };
  }
}

/** A position in a run that only moves forward. It reads further ahead each time that it has to read. */
class RunCursor {
  readonly #run: Run;
  #slice: Slice = { entries: [], last: '' };
  #at = 0;
  #chunks = 1;

  constructor(run: Run) {
    this.#run = run;
  }

  async moveTo(from: string): Promise<void> {
    if (this.#slice.last < from) {
      this.#slice = await this.#run.read(from, this.#chunks);
      this.#chunks = Math.min(CHUNKS_MAX, 2 * this.#chunks);
      this.#at = 0;
    }
    this.#at = this.#indexOf(from);
  }

  /** Returns the name that is some entries ahead, or the last one that the slice covers. */
  lastWithin(entries: number): string {
    const entry = this.#slice.entries[this.#at + entries - 1];
    return entry === undefined ? this.#slice.last : nameOf(entry);
  }

  /** Returns the entries from the position up to and including a name. */
  upTo(last: string): string[] {
    return this.#slice.entries.slice(this.#at, this.#indexOf(justAfter(last)));
  }

  /** Finds the first entry from a position on, by binary search. */
  #indexOf(from: string): number {
    const { entries } = this.#slice;
    let [low, high] = [this.#at, entries.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((entries[middle] as string) < from) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
