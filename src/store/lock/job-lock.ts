import { StoreLockedError } from '../../common/contract/errors.ts';
import { LockedFile } from './locked-file.ts';

export interface JobLock {
  release(): Promise<void>;
}

/**
 * Locks the unfinished file of a command, so that another command can tell it from one that a killed process left.
 * The system releases the lock when its process ends. Where there are no locks, the command goes on without one.
 * @returns undefined if another command has the file.
 */
export async function lockForJob(path: string, flags: 'r+' | 'w' = 'r+'): Promise<JobLock | undefined> {
  const file = await LockedFile.open(path, flags);
  const isOurs = await file.lock(path).then(
    () => file.isStillThere(),
    (error: unknown) => !(error instanceof StoreLockedError),
  );
  if (isOurs) return { release: () => file.close() };
  await file.close();
  return undefined;
}
