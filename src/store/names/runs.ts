import { isOfSystem } from '../../protocol/register.ts';
import type { AppliedRules } from '../erase/applied-rules.ts';
import { Witnesses } from '../erase/witnesses.ts';
import type { Extent } from '../journal/block.ts';
import type { Journal } from '../journal/journal.ts';
import { merge } from './merge.ts';
import { type Manifest, type NameFile, NameFileError } from './name-file.ts';
import { entryOf, MemoryRun, nameOf, type Run, type Slice } from './run.ts';

/** The number of names that are sorted at once. That takes a few milliseconds, in which the member does not vote. */
const SORTED_NAMES = 4_096;
/** The number of bytes of the journal whose reading costs as much as one name. */
const BYTES_PER_NAME = 512;
/** The number of runs that are merged into one: those in memory, or those of one level. */
const MERGED_RUNS = 8;

const EMPTY: Extent = { commit: 0, checksum: 0, registers: 0 };

/**
 * The names of a journal as a log-structured merge tree. The latest names are in a few runs in memory, which a start
 * reads from the journal again. All others are in the file, in at most seven runs of each level once they are merged.
 *
 * The work comes in short steps. The caller takes one at a time, and discards this object after an error.
 */
export class Runs {
  readonly #file: NameFile;
  readonly #journal: Journal;
  #manifest: Manifest;
  #inMemory: MemoryRun[] = [];
  #covered: Extent;
  /** The last commit whose names are in the file. */
  #flushed: Extent;
  #isFlushing = false;
  #isPurging = false;
  /** What the last purge found in each run that it kept. */
  readonly #witnesses = new Map<number, Witnesses>();
  #adding: AsyncGenerator<void, void> | undefined;
  #merging: AsyncGenerator<void, unknown> | undefined;

  /**
   * Opens the runs in a file.
   * @throws NameFileError if the file is damaged, or was not built from this journal.
   */
  static async open(file: NameFile, journal: Journal, lastCommit: number): Promise<Runs> {
    const manifest = await file.open();
    if (manifest === undefined) return new Runs(file, journal, { upTo: EMPTY, runs: [] }, EMPTY);
    const { commit, checksum } = manifest.upTo;
    const block = commit <= lastCommit ? await journal.block(commit) : undefined;
    if (!block?.wasWrittenAs(manifest.upTo)) throw new NameFileError('the journal was set back');
    return new Runs(file, journal, manifest, { commit, checksum, registers: block.registers });
  }

  private constructor(file: NameFile, journal: Journal, manifest: Manifest, covered: Extent) {
    this.#file = file;
    this.#journal = journal;
    this.#manifest = manifest;
    this.#covered = covered;
    this.#flushed = covered;
  }

  /** The last commit whose names are in the runs. */
  get covered(): Extent {
    return this.#covered;
  }

