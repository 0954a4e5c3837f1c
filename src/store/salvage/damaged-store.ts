import { realpath } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Store } from '../../common/ports.ts';
import { peersIn } from '../../protocol/epochs.ts';
import { succession } from '../../protocol/succession.ts';
import { openFailure } from '../failures.ts';
import { exists, indexFileOf, logOf, storeFileOf } from '../files.ts';
import { lastKnownTo, readOwnerOfIndex } from '../index/saved-index.ts';
import { findStore } from '../open.ts';
import { requireDrivers } from '../sqlite/driver.ts';
import type { IdentityRow } from '../sqlite/identity.ts';
import { applyNotes } from '../sqlite/peers.ts';
import { wasLeftOpen } from '../wal/missing-log.ts';
import { readWatermark } from '../wal/watermark.ts';
import { IndexEvidence, readIndexIfIntact } from './index-evidence.ts';
import type { Gap, IntactBlocks } from './intact-blocks.ts';
import { LatestStates } from './latest-states.ts';
import { RawPages } from './raw-pages.ts';
import { lockToRead, type ReadLock } from './read-lock.ts';
import { Survey } from './survey.ts';

/** What can be read of a store that may be damaged anywhere. */
export interface DamagedStore extends Pick<Survey, 'appliedEntries' | 'snapshot' | 'hasRetired' | 'commitsInFile'> {
  readonly dataDir: string;
  /** Undefined if its identity cannot be read. */
  readonly facts: Pick<Store, 'identity' | 'commits' | 'peers' | 'followed' | 'enrolled' | 'isSealed'> | undefined;
  /** Its id, by its identity or else by its index. See `identify` for a store that has neither. */
  readonly storeIds: readonly string[];
  /** The last commit that anything in the store knows of. */
  readonly commits: number;
  /** The last commit before its identity was written. */
  readonly commitsAtIdentity: number;
  /** The number of its registers. Undefined unless its last commit can be read. */
  readonly registers: number | undefined;
  /** Whether its identity is certainly the latest. */
  readonly isIdentityCertain: boolean;
  /** Whether, in addition, `commits` is certainly its last commit. Otherwise any state may have a later one. */
  readonly isEndCertain: boolean;
  /** The path of its write-ahead log, if that is missing or was emptied, although the store was not closed. */
  readonly missingLog: string | undefined;
  readonly blocks: IntactBlocks;
  readonly gaps: readonly Gap[];
  readonly evidence: IndexEvidence;
  readonly states: LatestStates;
  isSilentOn(name: string): boolean;
  close(): Promise<void>;
}

/**
 * Opens the store of a stopped member, whatever its damage, and changes nothing in its directory.
 * @param onProgress receives the part of its pages that is read, from 0 to 1.
 * @throws DriverMissingError, NoStoreError, StoreLockedError, StoreVersionError, StoreFailedError as `openStore`.
 */
export async function openDamagedStore(dataDir: string, onProgress: (share: number) => void): Promise<DamagedStore> {
  requireDrivers();
  const file = await realpath(storeFileOf(resolve(dataDir))).catch(() => findStore(dataDir));
  let lock: ReadLock | undefined;
  let pages: RawPages | undefined;
  const close = async () => {
    pages?.close();
    await lock?.close();
  };
  try {
    lock = await lockToRead(file);
    pages = new RawPages(file);
    return { dataDir, close, ...(await examine(new Survey(pages, file, onProgress), pages, file)) };
  } catch (error) {
    await close().catch(() => undefined);
    throw await openFailure(error, file);
  }
}

/** Gives each store without a readable id the ids of the others of which it may be an earlier or a later state. */
export function identify(stores: readonly DamagedStore[]): DamagedStore[] {
  return stores.map((store) => {
    if (store.storeIds.length > 0) return store;
    const twins = stores.filter(({ facts, blocks }) => facts !== undefined && store.blocks.mayContinue(blocks));
    return { ...store, storeIds: twins.flatMap(({ storeIds }) => storeIds) };
  });
}

async function examine(
  survey: Survey,
  pages: RawPages,
  file: string,
): Promise<Omit<DamagedStore, 'dataDir' | 'close'>> {
  const { identity, blocks, certainEnd, appliedEntries, snapshot, hasRetired, commitsInFile } = survey;
  const { index, followed = new Map() } = identity === undefined ? {} : await readIndexIfIntact(file, identity.storeId);
  const storeId = identity?.storeId ?? (await readOwnerOfIndex(indexFileOf(file)).catch(() => undefined));
  const lastKnown = lastKnownTo(index);
  // An index that knows another block for a commit is newer than the journal, or older, and has another history.
  const isOwnIndex = blocks.find(lastKnown.commit)?.block.wasWrittenAs(lastKnown) !== false;
  const commitsAtIdentity = identity?.commits ?? 0;
  const noted = (await readWatermark(file, storeId))?.commits ?? 0;
  const commits = Math.max(blocks.lastCommit, certainEnd ?? 0, commitsAtIdentity, lastKnown.commit, noted);
  const gaps = blocks.gapsUpTo(commits);
  const evidence = new IndexEvidence(isOwnIndex ? index : undefined, gaps);
  const states = new LatestStates(blocks, gaps, evidence, (block) => applyNotes(survey.peers, block));
  const missingLog = (await lacksLog(survey, pages, file)) ? logOf(file) : undefined;
  const isSetBack = !isOwnIndex || (certainEnd ?? commits) < commits;
  const isIdentityCertain = survey.isIdentityLatest && missingLog === undefined && !isSetBack;
  const isEndCertain = isIdentityCertain && certainEnd !== undefined;
  const last = isEndCertain ? blocks.find(commits)?.block : undefined;
  return {
    facts: identity && { ...membershipOf(identity, survey), commits, followed },
    storeIds: storeId === undefined ? [] : [storeId],
    registers: last && last.registers - survey.erasedRegisters,
    isSilentOn: (name) => states.isSilentOn(name),
    ...{ commits, commitsAtIdentity, commitsInFile, isIdentityCertain, isEndCertain, missingLog },
    ...{ blocks, gaps, evidence, states, appliedEntries, snapshot, hasRetired },
  };
}

async function lacksLog({ identity, blocks, hasRetired }: Survey, pages: RawPages, file: string): Promise<boolean> {
  // A store that erases empties its log itself. Any other one does that only for a moment, when it starts.
  if (!pages.isLogEmpty || (hasRetired && (await exists(logOf(file))))) return false;
  return await wasLeftOpen(file, identity !== undefined && blocks.lastCommit > identity.commits);
}

/** Returns the members and peers as an open store shows them. */
function membershipOf(row: IdentityRow, { peers }: Survey) {
  const records = new Map(Array.from(peers, ([member, { record }]) => [member, record]));
  return {
    identity: { ...row, members: row.epoch === 0 ? succession(row.members) : row.members },
    peers: row.epoch === 0 ? records : peersIn(row, row.member, records),
    enrolled: row.enrolled,
    isSealed: row.sealed,
  };
}
