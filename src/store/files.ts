import { constants, fsync } from 'node:fs';
import { access, chmod, type FileHandle, mkdir, open, rename, rm, stat, statfs, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { StoreFailedError } from '../common/contract/errors.ts';
import { isErrno } from './sqlite/codes.ts';

/** The mode of all files of a store, whatever the umask: only its user may access them. */
export const PRIVATE_FILE = 0o600;
const PRIVATE_DIRECTORY = 0o700;

export function storeFileOf(dataDir: string): string {
  return join(dataDir, 'stele.sqlite');
}

export function indexFileOf(file: string): string {
  return join(dirname(file), 'stele-index.sqlite');
}

export function namesFileOf(file: string): string {
  return join(dirname(file), 'stele-names.sqlite');
}

export function lockFileOf(file: string): string {
  return join(dirname(file), 'stele.lock');
}

/**
 * Returns the path of SQLite's write-ahead log. It has commits that are not in the file yet, so it is part of the
 * store.
 */
export function logOf(file: string): string {
  return `${file}-wal`;
}

/** Returns the path of SQLite's rollback journal, which exists before there is a write-ahead log. */
export function rollbackOf(file: string): string {
  return `${file}-journal`;
}

export function sideFilesOf(file: string): string[] {
  return [logOf(file), rollbackOf(file)];
}

/** Returns the paths of the journal and of both indexes. */
export function databasesOf(file: string): string[] {
  return [file, indexFileOf(file), namesFileOf(file)];
}

/** Returns the paths of all files that a store may have. */
export function filesOf(file: string): string[] {
  return [...databasesOf(file).flatMap((one) => [one, ...sideFilesOf(one)]), lockFileOf(file)];
}

/** Returns the path under which `stele compact` writes the copy of a database. */
export function copyOf(database: string): string {
  return `${database}.compacting`;
}

/** Deletes the copies that an interrupted `stele compact` has left, because erasing would not reach them. */
export async function removeCopies(file: string): Promise<void> {
  for (const copy of databasesOf(file).map(copyOf)) {
    for (const path of [copy, ...sideFilesOf(copy)]) await rm(path, { force: true });
  }
}

/** Awaits a system call. Returns undefined if the file is missing. */
export async function ifThere<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (isErrno(error) && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Uses a resource that was just opened, and closes it if that fails. */
export async function closingOnFailure<T>(opened: { close(): Promise<void> }, use: () => Promise<T>): Promise<T> {
  try {
    return await use();
  } catch (error) {
    // The first error is the one to report.
    await opened.close().catch(() => undefined);
    throw error;
  }
}

/**
 * Returns whether a file exists, without opening it: closing any descriptor of a file drops all POSIX locks of the
 * process on it, including those of SQLite (https://sqlite.org/howtocorrupt.html §2.2).
 */
export async function exists(path: string): Promise<boolean> {
  return (await ifThere(stat(path))) !== undefined;
}

/**
 * Checks that this process may write to the directory and files of a store.
 * @throws the system's error, with the path.
 */
export async function requireWritable(file: string): Promise<void> {
  await access(dirname(file), constants.R_OK | constants.W_OK | constants.X_OK);
  for (const path of filesOf(file)) await ifThere(access(path, constants.R_OK | constants.W_OK));
}

/** Its message has the remedy. The runbook's entry for its code is about a full disk. */
class OtherOwnerError extends StoreFailedError {
  override readonly name = StoreFailedError.name;

  override get runbook(): undefined {
    return undefined;
  }
}

/** Checks that a command runs as the owner of a store, whose member could not use the new files of another user. */
export async function requireOwner(file: string, command: string): Promise<void> {
  const [{ uid }, user] = [await stat(file), process.geteuid?.()];
  if (user === undefined || user === uid) return;
  throw new OtherOwnerError(
    `${file} belongs to user ${uid}, and this process runs as user ${user}. The member could not open the files that it would write. Nothing was changed. Run it as the owner: sudo -u '#${uid}' ${command}`,
  );
}

/** Creates an empty private file. SQLite gives the same mode to the files beside it. */
export async function createPrivate(path: string): Promise<void> {
  const handle = await open(path, 'wx', PRIVATE_FILE);
  try {
    await handle.chmod(PRIVATE_FILE);
  } finally {
    await handle.close();
  }
}

/** Removes the access that others have to the files, as after a copy. */
export async function makePrivate(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const found = await stat(path).catch(() => undefined);
    if (found === undefined || (found.mode & 0o077) === 0) continue;
    // This fails for a file of another user, who decides about it, and on a file system without modes.
    await chmod(path, PRIVATE_FILE).catch(() => undefined);
  }
}

/**
 * Creates a directory and all missing ones above it, each private, and syncs their names.
 * @param made receives the created directories, the innermost first, also if a later one fails.
 */
export async function makeDirectory(directory: string, made: string[]): Promise<void> {
  try {
    await makeOne(directory, made);
  } catch (error) {
    if (!isErrno(error) || error.code !== 'ENOENT' || dirname(directory) === directory) throw error;
    await makeDirectory(dirname(directory), made);
    // Only one retry: below a dangling link the directory stays missing.
    await makeOne(directory, made);
  }
}

async function makeOne(directory: string, made: string[]): Promise<void> {
  try {
    await mkdir(directory, PRIVATE_DIRECTORY);
  } catch (error) {
    if (!isErrno(error) || error.code !== 'EEXIST') throw error;
    return await syncNames(directory);
  }
  made.unshift(directory);
  await chmod(directory, PRIVATE_DIRECTORY);
  await syncToDisk(dirname(directory), 'directory');
  await syncNames(dirname(directory));
}

/**
 * Syncs the names of existing directories as far up as possible, because whoever created them may not have done so:
 * an interrupted `init`, or `mkdir`.
 */
async function syncNames(directory: string): Promise<void> {
  for (let at = directory; at !== dirname(at); at = dirname(at)) {
    try {
      await syncToDisk(dirname(at), 'directory');
    } catch {
      return;
    }
  }
}

/** Syncs an open file. `FileHandle.sync` does not exist with Yarn's Plug'n'Play, which wraps Node's file system. */
export function sync({ fd }: FileHandle): Promise<void> {
  return promisify(fsync)(fd);
}

/** The errors of a file system that cannot sync directories at all. */
const NO_SYNC = ['EINVAL', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EBADF', 'EISDIR'];

/** Syncs the bytes of a file, or the names in a directory, to the disk. */
export async function syncToDisk(path: string, kind: 'file' | 'directory'): Promise<void> {
  // Windows cannot flush a directory. Its file systems keep the order of changes to names.
  if (kind === 'directory' && process.platform === 'win32') return;
  const handle = await open(path, kind === 'file' ? 'r+' : 'r');
  try {
    await sync(handle);
  } catch (error) {
    if (kind === 'file' || !isErrno(error) || !NO_SYNC.includes(error.code)) throw error;
    throw new StoreFailedError(
      `The file system of ${path} cannot sync a directory (fsync: ${error.code}). A power failure could delete whole files of a store, with acknowledged writes, so a store cannot be kept there. Use a file system that can (ext4, xfs, btrfs, zfs, APFS).`,
      error,
    );
  } finally {
    await handle.close();
  }
}

/** The size of a store, and that of its disk. */
export interface DiskUsage {
  readonly journalBytes: number;
  readonly indexBytes: number;
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** Measures the files of a store and the disk that has them. */
export async function diskUsageOf(dataDir: string): Promise<DiskUsage> {
  const file = storeFileOf(dataDir);
  const index = indexFileOf(file);
  const sizes = new Map<string, number>();
  for (const path of filesOf(file)) sizes.set(path, (await ifThere(stat(path)))?.size ?? 0);
  const bytesOf = (start: string) =>
    [...sizes].reduce((sum, [path, size]) => sum + (path.startsWith(start) ? size : 0), 0);
  const { bavail, blocks, bsize } = await statfs(dataDir);
  return {
    journalBytes: bytesOf(file),
    indexBytes: bytesOf(index) + bytesOf(namesFileOf(file)),
    freeBytes: bavail * bsize,
    totalBytes: blocks * bsize,
  };
}

/** Replaces a file with JSON by renaming `<file>.draft`, which `flush` syncs first. The directory is not synced. */
export async function replaceJson(file: string, content: object, { flush }: { flush: boolean }): Promise<void> {
  await writeFile(`${file}.draft`, JSON.stringify(content), { mode: PRIVATE_FILE, flush });
  await rename(`${file}.draft`, file);
}
