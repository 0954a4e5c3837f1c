import { open } from 'node:fs/promises';
import { closingOnFailure, ifThere, lockFileOf } from '../files.ts';
import { holderOf } from '../lock/lock-holder.ts';
import { locked } from '../lock/locked-file.ts';
import { fileLocks } from '../sqlite/driver.ts';

export interface ReadLock {
  close(): Promise<void>;
}

/**
 * Keeps members out of a store while it is read. Unlike `StoreLock`, this needs no right to write: a system makes a
 * failing disk read-only.
 * @throws StoreLockedError if a process has the store open.
 */
export async function lockToRead(file: string): Promise<ReadLock> {
  // On macOS, a member holds only the lock file.
  const own = await lockShared(lockFileOf(file), file);
  const store = await closingOnFailure(own, () => lockShared(file, file));
  return { close: () => store.close().finally(() => own.close()) };
}

async function lockShared(path: string, file: string): Promise<ReadLock> {
  const handle = await ifThere(open(path, 'r'));
  if (handle === undefined) return { close: async () => undefined };
  return await closingOnFailure(handle, async () => {
    if (fileLocks().tryLock(handle.fd, { shared: true })) return handle;
    throw locked(file, await holderOf(file));
  });
}
