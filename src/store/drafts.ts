import { readdir, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { syncToDisk } from './files.ts';

/*
 * A new store gets its name by a hard link to its draft. After a crash, the draft may remain as a second name of the
 * store. Once `stele compact` has replaced the store, that name would keep values that erasing does not reach.
 */

/**
 * The draft of a restore. It is inside the directory of the store, which may be a mount point, or the only place that
 * the process can write to.
 */
export const RESTORE_DRAFT = 'stele.restoring';

/** Returns the start of the paths of the drafts of `initStore`. */
export function draftPrefix(file: string): string {
  return `${file}.draft-`;
}

/** Deletes the files whose paths begin with a prefix, as far as it can. */
export async function removeDrafts(prefix: string): Promise<void> {
  await removeFrom(dirname(prefix), (name) => name.startsWith(basename(prefix)));
}

/** Deletes the drafts beside an existing store. One that cannot be deleted does not keep the store from opening. */
export async function removeLeftDrafts(file: string): Promise<void> {
  const isDraft = (name: string) => name === RESTORE_DRAFT || name.startsWith(basename(draftPrefix(file)));
  if (await removeFrom(dirname(file), isDraft)) await syncToDisk(dirname(file), 'directory');
}

/** @returns whether it found any. */
async function removeFrom(directory: string, isDraft: (name: string) => boolean): Promise<boolean> {
  const drafts = (await readdir(directory).catch(() => [])).filter(isDraft);
  await Promise.allSettled(drafts.map((name) => rm(join(directory, name), { force: true, recursive: true })));
  return drafts.length > 0;
}
