import { realpath } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Store } from '../../ports.ts';
import { peersIn } from '../../protocol/epochs.ts';
import { succession } from '../../protocol/succession.ts';
import { openFailure } from '../failures.ts';
import { storeFileOf } from '../files.ts';
import { lastKnownTo } from '../index/saved-index.ts';
import { findStore } from '../open.ts';
import { requireDrivers } from '../sqlite/driver.ts';
import type { IdentityRow } from '../sqlite/identity.ts';
import { applyNotes } from '../sqlite/peers.ts';
import { IndexEvidence, readIndexIfIntact } from './index-evidence.ts';
import type { Gap } from './intact-blocks.ts';
import { LatestStates } from './latest-states.ts';
import { RawPages } from './raw-pages.ts';
import { lockToRead, type ReadLock } from './read-lock.ts';
import { Survey } from './survey.ts';

/** What can be read of a store that may be damaged anywhere. */
export interface DamagedStore extends Pick<Survey, 'appliedEntries' | 'snapshot' | 'mayRetire'> {
  readonly dataDir: string;
  /** Undefined if its identity cannot be read. */
  readonly facts: Pick<Store, 'identity' | 'commits' | 'peers' | 'followed' | 'enrolled' | 'isSealed'> | undefined;
  /** The last commit that anything in the store knows of. */
  readonly commits: number;
  /** Whether that is certainly its last commit, and its identity the latest. Otherwise any state may have a later one. */
  readonly isEndCertain: boolean;
  readonly gaps: readonly Gap[];
  readonly evidence: IndexEvidence;
  readonly states: LatestStates;
  close(): Promise<void>;
}

/**
 * Opens the store of a stopped member, whatever its damage, and changes nothing in its directory.
 * @param onProgress receives the number of further registers that were found.
 * @throws DriverMissingError, NoStoreError, StoreLockedError, StoreVersionError, StoreFailedError as `openStore`.
 */
export async function openDamagedStore(dataDir: string, onProgress: (found: number) => void): Promise<DamagedStore> {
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
    return { dataDir, close, ...(await examine(new Survey(pages, file, onProgress), file)) };
  } catch (error) {
    await close().catch(() => undefined);
    throw await openFailure(error, file);
  }
}

async function examine(survey: Survey, file: string): Promise<Omit<DamagedStore, 'dataDir' | 'close'>> {
  const { identity, blocks, certainEnd, appliedEntries, snapshot, mayRetire } = survey;
  const { index, followed = new Map() } = identity === undefined ? {} : await readIndexIfIntact(file, identity.storeId);
  const lastKnown = lastKnownTo(index);
  // An index that knows another block for a commit is newer than the journal, or older, and has another history.
  const isOwnIndex = blocks.find(lastKnown.commit)?.block.wasWrittenAs(lastKnown) !== false;
  const commits = Math.max(blocks.lastCommit, certainEnd ?? 0, identity?.commits ?? 0, lastKnown.commit);
  const gaps = blocks.gapsUpTo(commits);
  const evidence = new IndexEvidence(isOwnIndex ? index : undefined, gaps);
  const states = new LatestStates(blocks, gaps, evidence, (block) => applyNotes(survey.peers, block));
  const facts = identity && { ...membershipOf(identity, survey), commits, followed };
  const isEndCertain = isOwnIndex && certainEnd === commits;
  return { facts, commits, isEndCertain, gaps, evidence, states, appliedEntries, snapshot, mayRetire };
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
