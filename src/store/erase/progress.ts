import type { Erasure } from '../../common/contract/status.ts';
import { damaged } from '../failures.ts';
import { type Database, ERASING_PRAGMAS, prepare } from '../sqlite/database.ts';
import { isRetiring, SET_RETIRING_VERSION } from '../sqlite/schema.ts';
import type { WriteQueue } from '../write-queue.ts';
import { RECORD, readRecord, sqlToWrite } from './records.ts';

/** The commits after one, up to and including another. */
export interface CommitRange {
  readonly after: number;
  readonly upTo: number;
}

/** Returns the shortest range that includes two others. */
export function spanOf(one: CommitRange | null | undefined, other: CommitRange | null): CommitRange | null {
  if (!one || !other) return one ?? other;
  return { after: Math.min(one.after, other.after), upTo: Math.max(one.upTo, other.upTo) };
}

/** A pass through the journal, with the commits that it has still to read. */
export interface Pass extends CommitRange {
  /** The number of entries that were applied when it began. No later commit has a name that they cover. */
  readonly entries: number;
  /** The epoch of the store when it began; 0 if absent. */
  readonly epoch?: number;
}

/** How far a store has erased. It is saved in one transaction with each change of the journal. */
export interface Progress extends Erasure {
  /** The number of entries whose rules may have erased something. */
  readonly usedEntries: number;
  /** The last epoch whose transferred state is erased; none if absent. */
  readonly erasedEpoch?: number;
  readonly pass: Pass | null;
  /** The commits that the pass has changed. Other parts of the files may still have their registers. */
  readonly changed: CommitRange | null;
  /** The commits that earlier passes have changed, if the saved segments may still have their entries. */
  readonly stale?: CommitRange | null;
}

const NOTHING_ERASED: Progress = {
  erasedEntries: 0,
  erasedRegisters: 0,
  freedBytes: 0,
  usedEntries: 0,
  pass: null,
  changed: null,
};

/**
 * Reads the progress. Undefined for a store that has never saved anything about retirement.
 * @throws StoreCorruptError if it is missing or damaged.
 */
export async function readProgress(database: Database, file: string): Promise<Progress | undefined> {
  if (!(await isRetiring(database))) return undefined;
  const progress = await readRecord<Progress>(database, RECORD.progress);
  if (progress !== undefined) return progress;
  throw damaged(`The record of erased registers in ${file} is damaged, so the rules that it needs are not certain.`);
}

/**
 * Checks that a store has every rule by which it has erased.
 * @throws StoreCorruptError if it has fewer entries.
 */
export function requireRules({ usedEntries }: Progress, entries: number, file: string): void {
  if (entries >= usedEntries) return;
  throw damaged(
    `${file} has erased registers by ${usedEntries} entries of the log of retirement, but lacks entry ${entries + 1}. Retired names would read as empty.`,
  );
}

/** Keeps the progress of an open store, as it is on disk. */
export class Ledger {
  readonly #database: Database;
  readonly #writeQueue: WriteQueue;
  #progress: Progress | undefined;

  constructor(parts: { readonly database: Database; readonly progress: Progress | undefined }, writeQueue: WriteQueue) {
    this.#database = parts.database;
    this.#progress = parts.progress;
    this.#writeQueue = writeQueue;
  }

  get progress(): Progress {
    return this.#progress ?? NOTHING_ERASED;
  }

  get erasedRegisters(): number {
    return this.progress.erasedRegisters;
  }

  /** Whether the store is marked as one that retires, or will be before its next commit. */
  get isBegun(): boolean {
    return this.#progress !== undefined;
  }

  /** Gives the store the schema for retiring. If that fails, so does every later write. */
  begin(): void {
    this.#progress = NOTHING_ERASED;
    const raiseSchema = async () => {
      await prepare(this.#database, ERASING_PRAGMAS);
      await this.#database.exec(
        `BEGIN; ${SET_RETIRING_VERSION}; ${sqlToWrite(RECORD.progress, NOTHING_ERASED)}; COMMIT`,
      );
    };
    this.#writeQueue.run(raiseSchema).catch(() => undefined);
  }

  /**
   * Saves a change of the progress. The caller waits for one before it makes the next.
   * @param sql statements for the same transaction. It is one call of the driver, so no read sees a part of it.
   * @param bytes about how much they change.
   */
  async save(change: Partial<Progress>, sql = '', bytes = sql.length): Promise<void> {
    const progress = { ...this.progress, ...change };
    const all = `BEGIN; ${sql}; ${sqlToWrite(RECORD.progress, progress)}; COMMIT`;
    await this.#writeQueue.run(() => this.#database.exec(all), bytes);
    this.#progress = progress;
  }
}
