import { type Ballot, compareBallots, NO_BALLOT, sameBallot } from '../protocol/ballot.ts';
import { checkStore } from './check.ts';
import { ErasureAudit, isErasedAt } from './erase/audit.ts';
import { readProgress } from './erase/progress.ts';
import { damaged, openFailure } from './failures.ts';
import { type DiskUsage, diskUsageOf, logOf } from './files.ts';
import type { Block, Saved } from './journal/block.ts';
import { Journal } from './journal/journal.ts';
import { holderOf } from './lock/lock-holder.ts';
import { StoreLock } from './lock/store-lock.ts';
import { requireStoreFile } from './nested-store.ts';
import { findStore, type ReadProgress } from './open.ts';
import { Database, prepareToRead } from './sqlite/database.ts';
import { requireDrivers } from './sqlite/driver.ts';
import { type IdentityRow, readIdentity } from './sqlite/identity.ts';
import { readPeers } from './sqlite/peers.ts';
import { verifyLog } from './wal/verify-log.ts';

export { describeMissingLog } from './wal/missing-log.ts';

/** The memory for blocks that later states refer to. */
const CACHE_BYTES_MAX = 67_108_864;

/** The summary of an intact store. */
export interface Verified {
  readonly identity: IdentityRow;
  readonly commits: number;
  readonly registers: number;
  /** See `Checked.missingLog`. */
  readonly missingLog: string | undefined;
}

/**
 * Verifies the whole store of a stopped member, and changes nothing. In addition to the checks of a start, it reads
 * all commits of any journal, and checks that an acceptor can reach each state.
 * @throws StoreCorruptError for the first fault that it finds; otherwise as `openStore`.
 */
export async function verifyStore(
  dataDir: string,
  onProgress: (progress: ReadProgress, registers: number) => void = () => undefined,
): Promise<Verified> {
  requireDrivers();
  await requireStoreFile(dataDir);
  const file = await findStore(dataDir);
  let lock: StoreLock | undefined;
  let database: Database | undefined;
  try {
    lock = await StoreLock.take(file);
    await verifyLog(logOf(file), file);
    const { stored, lastCommit, progress, missingLog } = await checkStore(file, lock);
    database = await Database.openToRead(file);
    await prepareToRead(database);
    const journal = await Journal.open(database, file, CACHE_BYTES_MAX);
    const audit = new ErasureAudit(journal, file);
    let registers = 0;
    for await (const block of journal.after(0, lastCommit)) {
      journal.keepInMemory(block);
      await checkStates(journal, block, file);
      if (progress !== undefined) await audit.add(block);
      registers = Math.max(0, block.registers - (progress?.erasedRegisters ?? 0));
      onProgress({ commit: block.commit, lastCommit }, registers);
    }
    if (progress !== undefined) audit.end(progress, registers);
    return { identity: stored, commits: lastCommit, registers, missingLog };
  } catch (error) {
    throw await openFailure(error, file);
  } finally {
    await database?.close().catch(() => undefined);
    await lock?.release().catch(() => undefined);
  }
}

async function checkStates(journal: Journal, block: Block, file: string): Promise<void> {
  for (const [index, name] of block.names.entries()) {
    if (name === '') continue;
    const { promised, decided, accepted } = block.saved(index);
    if (
      accepted === null
        ? !decided && !sameBallot(promised, NO_BALLOT)
        : await isHeld(journal, block, name, accepted, promised)
    )
      continue;
    throw damaged(`Commit ${block.commit} of ${file} has a state of register ${name} that no acceptor can have.`);
  }
}

/** Returns whether an accepted proposal is where the state refers to, and not above the promise. */
async function isHeld(
  journal: Journal,
  block: Block,
  name: string,
  { ballot, at }: NonNullable<Saved['accepted']>,
  promised: Ballot,
): Promise<boolean> {
  if (compareBallots(ballot, promised) > 0) return false;
  if (at.commit === block.commit) return true;
  const holder = await journal.block(at.commit);
  // `ErasureAudit` checks the references to erased proposals.
  return holder !== undefined && (holder.names[at.index] === name || isErasedAt(holder, at.index));
}

/** The facts about a store, without its registers. */
export interface StoreFacts {
  /** The process that has the store open; null if there is none. */
  readonly usedBy: string | null;
  readonly disk: DiskUsage;
  readonly identity: IdentityRow;
  readonly commits: number;
  readonly registers: number;
  /** The stores that the member has met. */
  readonly peers: readonly { readonly member: string; readonly storeId: string; readonly incarnation: number }[];
}

/**
 * Reads the facts of a store without its lock, so a member can run on it, or start, at the same time. Commits that
 * are only in the log are not counted.
 * @throws NoStoreError, DriverMissingError
 * @throws StoreCorruptError if the file is damaged, or is being written to.
 */
export async function factsOf(dataDir: string): Promise<StoreFacts> {
  const file = await findStore(dataDir);
  const database = await Database.openBeside(file);
  try {
    const identity = await readIdentity(database, file);
    const peers = await readPeers(database, file);
    const [row] = await database.all('SELECT coalesce(max(id), 0) AS last FROM journal');
    const commits = Number(row?.last);
    const journal = await Journal.open(database, file);
    const last = await journal.block(commits);
    const progress = await readProgress(database, file);
    return {
      usedBy: (await holderOf(file)) ?? null,
      disk: await diskUsageOf(dataDir),
      identity,
      commits,
      registers: (last?.registers ?? 0) - (progress?.erasedRegisters ?? 0),
      peers: Array.from(peers, ([member, { record }]) => {
        const { session: _, ...known } = record;
        return { member, ...known };
      }),
    };
  } finally {
    await database.close();
  }
}
