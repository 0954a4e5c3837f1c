import { realpath } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { StoreExistsError } from '../../../common/contract/errors.ts';
import { RESTORE_DRAFT } from '../../../store/drafts.ts';
import { exists, lockFileOf, logOf, storeFileOf } from '../../../store/files.ts';
import { requireStoreFile } from '../../../store/nested-store.ts';

/**
 * Checks the directories of a rewrite before any store is opened.
 * @throws NoStoreError if one of `from` has no store.
 * @throws StoreExistsError if one of them is the draft that a new store would replace.
 */
export async function requireSources(from: readonly string[], to: readonly string[]): Promise<void> {
  const realFileOf = (dataDir: string) => realpath(storeFileOf(dataDir)).catch(() => undefined);
  const drafts = await Promise.all(to.map((dataDir) => realFileOf(join(dataDir, RESTORE_DRAFT))));
  for (const dataDir of from) {
    await requireStoreFile(dataDir);
    const file = await realFileOf(dataDir);
    const target = file && to[drafts.indexOf(file)];
    if (target === undefined) continue;
    throw new StoreExistsError(
      `A new store in ${resolve(target)} would replace the one in ${dataDir}. Nothing was changed. Choose a new directory.`,
    );
  }
}

/**
 * Returns the path of the lock file of a store that has neither that nor a log. If a killed member had never copied its
 * log into the file, such a directory looks exactly like that of a closed store.
 */
export async function findMissingLock(dataDir: string): Promise<string | undefined> {
  const file = await realpath(storeFileOf(dataDir)).catch(() => undefined);
  if (file === undefined || (await exists(lockFileOf(file))) || (await exists(logOf(file)))) return undefined;
  return lockFileOf(file);
}

export function ofMissingLock(dataDir: string): string {
  return `${dataDir} has no stele.lock, so nothing shows that its store was closed. If its original has a stele.sqlite-wal, the latest writes are missing: repeat this with a copy of the whole directory.`;
}
