import { readFile, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { closingOnFailure, exists, ifThere, lockFileOf, logOf, syncToDisk } from '../files.ts';
import { ownName } from './lock-holder.ts';
import { LockedFile } from './locked-file.ts';

/** The bytes of a database that SQLite locks (https://sqlite.org/src/file?name=src/os.h, `PENDING_BYTE`). */
const SQLITE_BYTES = { offset: 2 ** 30, length: 512 };
/** The lock file of an open store has two lines: its holder and a note. They fill one sector, and are overwritten in place. */
const SECTOR_BYTES = 512;

/**
 * The lock of a store, held until it is released or the process ends. It covers a separate file and a byte of the
 * store, so it holds if one of the two is deleted or replaced. On macOS, which locks whole files only, it covers only
 * the first.
 *
 * SQLite's own locks are not enough: they are lost when anything in the process closes a descriptor of the file, such
 * as a copy for a backup (https://sqlite.org/howtocorrupt.html §2.2).
 */
export class StoreLock {
  readonly #file: string;
  readonly #store: LockedFile;
  #own: LockedFile | undefined;
  #isClaimed = false;
  #note = '';

  private constructor(file: string, store: LockedFile, own: LockedFile | undefined) {
    this.#file = file;
    this.#store = store;
    this.#own = own;
  }

  /**
   * Takes the lock of a store, and changes nothing.
   * @throws StoreLockedError if another process has it.
   * @throws StoreFailedError if the file system does not support locks.
   */
  static async take(file: string): Promise<StoreLock> {
    // The lock file comes first. If this process has the store open, closing a descriptor of the store would drop the
    // locks of SQLite.
    let own = await StoreLock.#lockFile(file);
    let store: LockedFile | undefined;
    try {
      store = await LockedFile.open(file, 'r+');
      await store.lock(file);
      // This keeps out programs that open the store with SQLite alone, such as a shell.
      await store.lock(file, SQLITE_BYTES);
      // Another process may have created it meanwhile, and left the store to SQLite.
      own ??= await StoreLock.#lockFile(file);
      return new StoreLock(file, store, own);
    } catch (error) {
      await store?.close();
      await own?.close();
      throw error;
    }
  }

  /**
   * Unlocks the bytes that SQLite locks itself. If that unlocks the whole store, the lock file has to keep others
   * out, so it is created first.
   */
  async handOverToSqlite(): Promise<void> {
    if (this.#store.isLockedAsWhole) this.#own ??= await this.#make();
    this.#store.unlock(SQLITE_BYTES);
  }

  /**
   * Writes a description of this process into the lock file, and keeps its note. It creates the file if needed, so it
   * runs when nothing can refuse the start any more.
   */
  async claim(): Promise<void> {
    this.#own ??= await this.#make();
    this.#note = await readNote(this.#file);
    this.#isClaimed = true;
    await this.#write(ownName());
  }

  /** Replaces the note in a claimed lock file, and resolves once it is on disk. */
  async writeNote(line: string): Promise<void> {
    this.#note = line;
    await this.#write(ownName());
    await this.#own?.sync();
  }

  /**
   * Releases the lock, once SQLite has closed the store. The note stays while the file may lack commits of the log.
   * @param isLogLost whether the log is gone although the file lacks its commits.
   */
  async release(isLogLost = false): Promise<void> {
    if (this.#isClaimed) await this.#disclaim(isLogLost).catch(() => undefined);
    await this.#store.close();
    await this.#own?.close();
  }

  async #disclaim(isLogLost: boolean): Promise<void> {
    // SQLite leaves a log that it could not copy into the file, as on a full disk.
    await (isLogLost || (await exists(logOf(this.#file))) ? this.#write('\n') : this.#own?.empty());
  }

  async #write(holder: string): Promise<void> {
    await this.#own?.write(`${holder}${this.#note}\n`.padEnd(SECTOR_BYTES));
  }

  /** Locks the lock file, if there is one. */
  static async #lockFile(file: string): Promise<LockedFile | undefined> {
    const own = await ifThere(LockedFile.open(lockFileOf(file), 'r+'));
    if (own !== undefined) await closingOnFailure(own, () => own.lock(file));
    return own;
  }

  /** Creates the lock file. It gets its name after its lock, so that nobody else can lock it first. */
  async #make(): Promise<LockedFile> {
    const path = lockFileOf(this.#file);
    const own = await LockedFile.open(`${path}.new`, 'w');
    return await closingOnFailure(own, async () => {
      await own.lock(this.#file);
      await rename(`${path}.new`, path);
      await syncToDisk(dirname(path), 'directory');
      return own;
    });
  }
}

/** Reads the note in the lock file of a store. It is empty if there is none. */
export async function readNote(file: string): Promise<string> {
  return (await ifThere(readFile(lockFileOf(file), 'utf8')))?.split('\n')[1] ?? '';
}
