import { readdir, readlink, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { NoStoreError } from '../contract/errors.ts';
import { every } from '../timing/timers.ts';
import { ifThere, storeFileOf } from './files.ts';

const LOOK_MS = 1_000;
/** The links to the open files of this process, on Linux only. */
const OPEN_FILES = '/proc/self/fd';

/**
 * Watches whether the file of an open store is deleted or moved. Its member would continue to vote on a file that the
 * next start does not find.
 * @returns a function that ends this.
 */
export function watchDeletion(dataDir: string, onDeleted: (error: NoStoreError) => void): () => void {
  const file = storeFileOf(resolve(dataDir));
  const opened = stat(file).catch(() => undefined);
  let isLooking = false;
  const look = async () => {
    // A hanging disk would block one thread of libuv after the other.
    if (isLooking) return;
    isLooking = true;
    // Only a missing file counts. A failing disk is noticed by its next user.
    const isThere = await ifThere(stat(file)).catch(() => true);
    isLooking = false;
    if (isThere !== undefined) return;
    stop();
    onDeleted(new NoStoreError(describeLoss(file, await findMoved((await opened)?.ino))));
  };
  const stop = every(LOOK_MS, look, () => undefined);
  return stop;
}

/** Finds the present path of an open file: `deleted` if there is none, undefined if the system does not say. */
async function findMoved(inode: number | undefined): Promise<string | undefined> {
  for (const name of await readdir(OPEN_FILES).catch(() => [])) {
    const link = join(OPEN_FILES, name);
    const open = await stat(link).catch(() => undefined);
    if (open === undefined || open.ino !== inode) continue;
    return open.nlink === 0 ? 'deleted' : await readlink(link).catch(() => undefined);
  }
  return undefined;
}

function describeLoss(file: string, now: string | undefined): string {
  const stops = 'The member stops, because the next start would not find its votes.';
  if (now === undefined || now === 'deleted') {
    const what = now === undefined ? 'deleted or moved' : 'deleted';
    return `${file} was ${what} while its member ran. ${stops} Nothing is lost while a majority of the members keep their disks. ${now === undefined ? 'If it was moved, move it back and start the member. Otherwise give' : 'Give'} it a new store: "stele members replace --help" says how.`;
  }
  const directory = dirname(now);
  return `${file} was moved to ${now} while its member ran. ${stops} Nothing is lost. Move it back, or start the member with --data ${directory}.`;
}
