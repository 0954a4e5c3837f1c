import { dirname } from 'node:path';
import type { Commits, StoreParts } from '../commits.ts';
import { eraseFailure } from '../environment.ts';
import { syncToDisk } from '../files.ts';
import type { Snapshots } from '../index/saved-index.ts';
import type { Indexer } from '../names/indexer.ts';
import type { NameIndex } from '../names/name-index.ts';
import { Scrubber } from '../sqlite/scrubber.ts';
import type { Turns } from '../turns.ts';
import { overwriteFreePages, SHRINK_WHILE_OPEN_BYTES, shrink } from './free-pages.ts';
import { costing, Pace, type Work } from './pace.ts';
import type { Ledger, Pass } from './progress.ts';
import { dropStaleEntries } from './stale-entries.ts';
import { Sweep } from './sweep.ts';

/** The pause before a pass, so that it serves all rules that arrive together. */
const GATHER_MS = 500;
/** The cost of a step that reads or writes up to a megabyte, and of one among the names. */
const FILE_STEP_COST = 256;
const NAMES_STEP_COST = 1_024;

interface EraserParts extends Pick<StoreParts, 'file' | 'database' | 'journal' | 'keydir' | 'rules'> {
  readonly turns: Turns;
  readonly commits: Commits;
  readonly ledger: Ledger;
  readonly snapshots: Snapshots;
  readonly names: NameIndex;
  readonly indexer: Indexer;
}

/**
 * Erases retired registers in the background, one pass at a time. A pass removes them from the journal, then from the
 * indexes, then from the unused parts of the files, and only then reports its rules as erased. After a restart it
 * continues where it was.
 */
export class Eraser {
  readonly #parts: EraserParts;
  readonly #pace: Pace;
  readonly #sweep: Sweep;
  readonly #scrubber: Scrubber;
  /** Whether the keydir came from segments that were saved before the latest erasures. */
  #hasStaleEntries: boolean;
  #running: Promise<void> | undefined;

  constructor(parts: EraserParts) {
    this.#parts = parts;
    this.#pace = new Pace(parts.commits);
    this.#sweep = new Sweep(parts);
    this.#scrubber = new Scrubber(parts.database, parts.file, (work) => parts.turns.run(work));
    this.#hasStaleEntries = parts.ledger.progress.changed !== null;
  }

  /** Begins to erase, if no pass has served the present rules and epoch. */
  wake(): void {
    if (this.#hasWork) this.#running ??= this.#run();
  }

  /** Resolves after the present step. No other follows. */
  async stop(): Promise<void> {
    this.#pace.stop();
    await this.#running;
  }

  /** Call it after the database is closed. */
  close(): Promise<void> {
    return this.#scrubber.close();
  }

  get #hasWork(): boolean {
    const { rules, ledger, turns } = this.#parts;
    const { erasedEntries, erasedEpoch = 0 } = ledger.progress;
    const isDue = rules.entries > erasedEntries || (rules.entries > 0 && rules.epoch > erasedEpoch);
    return isDue && !this.#pace.isStopped && turns.failure === undefined;
  }

  async #run(): Promise<void> {
    const { turns, file, rules } = this.#parts;
    do {
      await this.#pace.pause(GATHER_MS);
      const { entries } = rules;
      await this.#pace
        .run(this.#pass(), () => rules.entries > entries)
        .catch((error: unknown) => turns.fail(eraseFailure(error, file)));
    } while (this.#hasWork);
    this.#running = undefined;
  }

  async *#pass(): Work {
    const { journal, keydir, commits, ledger } = this.#parts;
    const { changed } = ledger.progress;
    if (changed !== null && this.#hasStaleEntries) yield* dropStaleEntries(journal, keydir, changed);
    this.#hasStaleEntries = false;
    const pass = ledger.progress.pass ?? (yield* this.#beginPass());
    await commits.settled(pass.upTo);
    yield* this.#sweep.run(pass);
    if (ledger.progress.changed !== null) {
      await ledger.save({ pass: { ...pass, after: pass.upTo } });
      if (!(yield* this.#removeCopies())) return;
    }
    await ledger.save({ erasedEntries: pass.entries, erasedEpoch: pass.epoch ?? 0, pass: null, changed: null });
  }

  async *#beginPass(): Work<Pass> {
    const { database, turns, commits, rules, ledger } = this.#parts;
    if (ledger.progress.erasedEntries === 0) yield* costing(FILE_STEP_COST, overwriteFreePages(database, turns));
    return { entries: rules.entries, epoch: rules.epoch, after: 0, upTo: commits.begun.commit };
  }

  /** Removes what the other parts of the files have of erased registers. Returns false if it has to be tried again. */
  async *#removeCopies(): Work<boolean> {
    const { file, database, turns, snapshots, names, indexer } = this.#parts;
    if (!(yield* costing(NAMES_STEP_COST, names.purge()))) return false;
    indexer.wake();
    yield* costing(FILE_STEP_COST, snapshots.saveAll());
    await turns.run(() => shrink(database, file, SHRINK_WHILE_OPEN_BYTES));
    yield* costing(FILE_STEP_COST, this.#scrubber.run());
    // A power failure must not bring back a file of names that was deleted.
    await syncToDisk(dirname(file), 'directory');
    return true;
  }
}
