import { link, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { StoreExistsError } from '../common/contract/errors.ts';
import { exists, syncToDisk } from './files.ts';
import { lockForJob } from './lock/job-lock.ts';
import { isErrno } from './sqlite/codes.ts';

/** The errors of a file system without hard links, or at their limit. */
const NO_LINKS = ['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EMLINK', 'EINVAL', 'EXDEV'];

function hasNoLinks(error: unknown): boolean {
  return isErrno(error) && NO_LINKS.includes(error.code);
}

/**
 * Renames a finished draft to its final name, and syncs the name to the disk.
 * @param sync syncs the name. If it throws, the file is removed.
 * @throws the system's `EEXIST`, or StoreExistsError, if another process was faster.
 */
export async function publish(draft: string, file: string, sync = syncName): Promise<void> {
  try {
    // Unlike `rename`, this fails if the name is taken.
    await link(draft, file);
  } catch (error) {
    if (!hasNoLinks(error)) throw error;
    await renameAlone(draft, file);
  }
  try {
    await sync(file);
  } catch (error) {
    await rm(file, { force: true });
    throw error;
  }
}

export async function syncName(file: string): Promise<void> {
  await syncToDisk(dirname(file), 'directory');
}

/** Renames a draft under a lock, because a rename would replace an existing file. A crash releases the lock. */
async function renameAlone(draft: string, file: string): Promise<void> {
  const path = `${file}.draft-lock`;
  const lock = await lockForJob(path, 'w');
  if (lock === undefined) throw tooLate(file);
  try {
    if (await exists(file)) throw tooLate(file);
    await rename(draft, file);
  } finally {
    await rm(path, { force: true }).finally(() => lock.release());
  }
}

function tooLate(file: string): StoreExistsError {
  return new StoreExistsError(
    `Another process has just created the store ${file}, or is creating it. It was left unchanged. Start the member on it, or choose another directory.`,
  );
}
