import { type BigIntStats, constants, lstatSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type SteleError, StoreCorruptError, StoreFailedError } from '../../common/contract/errors.ts';
import { isSameFile, lossOfFile } from '../deletion.ts';
import { causeOf, damaged } from '../failures.ts';
import { logOf, PRIVATE_FILE, syncToDisk } from '../files.ts';
import { isErrno } from '../sqlite/codes.ts';
import type { Database } from '../sqlite/database.ts';
import type { Scrubber } from '../sqlite/scrubber.ts';
import { FastFileCheck } from './fast-file-check.ts';
import { beginFreshLog, copyLog, verifyLog } from './verify-log.ts';

/*
 * SQLite writes through its descriptors, so it goes on committing to a log that was deleted, moved or replaced. The next
 * start would not find those commits. So a commit counts only if the names of the file and of the log still lead to the
 * open files after it. SQLite keeps the same log until it closes the file, also when it empties the log.
 */

/** Takes the place of the header of a log that has lost commits, so that `verifyLog` refuses every start. */
const LOST_COMMITS = 'stele: this log has lost commits. Do not delete it.\n';

/** Its message has the remedy. The runbook's entry for its code is about a full disk. */
class LogRemovedError extends StoreFailedError {
  override readonly name = StoreFailedError.name;

  override get runbook(): undefined {
    return undefined;
  }
}

/** Notices when the journal's file or log is taken away from an open store, and saves the commits of the log. */
export class FileGuard {
  readonly #database: Database;
  readonly #scrubber: Scrubber;
  readonly #file: string;
  readonly #log: string;
  readonly #quick: FastFileCheck;
  readonly #openFile: BigIntStats | undefined;
  /** The open log, with the size that it was last seen to have. */
  #openLog: BigIntStats | undefined;
  #loss: SteleError | undefined;

  /** SQLite must have opened the log. */
  constructor(database: Database, scrubber: Scrubber, file: string) {
    this.#database = database;
    this.#scrubber = scrubber;
    this.#file = file;
    this.#log = logOf(file);
    this.#quick = new FastFileCheck(this.#log);
    this.#openFile = lstatSync(file, { bigint: true, throwIfNoEntry: false });
    this.#openLog = lstatSync(this.#log, { bigint: true, throwIfNoEntry: false });
  }

  /** The reason why the store has to end, once `inspect` has found one. */
  get loss(): SteleError | undefined {
    return this.#loss;
  }

  /** Returns whether the log has become shorter. Ask before a write, which would hide that behind a gap. */
  isLogCut(): boolean {
    if (this.#hasSameSize()) return false;
    const [log, open] = [lookAt(this.#log, this.#openLog), this.#openLog];
    return isSameFile(log, open) && (log?.size ?? 0) < (open?.size ?? 0);
  }

  /** Like `hasChanged`, and cheaper while the store is busy. */
  hasChangedInWrite(): boolean {
    return !(this.#quick.hasSameNames() && this.#hasSameSize()) && this.hasChanged();
  }

  /** Returns whether `inspect` is due. */
  hasChanged(): boolean {
    const [log, open] = [lookAt(this.#log, this.#openLog), this.#openLog];
    if (!isSameFile(log, open) || (log?.size ?? 0) < (open?.size ?? 0)) return true;
    this.#openLog = log;
    return !isSameFile(lookAt(this.#file, this.#openFile), this.#openFile);
  }

  /**
   * Examines a change, and saves what it can. Nothing may write to the database meanwhile.
   * @returns whether the next start finds all commits. The store may have to end even so: see `loss`.
   */
  async inspect(): Promise<boolean> {
    const log = lookAt(this.#log, this.#openLog);
    if (!isSameFile(lookAt(this.#file, this.#openFile), this.#openFile)) {
      // A file that was moved may come back without its log. Whatever has the name of the log is not ours to touch.
      if (!isSameFile(log, this.#openLog)) await copyLog(this.#database, this.#file).catch(() => undefined);
      this.#loss ??= await lossOfFile(this.#file, this.#openFile);
      return false;
    }
    const isOpenLog = isSameFile(log, this.#openLog);
    const what = isOpenLog ? 'cut short' : log === undefined ? 'deleted or moved' : 'replaced';
    const event = `${this.#log} was ${what} while its member ran`;
    try {
      await (isOpenLog ? this.#checkCutLog() : this.#rescueLog());
    } catch (error) {
      await this.#markLog().catch(() => undefined);
      const cause = error instanceof StoreCorruptError ? 'it has a gap' : causeOf(error).cause;
      this.#loss ??= damaged(`${event}, and its commits could not be copied into ${this.#file}: ${cause}.`, error);
      return false;
    }
    if (!isOpenLog) {
      this.#loss ??= new LogRemovedError(
        `${event}. It held votes, which the member has now copied into ${this.#file}. Nothing is lost, and the member stops. Do not put the log back. Find what removed it: the -wal files are part of the store. Then start the member again.`,
      );
    }
    return true;
  }

  close(): void {
    this.#quick.close();
  }

  #hasSameSize(): boolean {
    return this.#quick.hasSize(Number(this.#openLog?.size ?? 0));
  }

  /** Copies the open log, which has lost its name, into the file. */
  async #rescueLog(): Promise<void> {
    await copyLog(this.#database, this.#file);
    // The next start would lay the older pages of another log over the file.
    await rm(this.#log, { force: true });
    await syncToDisk(dirname(this.#file), 'directory');
    // A log that was moved does no harm if it comes back empty.
    await beginFreshLog(this.#database, this.#file);
  }

  /** Throws if a shorter log lacks frames that the file lacks too. The store's own emptying leaves none to copy. */
  async #checkCutLog(): Promise<void> {
    // SQLite would copy the zeros of a gap.
    await verifyLog(this.#log, this.#file);
    // A log that is copied whole gets reused, so its pages have to be scrubbed first.
    if ((await copyLog(this.#database, this.#file)) > 0) await this.#scrubber.emptyLog();
    const log = lookAt(this.#log, this.#openLog);
    if (isSameFile(log, this.#openLog)) this.#openLog = log;
  }

  /** Keeps the store from starting without its last commits. SQLite deletes the mark if it can copy them as it closes. */
  async #markLog(): Promise<void> {
    const flag = constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW;
    await writeFile(this.#log, LOST_COMMITS, { flag, mode: PRIVATE_FILE, flush: true });
    await syncToDisk(dirname(this.#file), 'directory');
  }
}

/**
 * Returns the file that has a name now. The call blocks, because the system has the name of an open file in memory, and
 * a trip to the thread pool would cost a commit many times as much. It opens nothing, which would drop SQLite's locks.
 * @param known is returned if the system cannot tell. A failing disk is noticed by its next user.
 */
function lookAt(path: string, known: BigIntStats | undefined): BigIntStats | undefined {
  try {
    return lstatSync(path, { bigint: true });
  } catch (error) {
    return isErrno(error) && ['ENOENT', 'ENOTDIR'].includes(error.code) ? undefined : known;
  }
}
