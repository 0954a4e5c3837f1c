import { stat, writeFile } from 'node:fs/promises';
import { databasesOf, exists, ifThere, lockFileOf, logOf, PRIVATE_FILE } from '../files.ts';
import { ownName } from '../lock/lock-holder.ts';
import { holdsCommit } from './log-frames.ts';

/*
 * SQLite deletes the write-ahead log when it closes the file. So a store that was not closed has a log, unless a copy or
 * a cleanup has left it out. The file alone looks intact, and lacks the latest commits. These signs can also
 * remain without a loss, so they only count where there is no watermark.
 */

/**
 * Returns whether the files of a store show that it was not closed. The caller has locked it, and has not written to it.
 * @param hasLaterCommits whether the journal has more commits than the identity counts. A store that was closed after
 * a failure has them too, so they count only if the lock file is missing.
 */
export async function wasLeftOpen(file: string, hasLaterCommits: boolean): Promise<boolean> {
  const lock = await ifThere(stat(lockFileOf(file)));
  if (lock === undefined ? hasLaterCommits : lock.size > 0) return true;
  const logsOfIndexes = databasesOf(file).slice(1).map(logOf);
  return (await Promise.all(logsOfIndexes.map((log) => holdsCommit(log).catch(() => false)))).includes(true);
}

/** Returns the path of the log of a store that was not closed, if that log is missing. See `wasLeftOpen`. */
export async function findMissingLog(file: string, hasLaterCommits: boolean): Promise<string | undefined> {
  return !(await exists(logOf(file))) && (await wasLeftOpen(file, hasLaterCommits)) ? logOf(file) : undefined;
}

/** Restores the evidence for a missing log, which opening and closing the store has removed. */
export async function markAsLeftOpen(log: string): Promise<void> {
  await writeFile(lockFileOf(log), ownName(), { mode: PRIVATE_FILE });
}

/** Says what a missing log means. The caller adds what to do. */
export function describeMissingLog(log: string): string {
  return `${log} is missing, although its store was not closed. That log had the latest votes, unless a crash interrupted a start, a stop or "stele compact", the member's worker thread ended without a drain, or another SQLite program has opened the file.`;
}
