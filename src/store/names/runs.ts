import { isOfSystem, isRetirementEntry } from '../../protocol/register.ts';
import type { AppliedRules } from '../erase/applied-rules.ts';
import { NextToExpire } from '../erase/next-to-expire.ts';
import type { Extent } from '../journal/block.ts';
import type { Journal } from '../journal/journal.ts';
import { merge } from './merge.ts';
import { type ListedRun, type Manifest, type NameFile, NameFileError } from './name-file.ts';
import { entryOf, justAfter, MemoryRun, nameOf, type Run, type Slice } from './run.ts';

/** The number of names that are sorted at once. That takes a few milliseconds, in which the member does not vote. */
const SORTED_NAMES = 4_096;
/** The number of bytes of the journal whose reading costs as much as one name. */
const BYTES_PER_NAME = 512;
/** The number of runs that are merged into one: those in memory, or those of one level. */
const MERGED_RUNS = 8;
/** The most states of entries of the log of retirement that a start reads again. They fill no run. */
const UNFLUSHED_ENTRIES = 1_024;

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
  /** The states of entries of the log of retirement since the last flush. */
  #unflushedEntries = 0;
  #isFlushing = false;
  #isPurging = false;
  /** What the last purge found in each run that it kept. */
  readonly #nextToExpire = new WeakMap<ListedRun | MemoryRun, NextToExpire>();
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
      this.#merging = this.#merge(at(level).slice(0, MERGED_RUNS), level + 1);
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
    // It has read blocks ahead, with names that are erased by now.
    this.#adding = undefined;
    yield* this.#purgeMemory(rules);
    while (this.#isFlushing && (await this.add(0))) yield;
    for (const run of this.#manifest.runs) if (this.#mayHaveRetired(run, rules)) yield* this.#purge(run, rules);
    this.#isPurging = false;
    yield* this.#file.scrub();
  }

  #mayHaveRetired(run: ListedRun, rules: AppliedRules): boolean {
    if (run.outOfReachAt !== undefined) return run.outOfReachAt < rules.lastNewEntry;
    return this.#nextToExpire.get(run)?.mayHaveRetired ?? true;
  }

  /** A flush may take the runs away between two steps. They are then purged in the file. */
  async *#purgeMemory(rules: AppliedRules): AsyncGenerator<void, void> {
    for (let at = 0; at < this.#inMemory.length; at += 1) {
      const run = this.#inMemory[at] as MemoryRun;
      if (this.#nextToExpire.get(run)?.mayHaveRetired === false) continue;
      const nextToExpire = new NextToExpire(rules);
      const kept = new MemoryRun(run.entries.filter((entry) => nextToExpire.admit(nameOf(entry))));
      this.#inMemory[at] = kept;
      this.#nextToExpire.set(kept, nextToExpire);
      if (at + 1 < this.#inMemory.length) yield;
    }
    this.#inMemory = this.#inMemory.filter(({ entries }) => entries.length > 0);
  }

  /** Replaces a run by one without its retired names, if it has any. */
  async *#purge(run: ListedRun, rules: AppliedRules): AsyncGenerator<void, void> {
    const nextToExpire = new NextToExpire(rules);
    const isLive = (entry: string) => nextToExpire.admit(nameOf(entry));
    let id: number | undefined = run.id;
    for await (const { entries } of merge([this.#file.run(run.id)])) {
      if (!entries.every(isLive)) {
        id = yield* this.#write(filtered(merge([this.#file.run(run.id)]), isLive));
        break;
      }
      yield;
    }
    const reach = nextToExpire.isOutOfReach && { outOfReachAt: nextToExpire.entries };
    const kept = id === undefined ? undefined : { id, level: run.level, ...reach };
    if (kept !== undefined) this.#nextToExpire.set(kept, nextToExpire);
    yield* this.#replace([run], kept);
  }

  async *#add(lastCommit: number): AsyncGenerator<void, void> {
    let entries: string[] = [];
    let [bytes, blocks] = [0, 0];
    for await (const outline of this.#journal.outlinesAfter(this.#covered.commit, lastCommit)) {
      const { commit, checksum, registers, names, decided, blockBytes } = outline;
      for (const [at, name] of names.entries()) {
        if (name !== '' && !isOfSystem(name)) entries.push(entryOf(name, decided[at] === true));
      }
      this.#unflushedEntries += names.filter(isRetirementEntry).length;
      bytes += blockBytes;
      blocks += 1;
      const isStep = Math.max(entries.length, blocks, bytes / BYTES_PER_NAME) >= SORTED_NAMES;
      if (commit < lastCommit && !isStep) continue;
      if (entries.length > 0) this.#keep(entries);
      this.#covered = { commit, checksum, registers };
      [entries, bytes, blocks] = [[], 0, 0];
      yield;
      if (await this.#isFlushDue(commit >= lastCommit)) yield* this.#flush();
    }
  }

  /** A flush for the sake of the next start can wait for the end of the journal, and for room on the disk. */
  async #isFlushDue(isAtEnd: boolean): Promise<boolean> {
    if (this.#inMemory.length >= MERGED_RUNS && isFull(this.#inMemory.at(-1) as MemoryRun)) return true;
    return isAtEnd && this.#unflushedEntries >= UNFLUSHED_ENTRIES && (await this.#file.hasRoom());
  }

  /** Adds entries to the last run in memory, or begins another one. */
  #keep(entries: string[]): void {
    const last = this.#inMemory.at(-1);
    if (last === undefined || isFull(last)) this.#inMemory.push(new MemoryRun(entries));
    else this.#inMemory.splice(-1, 1, new MemoryRun(last.entries.concat(entries)));
  }

  async *#flush(): AsyncGenerator<void, void> {
    this.#isFlushing = true;
    const id = yield* this.#write(merge(this.#inMemory));
    const added = id === undefined ? [] : [{ id, level: 0 }];
    await this.#save({ upTo: this.#covered, runs: [...this.#manifest.runs, ...added] });
    this.#inMemory = [];
    this.#unflushedEntries = 0;
    this.#isFlushing = false;
  }

  async *#merge(merged: readonly ListedRun[], level: number): AsyncGenerator<void, void> {
    const id = yield* this.#write(merge(merged.map((run) => this.#file.run(run.id))));
    yield* this.#replace(merged, id === undefined ? undefined : { id, level });
  }

  /** Writes a run that is not listed yet. Returns its id, or undefined if it would be empty. */
  async *#write(slices: AsyncIterable<Slice>): AsyncGenerator<void, number | undefined> {
    const id = yield* this.#file.write(slices);
    if ((await this.#file.run(id).read(justAfter(''), 1)).entries.length > 0) return id;
    yield* this.#file.delete(id);
    return undefined;
  }

  /** Lists one run or none in place of others, and deletes their chunks. */
  async *#replace(old: readonly ListedRun[], next: ListedRun | undefined): AsyncGenerator<void, void> {
    const { upTo, runs } = this.#manifest;
    await this.#save({ upTo, runs: runs.filter((run) => !old.includes(run)).concat(next ?? []) });
    for (const { id } of old) if (id !== next?.id) yield* this.#file.delete(id);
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
