import { rmdirSync, rmSync } from 'node:fs';
import { readdir, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { BadInputError, StoreExistsError, StoreFailedError } from '../contract/errors.ts';
import type { Store } from '../ports.ts';
import { compareBallots } from '../protocol/ballot.ts';
import { type Accepted, type Change, type RegisterState, sameProposal, UNTOUCHED } from '../protocol/register.ts';
import { makeFailure } from './environment.ts';
import { filesOf, ifThere, indexFileOf, sideFilesOf, storeFileOf } from './files.ts';
import { type InitStoreOptions, initStore } from './init.ts';
import { openStore } from './open.ts';
import { publish } from './publish.ts';
import { isErrno } from './sqlite/codes.ts';

/**
 * The draft is inside the directory of the store, which may be a mount point, or the only place that this process can
 * write to.
 */
const DRAFT = 'stele.restoring';
/** A directory in the root of some file systems. */
const LOST_AND_FOUND = 'lost+found';

/** A store that is filled before it gets its final place. A member that starts meanwhile finds none. */
class StoreDraft {
  readonly #directory: string;
  readonly #isNew: boolean;
  #isPublished = false;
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
    if (names?.some((name) => name !== DRAFT && name !== LOST_AND_FOUND)) {
      throw notEmpty(directory);
    }
    return new StoreDraft(directory, names === undefined);
  }

  async fill({ options, registers }: NewStore): Promise<void> {
    const dataDir = this.#draft;
    // A killed process leaves its draft, which no member has used. Earlier releases had it beside the directory.
    for (const left of [dataDir, `${this.#directory}.restoring`]) await rm(left, { recursive: true, force: true });
    await initStore({ ...options, dataDir });
    const store = await openStore({ dataDir });
    try {
      await addAll(store, registers).finally(() => store.close());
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
    await rm(this.#draft, { recursive: true, force: true });
  }

  /**
   * Deletes the draft, and the store that it became. It is synchronous, because a signal may be about to end the
   * process.
   */
  discard(): void {
    rmSync(this.#draft, { recursive: true, force: true });
    if (this.#isPublished) for (const file of filesOf(storeFileOf(this.#directory))) rmSync(file, { force: true });
    try {
      if (this.#isNew) rmdirSync(this.#directory);
    } catch {
      // It does not exist, or somebody else uses it.
    }
  }

  get #draft(): string {
    return join(this.#directory, DRAFT);
  }
}

function notEmpty(directory: string): StoreExistsError {
  return new StoreExistsError(`${directory} is not empty, and was left unchanged. Choose a new directory.`);
}

/** A register as a backup or another store has it. */
export interface SavedRegister {
  readonly name: string;
  /** The epoch in which the member of the backup votes. */
  readonly epoch: number;
  readonly accepted: Accepted;
  readonly decided: boolean;
}

/** A store to create, and its registers, in any order and with repetitions. */
export interface NewStore {
  readonly options: InitStoreOptions;
  readonly registers: AsyncIterable<readonly SavedRegister[]>;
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
 * @throws StoreExistsError if a directory is not empty.
 * @throws DriverMissingError, StoreFailedError as `initStore`.
 */
export async function restoreStores(
  stores: readonly NewStore[],
  guard: Guard = (_, work) => work(),
): Promise<{ readonly registers: number }> {
  // All directories are checked before the first store is filled, which may take long.
  const drafts = await Promise.all(stores.map(({ options }) => StoreDraft.in(options.dataDir)));
  const discard = () => {
    for (const draft of drafts) draft.discard();
  };
  return await guard(discard, async () => {
    try {
      for (const [at, store] of stores.entries()) await drafts[at]?.fill(store);
      for (const draft of drafts) await draft.publish();
      return { registers: drafts[0]?.registers ?? 0 };
    } catch (error) {
      discard();
      throw error;
    }
  });
}

async function addAll(store: Store, registers: NewStore['registers']): Promise<void> {
  const epochs = new Map<string, number>();
  for await (const some of registers) await add(store, epochs, some);
}

/**
 * Adds registers to a store.
 * @param epochs the epochs of the undecided proposals.
 */
async function add(store: Store, epochs: Map<string, number>, registers: readonly SavedRegister[]): Promise<void> {
  const states = new Map(await store.load(registers.map(({ name }) => name)));
  const changes = new Map<string, Change>();
  for (const register of registers) {
    const { name } = register;
    const known = states.get(name) ?? UNTOUCHED;
    const after = merged(known, epochs.get(name), register);
    if (after === known) continue;
    if (after.decided) epochs.delete(name);
    else epochs.set(name, register.epoch);
    states.set(name, after);
    changes.set(name, { name, before: changes.get(name)?.before ?? known, after });
  }
  if (changes.size > 0) await store.save([...changes.values()]);
}

/**
 * Chooses between two states of a register. A decision comes first, then the proposal with the highest ballot of the
 * latest epoch: ballots of different epochs do not compare.
 */
function merged(
  known: RegisterState,
  knownEpoch = Number.NEGATIVE_INFINITY,
  { name, epoch, accepted, decided }: SavedRegister,
): RegisterState {
  if (known.decided && decided && known.accepted && !sameProposal(known.accepted.proposal, accepted.proposal)) {
    throw new BadInputError(
      `These registers contradict each other: register ${name} has two values. They are not from one cluster, so nothing was created.`,
    );
  }
  const isLater =
    known.accepted === null ||
    epoch > knownEpoch ||
    (epoch === knownEpoch && compareBallots(accepted.ballot, known.accepted.ballot) > 0);
  const isBetter = decided || isLater;
  return known.decided || !isBetter ? known : { promised: accepted.ballot, accepted, decided };
}
