import { close, fchmod, fstat, fsync, ftruncate, open, write } from 'node:fs';
import { stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { StoreFailedError, StoreLockedError } from '../../common/contract/errors.ts';
import { PRIVATE_FILE } from '../files.ts';
import { systemCode } from '../sqlite/codes.ts';
import { fileLocks } from '../sqlite/driver.ts';
import { holderOf } from './lock-holder.ts';

/** The locked byte. It is far behind the end of any file, because Windows keeps others from reading locked bytes. */
const OWN_BYTE = { offset: 2 ** 52, length: 1 };

/** A file that is open for its locks. It has a plain descriptor, which no garbage collection closes. */
export class LockedFile {
  readonly #path: string;
  readonly #descriptor: number;
  #isLockedAsWhole = false;

  private constructor(path: string, descriptor: number) {
    this.#path = path;
    this.#descriptor = descriptor;
  }

  static async open(path: string, flags: 'r+' | 'w'): Promise<LockedFile> {
    const descriptor = await promisify(open)(path, flags, PRIVATE_FILE);
    // The umask may have removed permissions.
    if (flags === 'w') await promisify(fchmod)(descriptor, PRIVATE_FILE);
    return new LockedFile(path, descriptor);
  }

  /**
   * Takes a lock without waiting.
   * @param file the store that it protects.
   * @throws StoreLockedError if another process has it.
   * @throws StoreFailedError if the file system does not support locks.
   */
  async lock(file: string, bytes = OWN_BYTE): Promise<void> {
    if (!this.#tryLock(bytes)) throw locked(file, await holderOf(file));
  }

  /** Whether this system can only lock whole files. */
  get isLockedAsWhole(): boolean {
    return this.#isLockedAsWhole;
  }

  /** Returns whether its path still leads to it. */
  async isStillThere(): Promise<boolean> {
    const found = await stat(this.#path, { bigint: true }).catch(() => undefined);
    const own = await promisify(fstat)(this.#descriptor, { bigint: true });
    return found?.ino === own.ino && found.dev === own.dev;
  }

  /** Unlocks some bytes, or the whole file if it is locked as a whole. */
  unlock({ offset, length }: typeof OWN_BYTE): void {
    if (this.#isLockedAsWhole) fileLocks().unlock(this.#descriptor, 0, 0);
    else fileLocks().unlock(this.#descriptor, offset, length);
  }

  /** Overwrites the start of the file. */
  async write(text: string): Promise<void> {
    await promisify(write)(this.#descriptor, text, 0);
  }

  async empty(): Promise<void> {
    await promisify(ftruncate)(this.#descriptor, 0);
  }

  async sync(): Promise<void> {
    await promisify(fsync)(this.#descriptor);
  }

  async close(): Promise<void> {
    await promisify(close)(this.#descriptor);
  }

  #tryLock(bytes: typeof OWN_BYTE): boolean {
    try {
      return this.#tryPart(bytes);
    } catch (error) {
      const code = systemCode(error);
      if (code === undefined) throw error;
      if (code === 'EACCES' || code === 'EBUSY') return false;
      throw new StoreFailedError(
        `The file system of ${this.#path} does not support locks (${code}), like some network file systems. Without a lock, a second process could open the store and corrupt it, so the member does not start. Nothing was changed. Put the directory on a local file system (ext4, xfs, APFS, NTFS), or mount this one with locks.`,
        error,
      );
    }
  }

  #tryPart({ offset, length }: typeof OWN_BYTE): boolean {
    try {
      return fileLocks().tryLock(this.#descriptor, offset, length);
    } catch (error) {
      // macOS locks whole files only: fs-native-extensions refuses any other offset and length there.
      if (systemCode(error) !== 'EINVAL') throw error;
      this.#isLockedAsWhole = fileLocks().tryLock(this.#descriptor, 0, 0);
      return this.#isLockedAsWhole;
    }
  }
}

/**
 * Returns the error for a locked store.
 * @param holder describes the process that has the lock, if known.
 */
export function locked(file: string, holder: string | undefined, cause?: unknown): StoreLockedError {
  return new StoreLockedError(
    holder === undefined
      ? `The store ${file} is locked, and this machine does not show by what. It may be this member in another container or on another machine that shares the directory, another program that reads the file, or a network file system that keeps the lock of a machine that is gone. Nothing was changed. Find it ("fuser ${file}" on each machine, or the file server's list of locks) and stop it, or leave it running; then start again.`
      : `${holder} has the store ${file} open: either this member, or a command such as \`stele compact\`. Only one process can have a store open. Nothing was changed. Wait for a command to finish. Leave a running member as it is, or stop it first.`,
    cause,
  );
}
