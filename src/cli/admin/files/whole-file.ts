import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { type FileHandle, open, readdir, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { BadInputError, StoreExistsError, StoreFailedError } from '../../../common/contract/errors.ts';
import { exists, sync } from '../../../store/files.ts';
import { type JobLock, lockForJob } from '../../../store/lock/job-lock.ts';
import { publish, syncName } from '../../../store/publish.ts';
import type { Guard } from '../../../store/restore.ts';
import { isErrno } from '../../../store/sqlite/codes.ts';
import { diskFailure } from './disk-failure.ts';
import { systemReason } from './system-reason.ts';

/** The end of the name of an unfinished file, with the id of its process. */
const DRAFT = /^\.(\d+)_[0-9a-f]{8}\.part$/;

/** Shows a sentence to the operator. */
export type Tell = (sentence: string) => void;

/**
 * Writes a new file, readable by its owner only. It has another name until it is complete and on disk, and is deleted
 * after a failure.
 * @param guard deletes it after a signal too.
 * @param tell see `syncNameIfPossible`.
 * @throws BadInputError if the file already exists, another command is writing it, or it cannot be created.
 * @throws StoreFailedError if the disk is full, or fails.
 */
export async function writeWhole<Result>(
  path: string,
  write: (file: FileHandle) => Promise<Result>,
  guard: Guard = (_, work) => work(),
  tell?: Tell,
): Promise<Result> {
  if (await exists(path)) throw taken(path);
  await removeDrafts(path);
  const draft = `${path}.${process.pid}_${randomBytes(4).toString('hex')}.part`;
  const discard = () => rmSync(draft, { force: true });
  return await guard(discard, async () => {
    let lock: JobLock | undefined;
    try {
      const file = await open(draft, 'wx', 0o600).catch((error: unknown) => {
        throw new BadInputError(`${path} cannot be created: ${systemReason(error)}. Choose another path.`, error);
      });
      // If a command that starts at the same moment takes the draft for an abandoned one, `giveName` says so.
      lock = await lockForJob(draft).catch(() => undefined);
      const result = await written(file, write).finally(() => file.close());
      await giveName(draft, path, tell);
      return result;
    } catch (error) {
      throw diskFailure(path, error, 'The incomplete file was deleted.');
    } finally {
      discard();
      await lock?.release();
    }
  });
}

async function written<Result>(file: FileHandle, write: (file: FileHandle) => Promise<Result>): Promise<Result> {
  const result = await write(file);
  await sync(file);
  return result;
}

/**
 * Deletes the files of killed commands.
 * @throws BadInputError if the command of one is still running.
 */
async function removeDrafts(path: string): Promise<void> {
  const [directory, name] = [dirname(path), basename(path)];
  for (const one of await readdir(directory).catch(() => [])) {
    const found = one.startsWith(name) ? DRAFT.exec(one.slice(name.length)) : null;
    if (found === null) continue;
    const draft = join(directory, one);
    // A draft that cannot be opened is gone, or belongs to another user.
    const lock = await lockForJob(draft).catch(() => null);
    if (lock === null) continue;
    if (lock === undefined) {
      throw new BadInputError(
        `Another stele command (process ${found[1]}) is writing ${path}, as ${draft} until it is complete. Nothing was changed. Wait for it, or choose another name.`,
      );
    }
    await rm(draft, { force: true }).finally(() => lock.release());
  }
}

/**
 * Renames a finished file to its final name. It replaces no file. The draft may keep its name too.
 * @throws BadInputError if such a file exists by now, or the draft does not.
 */
export async function giveName(draft: string, path: string, tell?: Tell): Promise<void> {
  try {
    await publish(draft, path, (file) => syncNameIfPossible(file, tell));
  } catch (error) {
    if (error instanceof StoreExistsError || (isErrno(error) && error.code === 'EEXIST')) throw taken(path);
    if (isErrno(error) && error.code === 'ENOENT') {
      throw new BadInputError(
        `The unfinished file ${draft} was deleted, probably by another stele command that is writing ${path}. This one created nothing. Wait for the other, or choose another name.`,
        error,
      );
    }
    throw error;
  }
}

/**
 * Syncs the name of a file. Unlike a store, a copy is worth keeping where that is impossible: on some network file
 * systems, and in a directory that this user may write to but not read.
 * @param tell gets a warning in that case.
 */
export async function syncNameIfPossible(path: string, tell?: Tell): Promise<void> {
  try {
    await syncName(path);
  } catch (error) {
    const isDenied = isErrno(error) && ['EACCES', 'EPERM'].includes(error.code);
    if (!isDenied && !(error instanceof StoreFailedError)) throw error;
    tell?.(
      `stele: warning: ${path} is complete, but its directory cannot be synced, so a power cut soon after this could lose it.`,
    );
  }
}

function taken(path: string): BadInputError {
  return new BadInputError(`The file ${path} already exists and was left unchanged. Choose another name.`);
}
