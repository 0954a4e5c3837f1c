import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { DamagedBlockError } from '../common/contract/damaged-block.ts';
import { SteleError, StoreCorruptError, StoreFailedError } from '../common/contract/errors.ts';
import { asError } from '../common/thrown.ts';
import { filesOf } from './files.ts';
import { holderOf } from './lock/lock-holder.ts';
import { locked } from './lock/locked-file.ts';
import { isErrno, RESULT, resultCode, systemCode } from './sqlite/codes.ts';

/** The cause of a system error, by its code, and the next step. */
const CAUSES: Readonly<Record<string, readonly [cause: string, next: string]>> = {
  ENOSPC: ['no space is left on its disk', 'Free some space there'],
  EDQUOT: ['the disk quota of this user is used up', 'Raise the quota, or free some space'],
  EROFS: [
    'its file system is mounted read-only',
    'Mount it for writing, but check the system log first: the system does this when a disk fails',
  ],
  ENOTDIR: ['a part of that path is a file and not a directory', 'Use the directory of the store'],
  EISDIR: ['it is a directory, not a file', 'Move it away, or use another directory'],
  ELOOP: ['its symbolic links form a loop', 'Use the path that they should lead to'],
  ENAMETOOLONG: ['the path is too long for the system', 'Use a shorter one'],
  ENOENT: ['a directory or file of that path is missing', 'Use a path that exists'],
  EMFILE: ['this process has reached its limit of open files', 'Raise its limit (ulimit -n)'],
  ENFILE: [
    'the system has reached its limit of open files',
    'Raise its limit, or end the processes that have them open',
  ],
  EFBIG: ['a file would exceed the allowed size', 'Raise the limit (ulimit -f), or use another file system'],
  EIO: ['the disk failed to read or to write', 'Check the health of the disk, and the system log'],
  ESTALE: ['the network file system no longer has it', 'Mount it again, or better use a local file system'],
  EBUSY: ['another process is using it', 'Find and stop it'],
};

const SQLITE_CAUSES: Readonly<Record<number, readonly [cause: string, next: string]>> = {
  [RESULT.FULL]: ['no space is left on its disk, or a quota or a limit is used up', 'Free some space there'],
  [RESULT.IOERR]: [
    'the disk failed to read or to write, or a quota or a limit is used up',
    'Check its health, space and quotas, and the system log',
  ],
  [RESULT.READONLY]: [
    'it may not be written to, or was replaced while it was open',
    'Check who owns the directory and its files, and whether its file system is mounted read-only',
  ],
  [RESULT.CANTOPEN]: [
    'the file, or one beside it, could not be opened',
    'Check that the directory exists, and who owns it and its files',
  ],
};

/** Returns the cause of a failure and the next step, as far as its code shows. */
export function causeOf(error: unknown): { readonly cause: string; readonly next: string } {
  const text = asError(error).message;
  const [cause, next] = CAUSES[systemCode(error) ?? ''] ?? SQLITE_CAUSES[resultCode(error) ?? 0] ?? [];
  if (cause === undefined || next === undefined)
    return { cause: text, next: 'Check the space and the health of the disk' };
  const where = isErrno(error) && error.path !== undefined ? `${error.path}: ` : '';
  return { cause: `${where}${cause} (${systemCode(error) ?? text})`, next };
}

/**
 * Returns the cause like `causeOf`, and also checks the files: for the owner of a file that this process may not use,
 * and for the system error behind an error of SQLite.
 * @param directory the directory of the store.
 * @param files the files that the store may have.
 */
export async function findCause(error: unknown, directory: string, files: readonly string[]) {
  if (isErrno(error) || !((resultCode(error) ?? 0) in SQLITE_CAUSES)) return await explain(error, directory);
  for (const path of [directory, ...files]) {
    try {
      await access(path, constants.R_OK | constants.W_OK);
    } catch (found) {
      if (!isErrno(found) || found.code !== 'ENOENT') return await explain(found, directory);
    }
  }
  return causeOf(error);
}

async function explain(error: unknown, directory: string): Promise<ReturnType<typeof causeOf>> {
  if (!isErrno(error) || !['EACCES', 'EPERM'].includes(error.code) || error.path === undefined) return causeOf(error);
  const { path, code } = error;
  const found = await nearest(path);
  const user = process.geteuid?.();
  const group = process.getegid?.();
  if (found === undefined || user === undefined) {
    return { cause: `${path} may not be used by this process (${code})`, next: 'Give it the rights to' };
  }
  const { owner, isOwn, where } = found;
  const who = `this process runs as user ${user}, group ${group}`;
  if (isOwn || user === 0) {
    return {
      cause: `${path} may not be used, though ${who} (${code}): ${where} has ${owner}`,
      next: 'Give its owner the rights (chmod u+rwX), remove an immutable flag (chattr -i), or check the policy of the container',
    };
  }
  return {
    cause: `${path} may not be used (${code}): ${where} has ${owner}, and ${who}`,
    next: `Run this as the owner, or have root make the directory this user's: mkdir -p ${directory} && chown -R ${user}:${group} ${directory}`,
  };
}

/** Finds the owner of a path, or of the nearest directory above it that this process can see. */
async function nearest(path: string): Promise<{ where: string; owner: string; isOwn: boolean } | undefined> {
  for (let where = path; ; where = dirname(where)) {
    const found = await stat(where).catch(() => undefined);
    if (found !== undefined) {
      const mode = (found.mode & 0o7777).toString(8).padStart(4, '0');
      const owner = `the owner ${found.uid}, group ${found.gid}, mode ${mode}`;
      return { where, owner, isOwn: found.uid === process.geteuid?.() };
    }
    if (where === dirname(where)) return undefined;
  }
}

