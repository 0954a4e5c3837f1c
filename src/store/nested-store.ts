import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { NoStoreError } from '../common/contract/errors.ts';
import { exists, storeFileOf } from './files.ts';
import { isErrno } from './sqlite/codes.ts';

/** The search for stores below a directory is as deep as a copy of `/var/lib/stele` with its parents. */
const DEPTH_MAX = 3;
const DIRECTORIES_MAX = 200;
const SHOWN_MAX = 5;

/** Its message has the remedy. The runbook's entry for its code is about a lost disk. */
class WrongDirectoryError extends NoStoreError {
  override readonly name = NoStoreError.name;

  override get runbook(): undefined {
    return undefined;
  }
}

/**
 * Checks a directory that an operator has named as a source. A copy often ends up one level too deep.
 * @throws NoStoreError if it has no store. The message names the stores below it.
 */
export async function requireStoreFile(dataDir: string): Promise<void> {
  const file = storeFileOf(dataDir);
  const failure: unknown = await stat(file).catch((error: unknown) => error);
  // Opening the store reports any other failure.
  if (!isErrno(failure) || !['ENOENT', 'ENOTDIR'].includes(failure.code)) return;
  const below = (await storesBelow(dataDir)).slice(0, SHOWN_MAX);
  const found = below.length === 0 ? '' : ` There is one in ${below.join(', and in ')}.`;
  throw new WrongDirectoryError(
    `There is no store in ${dataDir}: ${file} does not exist.${found} Nothing was changed. Name the directory that has the files of the store.`,
    failure,
  );
}

async function storesBelow(top: string): Promise<string[]> {
  const stores: string[] = [];
  const directories = [{ path: top, depth: 0 }];
  // The loop also visits the directories that it adds.
  for (const { path, depth } of directories) {
    if (await exists(storeFileOf(path)).catch(() => false)) stores.push(path);
    for (const entry of depth < DEPTH_MAX ? await readdir(path, { withFileTypes: true }).catch(() => []) : []) {
      if (entry.isDirectory() && directories.length < DIRECTORIES_MAX) {
        directories.push({ path: join(path, entry.name), depth: depth + 1 });
      }
    }
  }
  return stores.sort();
}
