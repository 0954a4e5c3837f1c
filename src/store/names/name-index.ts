import type { NamePage, NameRange } from '../../common/ports.ts';
import { serialQueue } from '../../common/timing/serial-queue.ts';
import type { AppliedRules } from '../erase/applied-rules.ts';
import type { Keydir } from '../index/keydir.ts';
import type { Extent } from '../journal/block.ts';
import type { Journal } from '../journal/journal.ts';
import { merge } from './merge.ts';
import { type NameFile, NameFileError } from './name-file.ts';
import { END, isDecidedEntry, nameOf } from './run.ts';
import { Runs } from './runs.ts';

/** The most steps of building, and the most entries to look at, for one page. */
const PAGE_STEPS = 8;
const PAGE_SCANNED = 65_536;
/** The time in which a second failure of the file is taken for a lasting one, and the pause after that. */
const FAILURE_MS = 5_000;

interface NameIndexParts {
  readonly file: NameFile;
  readonly journal: Journal;
  readonly rules: AppliedRules;
  readonly keydir: Pick<Keydir, 'hasDecidedFlag'>;
  /** Has the last commit on disk. The index never reads a later one, which a crash could lose. */
  readonly commits: { readonly finished: Extent };
}

/**
 * The index of a store's names in order. It only reads the journal, so no write waits for it. If its file fails in any
 * way, it deletes the file and starts over; the store is not affected.
 */
export class NameIndex {
  readonly #parts: NameIndexParts;
  #runs: Runs | undefined;
  readonly #enqueue = serialQueue();
  #failedMs = Number.NEGATIVE_INFINITY;
  /** The cause of the last failure, if it came soon after another. */
  #problem: string | undefined;

  constructor(parts: NameIndexParts) {
    this.#parts = parts;
  }

  /** The number of registers that the store has and the index does not. Undefined until the index is opened. */
  get backlog(): number | undefined {
    return this.#runs && this.#parts.commits.finished.registers - this.#runs.covered.registers;
  }

  /**
   * See `Store.namesAfter`. If the index is behind, this does a part of the building.
   * @throws the errors of the journal.
   */
  async page(range: NameRange): Promise<NamePage> {
    const { commit } = this.#parts.commits.finished;
    const page = await this.#inTurn(async (runs) => {
      for (let step = 0; step < PAGE_STEPS && runs.covered.commit < commit; step += 1) await runs.add(commit);
      return runs.covered.commit < commit ? undefined : await this.#read(runs, range);
    });
    return page ?? { names: [], next: range.after, problem: this.#lastingProblem };
  }

  /**
   * Adds the names of the commits so far, and merges runs. Each step yields the number of registers that it has added.
   * @throws the errors of the journal.
   */
  async *build(): AsyncGenerator<number, void> {
    const { commits } = this.#parts;
    const { commit } = commits.finished;
    for (;;) {
      const added = await this.#inTurn(async (runs) => {
        const { registers } = runs.covered;
        const hasMerged = await runs.compact();
        // Later commits wait for the next call, or a trickle of writes would never let this one end. But a merge is long.
        const hasAdded = await runs.add(hasMerged ? commits.finished.commit : commit);
        return hasMerged || hasAdded ? runs.covered.registers - registers : undefined;
      });
      if (added === undefined) return;
      yield added;
    }
  }

  /**
   * Removes the retired names that the journal no longer has, and pauses after each step.
   * @returns false if it has to be tried again, because the file failed and is still there.
   * @throws the errors of the journal.
   */
  async *purge(): AsyncGenerator<void, boolean> {
    const { file, rules } = this.#parts;
    let purging: { readonly runs: Runs; readonly steps: AsyncGenerator<void, void> } | undefined;
    for (;;) {
      const step = await this.#inTurn((runs) => {
        if (purging?.runs !== runs) purging = { runs, steps: runs.purge(rules) };
        return purging.steps.next();
      });
      if (step === undefined) return await file.confirmRemoved();
      if (step.done) return true;
      yield;
    }
  }

  /** Returns the bytes of the file that are free for reuse. */
  async reusableBytes(): Promise<number> {
    return (await this.#inTurn(() => this.#parts.file.reusableBytes())) ?? 0;
  }

  /** Closes the file after the present step. The caller takes no further ones. */
  async close(): Promise<void> {
    await this.#enqueue(() => undefined);
    await this.#parts.file.close();
  }

  async #read(runs: Runs, { pattern, after, count }: NameRange): Promise<NamePage> {
    let entries: string[] = [];
    let next: string | undefined;
    let scanned = 0;
    for await (const step of merge(runs.all, pattern, after)) {
      entries = entries.concat(step.entries);
      next = step.last === END ? undefined : step.last;
      scanned += step.scanned;
      if (entries.length > count || scanned >= PAGE_SCANNED) break;
    }
    const taken = entries.slice(0, count);
    if (entries.length > count) next = nameOf(taken.at(-1) as string);
    // A retired register may have no entry in the keydir, and would show the mark of another.
    const names = taken
      .filter((entry) => !this.#parts.rules.covers(nameOf(entry)))
      .map((entry) => {
        const name = nameOf(entry);
        return { name, isDecided: isDecidedEntry(entry) || this.#parts.keydir.hasDecidedFlag(name) };
      });
    return { names, next };
  }

  get #lastingProblem(): string | undefined {
    return performance.now() - this.#failedMs < FAILURE_MS ? this.#problem : undefined;
  }

  /** Uses the runs after all earlier users. Returns undefined if the file failed. */
  #inTurn<Result>(use: (runs: Runs) => Promise<Result>): Promise<Result | undefined> {
    return this.#enqueue(() => (this.#lastingProblem === undefined ? this.#attempt(use) : undefined));
  }

  async #attempt<Result>(use: (runs: Runs) => Promise<Result>): Promise<Result | undefined> {
    const { file, journal, commits } = this.#parts;
    try {
      this.#runs ??= await Runs.open(file, journal, commits.finished.commit);
      return await use(this.#runs);
    } catch (error) {
      this.#runs = undefined;
      if (!(error instanceof NameFileError)) {
        await file.close();
        throw error;
      }
      this.#problem = performance.now() - this.#failedMs < 2 * FAILURE_MS ? error.message : undefined;
      this.#failedMs = performance.now();
      // A file that cannot be deleted fails again at the next attempt.
      await file.remove().catch(() => undefined);
      return undefined;
    }
  }
}