const DAMAGE_ADVICE =
  'The member does not answer from this store. The registers are safe while a majority of the members keep their disks. Check the disk. Do not replace the store with an older copy, or with a new one under the same id. If no member has an undamaged store, replace nothing and keep every directory: "stele members rewrite --salvage" saves their intact registers.';

/** Returns the message of an error about damage, without the advice for the operator of a member. */
export function findingOf({ message }: StoreCorruptError): string {
  return message.replace(` ${DAMAGE_ADVICE}`, '');
}

/**
 * Returns the error for a damaged store.
 * @param damage a sentence that names the damage.
 */
export function damaged(damage: string, cause?: unknown): StoreCorruptError {
  return new StoreCorruptError(`${damage} ${DAMAGE_ADVICE}`, cause);
}

/**
 * Returns the error for a block of the journal that cannot be read.
 * @param after a commit before that block.
 */
export function damagedBlock(finding: string, after: number, cause?: unknown): DamagedBlockError {
  return new DamagedBlockError(finding, DAMAGE_ADVICE, after, cause);
}

/** Returns the error for a journal without the last commit that its index knows of. */
export function setBack(file: string, commit: number): StoreCorruptError {
  return damaged(
    `${file} is older than its index: it lacks commit ${commit}, or has another one in its place. The member would have forgotten votes.`,
  );
}

/** Returns the error for a store that could not be created. */
export function makeFailure(error: unknown, dataDir: string, { cause, next } = causeOf(error)): StoreFailedError {
  const what = `The store in ${dataDir} could not be made: ${cause}. There is none there now. ${next}; then try again.`;
  return new StoreFailedError(what, error);
}

/** Returns the error for a store that could not be opened. */
export async function openFailure(error: unknown, file: string): Promise<SteleError> {
  if (error instanceof SteleError) return error;
  if (resultCode(error) === RESULT.BUSY) return locked(file, await holderOf(file), error);
  if (isDamage(error)) return damagedFile(file, error);
  const { cause, next } = await findCause(error, dirname(file), filesOf(file));
  return new StoreFailedError(
    `The store ${file} could not be opened: ${cause}. Nothing was answered on it. ${next}; then start again.`,
    error,
  );
}

/** Returns the error for registers that could not be read. */
export function loadFailure(error: unknown, file: string): SteleError {
  // This failure is final, so no copy may take it for one that the store survives.
  if (error instanceof DamagedBlockError) return new StoreCorruptError(error.message, error.cause);
  if (error instanceof SteleError) return error;
  if (isDamage(error)) return damagedFile(file, error);
  const meaning = 'The member stops, because it cannot answer without them. Nothing that it answered before is lost.';
  return failed(`The store ${file} could not be read`, meaning, error);
}

/**
 * Returns the error for a failed commit. The failure is final: after a failed fsync the system may have dropped the
 * data, so a second fsync that succeeds proves nothing.
 */
export function saveFailure(error: unknown, file: string): StoreFailedError {
  const meaning = 'The last change may or may not be on the disk. No answer depends on it, and the member stops.';
  return failed(`A commit to the store ${file} failed`, meaning, error);
}

/**
 * Returns the error for an index that could not be saved. The disk is full or fails, so the next commit would fail
 * too.
 */
export function indexFailure(error: unknown, file: string): SteleError {
  if (error instanceof SteleError) return error;
  const meaning = 'Nothing that was saved is lost: the next start rebuilds the index if it has to. The member stops.';
  return failed(`The index of the store ${file} could not be written`, meaning, error);
}

/** Returns the error for retired registers that could not be erased. */
export function eraseFailure(error: unknown, file: string): SteleError {
  if (error instanceof SteleError) return error;
  if (isDamage(error)) return damagedFile(file, error);
  const meaning = 'Nothing else is lost, and the next start continues with it. The member stops.';
  return failed(`Retired registers could not be erased from the store ${file}`, meaning, error);
}

/** Returns the error for a store that could not be compacted. */
export function compactFailure(error: unknown, file: string): SteleError {
  // The sentences of an open store are about a running member.
  const failure = error instanceof StoreFailedError && error.cause !== undefined ? error.cause : error;
  if (failure instanceof SteleError) return failure;
  if (isDamage(failure)) return damagedFile(file, failure);
  const { cause, next } = causeOf(failure);
  return new StoreFailedError(
    `The store ${file} could not be compacted: ${cause}. It is intact. ${next}; then run this again.`,
    failure,
  );
}

function failed(what: string, meaning: string, error: unknown): StoreFailedError {
  const { cause, next } = causeOf(error);
  return new StoreFailedError(`${what}: ${cause}. ${meaning} ${next}; then start the member again.`, error);
}

function damagedFile(file: string, error: unknown): StoreCorruptError {
  return damaged(`${file} is damaged, or not a stele store: ${causeOf(error).cause}.`, error);
}

/** Returns whether SQLite has found a file damaged. It reports a sector that the disk cannot read (EIO) in this way too. */
export function isDamage(error: unknown): boolean {
  const code = resultCode(error);
  return code === RESULT.CORRUPT || code === RESULT.NOTADB;
}
