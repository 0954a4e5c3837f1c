import { dirname } from 'node:path';
import { DamagedBlockError } from '../../common/contract/damaged-block.ts';
import { costing, type Job, type Work, type Writes } from '../background/job.ts';
import type { Commits, StoreParts } from '../commits.ts';
import { eraseFailure } from '../failures.ts';
import { syncToDisk } from '../files.ts';
import type { Snapshots } from '../index/snapshots.ts';
import type { Scanner } from '../journal/scanner.ts';
import type { Indexer } from '../names/indexer.ts';
import type { NameIndex } from '../names/name-index.ts';
import type { StreamPositionFile } from '../stream-position.ts';
import type { WriteQueue } from '../write-queue.ts';
import { writeClean } from './clean-files.ts';
import { overwriteFreePages, SHRINK_WHILE_OPEN_BYTES, shrink } from './free-pages.ts';
import { type CommitRange, type Ledger, type Pass, spanOf } from './progress.ts';
import { dropStaleEntries } from './stale-entries.ts';
import { Sweep } from './sweep.ts';

/** Costs in register reads: one megabyte of a file, and one step in the index of names. */
const FILE_STEP_COST = 256;
const NAMES_STEP_COST = 1_024;

interface EraserParts
  extends Pick<StoreParts, 'file' | 'database' | 'scrubber' | 'journal' | 'keydir' | 'indexFile' | 'rules' | 'zones'> {
  readonly writeQueue: WriteQueue;
  readonly commits: Commits;
  readonly ledger: Ledger;
  readonly snapshots: Snapshots;
  readonly names: NameIndex;
  readonly indexer: Indexer;
  readonly scanner: Pick<Scanner, 'note'>;
  readonly streamPosition: StreamPositionFile;
  readonly store: { readonly identity: { readonly incarnation: number } };
}

/**
 * Erases retired registers in the background, one pass at a time. A pass removes them from the journal, then from the
 * indexes, then from the unused parts of the files, and only then reports its rules as erased. After a restart it
 * continues where it was. It ends at a damaged block, which may hold retired values.
 */
export class Eraser implements Job {
  readonly gatherMs = 500;
  readonly percentUnderLoad = 4;
  readonly #parts: EraserParts;
  readonly #sweep: Sweep;
  /** The commits for which the keydir may have entries of erased registers, because it came from older segments. */
  #stale: CommitRange | null;
  /** Whether all files are clean, and recorded as that. */
  #isClean: boolean;
  /** The number of entries of the log of retirement when the last pass began. */
  #entriesAtPass = 0;
  #hasFailed = false;

  constructor(parts: EraserParts) {
    this.#parts = parts;
    this.#sweep = new Sweep(parts);
    this.#stale = spanOf(parts.ledger.progress.stale, parts.ledger.progress.changed);
    this.#isClean = parts.scrubber.isClean;
  }

  /** Whether a pass is due or under way. */
  get hasWork(): boolean {
    const { rules, ledger, writeQueue } = this.#parts;
    const { erasedEntries, erasedEpoch = 0 } = ledger.progress;
    const isDue = rules.entries > erasedEntries || rules.epoch > erasedEpoch || !this.#isClean || this.#stale !== null;
    return isDue && rules.entries > 0 && !this.#hasFailed && writeQueue.failure === undefined;
  }

  /** Whether further rules wait for the next pass. */
  get isBehind(): boolean {
    return this.#parts.rules.entries > this.#entriesAtPass;
  }

  isLoad({ commits }: Writes): boolean {
    return commits > 0;
  }

  onFailure(error: unknown): void {
    const { scanner, writeQueue, file } = this.#parts;
    this.#hasFailed = true;
    if (error instanceof DamagedBlockError) scanner.note(error);
    else writeQueue.fail(eraseFailure(error, file));
  }

  /** Records that the files are still clean. Call it in the transaction that begins an incarnation. */
  async noteIncarnation(incarnation: number): Promise<void> {
    if (this.#isClean) await writeClean(this.#parts.database, incarnation);
  }

  /** Saves work for the next process. Call it when all segments are saved, and nothing else writes any more. */
  async leave(): Promise<void> {
    const { database, scrubber, indexFile, ledger, store } = this.#parts;
    if (!this.#isClean) return;
    await indexFile.sync();
    await ledger.save({ stale: this.#stale }, this.#sweep.takeZones());
    await scrubber.emptyLog();
    await writeClean(database, store.identity.incarnation, true);
    await scrubber.emptyLog();
  }

  async *pass(): Work {
    const { journal, keydir, commits, ledger, snapshots, rules } = this.#parts;
    this.#entriesAtPass = rules.entries;
    const sweep = this.#sweep;
    snapshots.noteUncounted();
    if (this.#stale !== null) yield* dropStaleEntries(journal, keydir, this.#stale);
    this.#stale = null;
    const pass = ledger.progress.pass ?? (yield* this.#beginPass());
    await commits.settled(pass.upTo);
    yield* sweep.run(pass);
    const { changed } = ledger.progress;
    if (changed !== null) await ledger.save({ pass: { ...pass, after: pass.upTo } });
    const stale = yield* this.#purgeIndex(spanOf(ledger.progress.stale, changed));
    if ((changed !== null || !this.#isClean) && !(yield* this.#removeCopies())) return;
    const erased = { erasedEntries: pass.entries, erasedEpoch: pass.epoch ?? 0, pass: null, changed: null, stale };
    await ledger.save(erased, sweep.areZonesDue ? sweep.takeZones() : '');
  }

  async *#beginPass(): Work<Pass> {
    const { database, writeQueue, commits, rules, ledger } = this.#parts;
    if (ledger.progress.erasedEntries === 0) yield* costing(FILE_STEP_COST, overwriteFreePages(database, writeQueue));
    return { entries: rules.entries, epoch: rules.epoch, after: 0, upTo: commits.begun.commit };
  }

  /**
   * Removes retired names from the saved positions, which may also name registers that this store lacks. The segments
   * have no names, so they are only saved if a start would otherwise read many commits to find their stale entries.
   * @returns the commits that it would have to read.
   */
  async *#purgeIndex(stale: CommitRange | null): Work<CommitRange | null> {
    const { indexFile, streamPosition, rules, snapshots } = this.#parts;
    await streamPosition.purge();
    const isNew = await indexFile.purge(rules);
    if (!isNew && (stale === null || stale.upTo - stale.after <= snapshots.replayCommits)) return stale;
    yield* costing(FILE_STEP_COST, snapshots.saveAll());
    return null;
  }

  /** Removes what the other parts of the files have of erased registers. Returns false if it has to be tried again. */
  async *#removeCopies(): Work<boolean> {
    const { file, scrubber, writeQueue, names, indexer, store } = this.#parts;
    if (!(yield* costing(NAMES_STEP_COST, names.purge()))) return false;
    indexer.wake();
    await writeQueue.run(() => shrink(this.#parts, SHRINK_WHILE_OPEN_BYTES));
    const scrubbing = scrubber.run((work) => writeQueue.run(work));
    yield* costing(FILE_STEP_COST, scrubbing);
    // A power failure must not bring back a file that was deleted.
    await syncToDisk(dirname(file), 'directory');
    if (this.#isClean) return true;
    await writeQueue.run(() => {
      this.#isClean = true;
      return this.noteIncarnation(store.identity.incarnation);
    });
    return true;
  }
}
