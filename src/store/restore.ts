import { rmdirSync, rmSync } from 'node:fs';
import { readdir, rename } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { SteleError, StoreExistsError, StoreFailedError } from '../common/contract/errors.ts';
import { emptyRestoreDraft, isDirectory, RESTORE_DRAFT, RESTORE_LOCK, removeRestoreDraft } from './drafts.ts';
import { findCause, makeFailure } from './failures.ts';
import { exists, filesOf, ifThere, indexFileOf, makeDirectory, sideFilesOf, storeFileOf } from './files.ts';
import { checkNewStore, type InitStoreOptions, initStore } from './init.ts';
import { type JobLock, lockForJob } from './lock/job-lock.ts';
import { openStore } from './open.ts';
import { publish } from './publish.ts';
import { fillStore, type SavedContents } from './restored-registers.ts';
import { isErrno } from './sqlite/codes.ts';

/** A directory in the root of some file systems. */
const LOST_AND_FOUND = 'lost+found';

/** A store that is filled before it gets its final place. A member that starts meanwhile finds none. */
class StoreDraft {
  readonly #directory: string;
  readonly #isNew: boolean;
  #isPublished = false;
  #lock: JobLock | undefined;
  /** Whether this process made the draft, or has its lock. Any other draft is left alone. */
  #isOwn = false;
  registers = 0;

  private constructor(directory: string, isNew: boolean) {
    this.#directory = directory;
    this.#isNew = isNew;
  }

  /**
   * Creates a draft in a directory.
   * @throws StoreExistsError if the directory is not empty.
   */
  static async in(dataDir: string): Promise<StoreDraft> {
    const directory = resolve(dataDir);
    const names = await ifThere(readdir(directory));
    const isDraft = (name: string) => name === RESTORE_DRAFT && isDirectory(join(directory, name));
    if (names?.some((name) => !isDraft(name) && name !== LOST_AND_FOUND)) throw notEmpty(directory);
    return new StoreDraft(directory, names === undefined);
  }

  /**
   * Takes the draft for this process, and empties it: a killed process leaves its draft, which no member has used.
   * @throws StoreExistsError if another process is filling it.
   */
  async claim(): Promise<void> {
    this.#isOwn = !(await exists(this.#draft));
    try {
      await makeDirectory(this.#draft, []);
      this.#lock = await lockForJob(join(this.#draft, RESTORE_LOCK), 'w');
    } catch (error) {
      if (error instanceof SteleError) throw error;
      throw makeFailure(error, this.#directory, await findCause(error, this.#directory, []));
    }
    this.#isOwn = this.#lock !== undefined;
    if (!this.#isOwn) {
      throw new StoreExistsError(
        `Another "stele restore" or "stele members rewrite" is creating a store in ${this.#directory}. It was left unchanged. Wait for that command, or choose a new directory.`,
      );
    }
    emptyRestoreDraft(this.#draft);
  }

  async release(): Promise<void> {
    await this.#lock?.release();
  }

  async fill({ options, ...contents }: NewStore): Promise<void> {
    const dataDir = this.#draft;
    await initStore({ ...options, dataDir });
    const store = await openStore({ dataDir });
    try {
      await fillStore(store, contents).finally(() => store.close());
    } catch (error) {
      if (!(error instanceof StoreFailedError) || error.cause === undefined) throw error;
      // The disk is full or fails. The sentences of a store are about a running member.
      throw makeFailure(error.cause, this.#directory);
    }
    this.registers = store.registers;
  }

  /**
   * Moves the store to its final place.
   * @throws StoreExistsError if another process has created a store there.
   */
  async publish(): Promise<void> {
    const [from, to] = [storeFileOf(this.#draft), storeFileOf(this.#directory)];
    const logs = sideFilesOf(to);
    for (const [at, log] of sideFilesOf(from).entries()) await ifThere(rename(log, logs[at] as string));
    this.#isPublished = true;
    await publish(from, to).catch((error: unknown) => {
      this.#isPublished = false;
      throw isErrno(error) && error.code === 'EEXIST' ? notEmpty(this.#directory) : error;
    });
    // A store without its index rebuilds it.
    await ifThere(rename(indexFileOf(from), indexFileOf(to)));
    removeRestoreDraft(this.#draft);
  }

  /**
   * Deletes the draft, and the store that it became. It is synchronous, because a signal may be about to end the
   * process.
   */
  discard(): void {
    if (!this.#isOwn) return;
    removeRestoreDraft(this.#draft);
    if (this.#isPublished) for (const file of filesOf(storeFileOf(this.#directory))) rmSync(file, { force: true });
    try {
      if (this.#isNew) rmdirSync(this.#directory);
    } catch {
      // It does not exist, or somebody else uses it.
    }
  }

  get #draft(): string {
    return join(this.#directory, RESTORE_DRAFT);
  }
}

function notEmpty(directory: string): StoreExistsError {
  return new StoreExistsError(`${directory} is not empty, and was left unchanged. Choose a new directory.`);
}

/** A store to create, and its contents. */
export interface NewStore extends SavedContents {
  readonly options: InitStoreOptions;
}

/** Runs `work`, and calls `discard` if the process has to end meanwhile. */
export type Guard = <Result>(discard: () => void, work: () => Promise<Result>) => Promise<Result>;

/**
 * Creates the stores of new members from the registers of old ones or of backups: all stores or none.
 *
 * A register that nobody knows to be decided keeps the proposal with the highest ballot of the latest epoch,
 * undecided. All members of the new cluster are restored from the same registers, so all of them have accepted that
 * proposal, and the first read finishes it. If it was chosen in the old cluster, it stays the value.
 * @returns the number of registers in each store.
 * @throws BadInputError if two registers contradict each other.
 * @throws StoreExistsError if a directory is not empty, or another process is creating a store there.
 * @throws DriverMissingError, StoreFailedError as `initStore`.
 */
export async function restoreStores(
  stores: readonly NewStore[],
  guard: Guard = (_, work) => work(),
): Promise<{ readonly registers: number }> {
  for (const { options } of stores) checkNewStore(options);
  // All directories are checked before the first store is filled, which may take long.
  const drafts = await Promise.all(stores.map(({ options }) => StoreDraft.in(options.dataDir)));
  const discard = () => {
    for (const draft of drafts) draft.discard();
  };
  return await guard(discard, async () => {
    try {
      for (const draft of drafts) await draft.claim();
      for (const [at, store] of stores.entries()) await drafts[at]?.fill(store);
      for (const draft of drafts) await draft.publish();
      return { registers: drafts[0]?.registers ?? 0 };
    } catch (error) {
      discard();
      throw error;
    } finally {
      for (const draft of drafts) await draft.release();
    }
  });
}