  get all(): Run[] {
    return [...this.#manifest.runs.map(({ id }) => this.#file.run(id)), ...this.#inMemory];
  }

  /**
   * Takes one step towards adding the names of the journal up to a commit that is on disk.
   * @returns whether there was anything to do.
   */
  async add(lastCommit: number): Promise<boolean> {
    if (this.#adding === undefined && this.#covered.commit >= lastCommit) return false;
    this.#adding ??= this.#add(lastCommit);
    if ((await this.#adding.next()).done) this.#adding = undefined;
    return true;
  }

  /**
   * Takes one step in merging the runs of the lowest level that is full.
   * @returns whether there was anything to do.
   */
  async compact(): Promise<boolean> {
    if (this.#merging === undefined) {
      if (this.#isPurging) return false;
      const { runs } = this.#manifest;
      const at = (level: number) => runs.filter((run) => run.level === level);
      const level = Math.min(...runs.map((run) => run.level).filter((one) => at(one).length >= MERGED_RUNS));
      if (level === Number.POSITIVE_INFINITY) return false;
      this.#merging = this.#replace(at(level).slice(0, MERGED_RUNS), level + 1);
    }
    if ((await this.#merging.next()).done) this.#merging = undefined;
    return true;
  }

  /**
   * Removes retired names from the runs and from the file, in steps between those of other callers. The journal must
   * not have those names any more, or they come back.
   */
  async *purge(rules: AppliedRules): AsyncGenerator<void, void> {
    this.#isPurging = true;
    while (await this.compact()) yield;
    while (this.#isFlushing && (await this.add(0))) yield;
    // The names in memory are read from the journal again.
    this.#adding = undefined;
    this.#inMemory = [];
    this.#covered = this.#flushed;
    for (const run of this.#manifest.runs) {
      if (!this.#witnesses.has(run.id) || this.#witnesses.get(run.id)?.mayHaveRetired) yield* this.#purge(run, rules);
    }
    this.#isPurging = false;
    yield* this.#file.scrub();
  }

  /** Replaces a run by one without its retired names, if it has any. */
  async *#purge(run: Manifest['runs'][number], rules: AppliedRules): AsyncGenerator<void, void> {
    const witnesses = new Witnesses(rules);
    const isLive = (entry: string) => witnesses.admit(nameOf(entry));
    for await (const { entries } of merge([this.#file.run(run.id)])) {
      if (!entries.every(isLive)) {
        this.#witnesses.set(yield* this.#replace([run], run.level, isLive), witnesses);
        return;
      }
      yield;
    }
    this.#witnesses.set(run.id, witnesses);
  }

  async *#add(lastCommit: number): AsyncGenerator<void, void> {
    let entries: string[] = [];
    let bytes = 0;
    for await (const block of this.#journal.after(this.#covered.commit, lastCommit)) {
      const { commit, checksum, registers, names } = block;
      for (const [at, name] of names.entries()) {
        if (name !== '' && !isOfSystem(name)) entries.push(entryOf(name, block.isDecided(at)));
      }
      bytes += block.bytes.length;
      if (commit < lastCommit && entries.length < SORTED_NAMES && bytes < SORTED_NAMES * BYTES_PER_NAME) continue;
      this.#keep(entries);
      this.#covered = { commit, checksum, registers };
      [entries, bytes] = [[], 0];
      yield;
      if (this.#inMemory.filter(isFull).length >= MERGED_RUNS) yield* this.#flush();
    }
  }

  /** Adds entries to the last run in memory, or begins another one. */
  #keep(entries: string[]): void {
    const last = this.#inMemory.at(-1);
    if (last === undefined || isFull(last)) this.#inMemory.push(new MemoryRun(entries));
    else this.#inMemory.splice(-1, 1, new MemoryRun(last.entries.concat(entries)));
  }

  async *#flush(): AsyncGenerator<void, void> {
    this.#isFlushing = true;
    const id = yield* this.#file.write(merge(this.#inMemory));
    await this.#save({ upTo: this.#covered, runs: [...this.#manifest.runs, { id, level: 0 }] });
    this.#inMemory = [];
    this.#flushed = this.#covered;
    this.#isFlushing = false;
  }

  /** Replaces runs by one that has their entries, or only some of them. Returns its id. */
  async *#replace(
    merged: Manifest['runs'],
    level: number,
    isKept?: (entry: string) => boolean,
  ): AsyncGenerator<void, number> {
    const slices = merge(merged.map((run) => this.#file.run(run.id)));
    const id = yield* this.#file.write(isKept === undefined ? slices : filtered(slices, isKept));
    const { upTo, runs } = this.#manifest;
    await this.#save({ upTo, runs: [...runs.filter((run) => !merged.includes(run)), { id, level }] });
    for (const run of merged) {
      this.#witnesses.delete(run.id);
      yield* this.#file.delete(run.id);
    }
    return id;
  }

  async #save(manifest: Manifest): Promise<void> {
    await this.#file.save(manifest);
    this.#manifest = manifest;
  }
}

async function* filtered(slices: AsyncIterable<Slice>, isKept: (entry: string) => boolean): AsyncGenerator<Slice> {
  for await (const { entries, last } of slices) yield { entries: entries.filter(isKept), last };
}

function isFull({ entries }: MemoryRun): boolean {
  return entries.length >= SORTED_NAMES;
}
