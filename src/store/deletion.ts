import type { BigIntStats } from 'node:fs';
import { readdir, readlink, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { NoStoreError, type SteleError } from '../common/contract/errors.ts';
import { every } from '../common/timing/timers.ts';
import { exists, ifThere, storeFileOf } from './files.ts';

const LOOK_MS = 1_000;
const STOPS = 'The member stops, because the next start would not find its votes.';
/** The links to the open files of this process, on Linux only. */
const OPEN_FILES = '/proc/self/fd';

/**
 * Watches whether the file of an open store is deleted, moved or replaced. Its member would continue to vote on a file
 * that the next start does not find.
 * @param store is asked for the loss of its log, which it notices by itself only at a commit.
 * @returns a function that ends this.
 */
export function watchDeletion<Loss extends SteleError = never>(
  dataDir: string,
  onDeleted: (error: NoStoreError | NoInfer<Loss>) => void,
  store?: { findLoss(): Promise<Loss | undefined> },
): () => void {
  const file = storeFileOf(resolve(dataDir));
  const opened = stat(file, { bigint: true }).catch(() => undefined);
  const findLoss = async () => {
    const open = await opened;
    // A failing disk is noticed by its next user.
    const found = await ifThere(stat(file, { bigint: true })).catch(() => null);
    const isLost = found === undefined || (found !== null && open !== undefined && !isSameFile(found, open));
    return isLost ? await lossOfFile(file, open) : await store?.findLoss();
  };
  let isLooking = false;
  const look = async () => {
    // A hanging disk would block one thread of libuv after the other.
    if (isLooking) return;
    isLooking = true;
    const loss = await findLoss();
    isLooking = false;
    if (loss === undefined) return;
    stop();
    onDeleted(loss);
  };
  const stop = every(LOOK_MS, look, () => undefined);
  return stop;
}

/** Returns whether two looks have found the same file. No other file gets the number of one that is open. */
export function isSameFile(one: BigIntStats | undefined, other: BigIntStats | undefined): boolean {
  return one !== undefined && one.ino === other?.ino && one.dev === other.dev;
}

/** Returns the error for an open file of a store that no longer has its name. */
export async function lossOfFile(file: string, open: BigIntStats | undefined): Promise<NoStoreError> {
  const isReplaced = await exists(file).catch(() => false);
  const now = await findMoved(open);
  if (now === undefined || now === 'deleted') return new NoStoreError(describeDeletion(file, now, isReplaced));
  // The system also reports a path for a file that a mount hides, or whose volume was detached.
  const isThere = isSameFile(await stat(now, { bigint: true }).catch(() => undefined), open);
  return new NoStoreError(isThere ? describeMove(file, now) : describeMount(file));
}

/** Finds the present path of an open file: `deleted` if there is none, undefined if the system does not say. */
async function findMoved(file: BigIntStats | undefined): Promise<string | undefined> {
  for (const name of await readdir(OPEN_FILES).catch(() => [])) {
    const link = join(OPEN_FILES, name);
    const open = await stat(link, { bigint: true }).catch(() => undefined);
    if (!isSameFile(open, file)) continue;
    return open?.nlink === 0n ? 'deleted' : await readlink(link).catch(() => undefined);
  }
  return undefined;
}

function describeDeletion(file: string, now: 'deleted' | undefined, isReplaced: boolean): string {
  const what = isReplaced ? 'replaced' : now === undefined ? 'deleted or moved' : 'deleted';
  return `${file} was ${what} while its member ran. ${STOPS} Nothing is lost while a majority of the members keep their disks. ${now === undefined ? 'If it was moved, move it back and start the member. Otherwise give' : 'Give'} it a new store: "stele members replace --help" says how.`;
}

function describeMove(file: string, now: string): string {
  return `${file} was moved to ${now} while its member ran. ${STOPS} Nothing is lost. Move it back, or start the member with --data ${dirname(now)}.`;
}

function describeMount(file: string): string {
  return `${file} went out of reach while its member ran: a volume was mounted over it, or its own was unmounted. ${STOPS} The store is still on its volume. Restore the mounts, and start the member.`;
}
