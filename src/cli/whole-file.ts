import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { type FileHandle, link, open, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { BadInputError } from '../contract/errors.ts';
import { exists, sync } from '../store/files.ts';
import { hasNoLinks } from '../store/publish.ts';
import { isErrno } from '../store/sqlite/codes.ts';
import { diskFailure } from './disk-failure.ts';
import { systemReason } from './failure.ts';
import { orNothing } from './interruption.ts';

const DRAFT = /^\.[0-9a-f]{8}\.part$/;

/**
 * Writes a new file, readable by its owner only. It has another name until it is complete and on disk, and is deleted
 * after a failure or a signal.
 * @throws BadInputError if the file already exists, or cannot be created.
 * @throws StoreFailedError if the disk is full, or fails.
 */
export async function writeWhole<Result>(path: string, write: (file: FileHandle) => Promise<Result>): Promise<Result> {
  if (await exists(path)) throw taken(path);
  await removeDrafts(path);
  const draft = `${path}.${randomBytes(4).toString('hex')}.part`;
  const discard = () => rmSync(draft, { force: true });
  return await orNothing(discard, async () => {
    try {
      const file = await open(draft, 'wx', 0o600).catch((error: unknown) => {
        throw new BadInputError(`${path} cannot be created: ${systemReason(error)}. Choose another path.`, error);
      });
      const result = await written(file, write).finally(() => file.close());
      await giveName(draft, path);
      return result;
    } catch (error) {
      throw diskFailure(path, error, 'The incomplete file was deleted.');
    } finally {
      discard();
    }
  });
}

async function written<Result>(file: FileHandle, write: (file: FileHandle) => Promise<Result>): Promise<Result> {
  const result = await write(file);
  await sync(file);
  return result;
}

/** Deletes the files of killed commands. */
async function removeDrafts(path: string): Promise<void> {
  const [directory, name] = [dirname(path), basename(path)];
  const names = await readdir(directory).catch(() => []);
  const drafts = names.filter((one) => one.startsWith(name) && DRAFT.test(one.slice(name.length)));
  await Promise.all(drafts.map((one) => rm(join(directory, one), { force: true })));
}

/**
 * Renames a finished file to its final name. Unlike a rename, a link replaces no file, but some file systems have
 * none.
 * @throws BadInputError if such a file exists by now.
 */
export async function giveName(draft: string, path: string): Promise<void> {
  try {
    await link(draft, path);
  } catch (error) {
    if (isErrno(error) && error.code === 'EEXIST') throw taken(path);
    if (!hasNoLinks(error)) throw error;
    if (await exists(path)) throw taken(path);
    await rename(draft, path);
  }
}

function taken(path: string): BadInputError {
  return new BadInputError(`The file ${path} already exists and was left unchanged. Choose another name.`);
}
