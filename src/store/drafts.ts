import { lstatSync, readdirSync, rmdirSync, unlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { syncToDisk } from './files.ts';

/*
 * A new store gets its name by a hard link to its draft. After a crash, the draft may remain as a second name of the
 * store. Once `stele compact` has replaced the store, that name would keep values that erasing does not reach.
 *
 * An operator may keep files in the same places, so only names that stele gives are deleted, and nothing below them.
 * The removals are synchronous, because a signal may be about to end the process.
 */

/**
 * The draft of a restore. It is inside the directory of the store, which may be a mount point, or the only place that
 * the process can write to.
 */
export const RESTORE_DRAFT = 'stele.restoring';
/** The file in that draft that its process keeps locked. */
export const RESTORE_LOCK = 'restore.lock';

/** A draft of `initStore` with the id of its store, SQLite's files beside it, and the lock of `publish`. */
const INIT_DRAFT = /^stele\.sqlite\.draft-(?:[0-9a-f]+(?:-journal|-wal|-shm)?|lock)$/;
/** All names that files can have in the directory of a new store. */
const STORE_NAMES = [
  /^stele(?:-index|-names)?\.sqlite(?:-journal|-wal|-shm)?$/,
  /^stele-(?:scan|stream|overwrites|prefix|roster)\.json(?:\.draft)?$/,
  /^stele\.lock(?:\.new)?$/,
  INIT_DRAFT,
];

/** Returns the start of the paths of the drafts of `initStore`. */
export function draftPrefix(file: string): string {
  return `${file}.draft-`;
}

/**
 * Deletes the drafts of `initStore` whose paths begin with a prefix, as far as it can.
 * @returns whether it deleted any.
 */
export function removeDrafts(prefix: string): boolean {
  return removeFrom(dirname(prefix), (name) => name.startsWith(basename(prefix)) && INIT_DRAFT.test(name));
}

/**
 * Deletes the store in the draft of a restore, as far as it can.
 * @returns whether it deleted any file.
 */
export function emptyRestoreDraft(draft: string): boolean {
  return isDirectory(draft) && removeFrom(draft, (name) => STORE_NAMES.some((own) => own.test(name)));
}

/**
 * Deletes the draft of a restore, as far as it can. Its directory stays if it has other files.
 * @returns the directory whose names have changed, if any.
 */
export function removeRestoreDraft(draft: string): string | undefined {
  if (!isDirectory(draft)) return undefined;
  const hadStore = emptyRestoreDraft(draft);
  // The lock goes last, so that no other restore begins among these removals.
  succeeds(() => unlinkSync(join(draft, RESTORE_LOCK)));
  if (succeeds(() => rmdirSync(draft))) return dirname(draft);
  return hadStore ? draft : undefined;
}

/** Deletes the drafts beside an existing store. One that cannot be deleted does not keep the store from opening. */
export async function removeLeftDrafts(file: string): Promise<void> {
  if (removeDrafts(draftPrefix(file))) await syncToDisk(dirname(file), 'directory');
  const changed = removeRestoreDraft(join(dirname(file), RESTORE_DRAFT));
  if (changed !== undefined) await syncToDisk(changed, 'directory');
}

/** Returns whether a path is a directory itself. A link could lead to a store that is no draft. */
export function isDirectory(path: string): boolean {
  try {
    return lstatSync(path).isDirectory();
  } catch {
    return false;
  }
}

/** @returns whether it deleted any. */
function removeFrom(directory: string, isOwn: (name: string) => boolean): boolean {
  try {
    const own = readdirSync(directory).filter(isOwn);
    return own.filter((name) => succeeds(() => unlinkSync(join(directory, name)))).length > 0;
  } catch {
    return false;
  }
}

function succeeds(removal: () => void): boolean {
  try {
    removal();
    return true;
  } catch {
    return false;
  }
}
