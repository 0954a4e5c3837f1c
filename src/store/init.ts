import { randomBytes } from 'node:crypto';
import { rmdir } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { BadInputError, SteleError, StoreExistsError } from '../common/contract/errors.ts';
import { problemWithMemberId } from '../common/contract/names.ts';
import type { MemberId } from '../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../protocol/epochs.ts';
import { MEMBERS_MAX } from '../protocol/membership.ts';
import { draftPrefix, removeDrafts } from './drafts.ts';
import { findCause, makeFailure } from './failures.ts';
import { createPrivate, exists, filesOf, makeDirectory, storeFileOf, syncToDisk } from './files.ts';
import { publish } from './publish.ts';
import { Database } from './sqlite/database.ts';
import { requireDrivers } from './sqlite/driver.ts';
import { type IdentityRow, writeIdentity } from './sqlite/identity.ts';
import { createSchema } from './sqlite/schema.ts';

const DEFAULT_CLUSTER = 'stele';
const CLUSTER_NAME = /^[A-Za-z0-9_-]{1,64}$/;

/** The options of `initStore`. */
export interface InitStoreOptions {
  /** Created if missing. */
  readonly dataDir: string;
  readonly member: MemberId;
  /** All members of the cluster, 1 to 9, including this one. `stele members` changes them later. */
  readonly members: readonly MemberId[];
  /** 1 to 64 of `A-Z a-z 0-9 _ -`, `stele` by default. Members ignore other clusters. */
  readonly cluster?: string;
}

export interface InitLearnerOptions extends Pick<InitStoreOptions, 'dataDir' | 'member'> {
  readonly cluster: string;
  /** The present members of the cluster, with their stores. */
  readonly replicas: readonly Replica[];
}

/**
 * Creates the store of a learner, which has no vote until it is made a member.
 * @throws as `initStore`.
 */
export async function initLearner({
  dataDir,
  member,
  cluster,
  replicas,
}: InitLearnerOptions): Promise<{ storeId: string }> {
  const members = replicas.map((replica) => replica.member);
  checkInput(dataDir, member, members.includes(member) ? members : [...members, member], cluster);
  return await makeStore(
    { cluster, member, members, epoch: NO_EPOCH, sealed: true, enrolled: true, replicas },
    dataDir,
  );
}

/**
 * Creates the store of a new member, whole or not at all. Resolves once it is on disk.
 * @throws BadInputError for invalid ids or cluster names, or an impossible membership.
 * @throws StoreExistsError if the directory has a store, or a part of one.
 * @throws DriverMissingError if the package for locks cannot be loaded.
 * @throws StoreFailedError if the disk fails; then there is no store.
 * @example await initStore({ dataDir: '.stele/n1', member: 'n1', members: ['n1', 'n2', 'n3'] });
 */
export async function initStore(options: InitStoreOptions): Promise<{ storeId: string }> {
  const { dataDir, member, members, cluster = DEFAULT_CLUSTER } = options;
  checkNewStore(options);
  return await makeStore({ cluster, member, members, epoch: 0, sealed: false, enrolled: false, replicas: [] }, dataDir);
}

/**
 * Checks that a store can be created with these options, before anything is.
 * @throws BadInputError, DriverMissingError
 */
export function checkNewStore({ dataDir, member, members, cluster = DEFAULT_CLUSTER }: InitStoreOptions): void {
  checkInput(dataDir, member, members, cluster);
  requireDrivers();
}

async function makeStore(
  owner: Omit<IdentityRow, 'storeId' | 'incarnation' | 'commits'>,
  dataDir: string,
): Promise<{ storeId: string }> {
  requireDrivers();
  const file = storeFileOf(resolve(dataDir));
  const storeId = randomBytes(16).toString('hex');
  const draft = `${draftPrefix(file)}${storeId}`;
  const made: string[] = [];
  try {
    for (const path of filesOf(file)) if (await exists(path)) throw storeExists(path);
    await makeDirectory(dirname(file), made);
    await writeDraft(draft, { ...owner, storeId, incarnation: 0, commits: 0 });
    await publish(draft, file);
    // No other draft can become the store now, so drafts that a crash left behind are deleted too.
    removeDrafts(draftPrefix(file));
  } catch (error) {
    removeDrafts(draft);
    // A faster process deletes this draft, which looks like a failing disk.
    const isThere = await exists(file).catch(() => false);
    for (const directory of made) await rmdir(directory).catch(() => undefined);
    if (error instanceof SteleError) throw error;
    if (isThere) throw storeExists(file);
    throw makeFailure(error, dataDir, await findCause(error, resolve(dataDir), []));
  }
  return { storeId };
}

async function writeDraft(draft: string, identity: IdentityRow): Promise<void> {
  await createPrivate(draft);
  const database = await Database.open(draft);
  try {
    // The draft is synced as a whole below, before it gets the name of the store.
    await database.exec('PRAGMA synchronous = OFF; BEGIN EXCLUSIVE');
    await createSchema(database);
    await writeIdentity(database, identity);
    await database.exec('COMMIT');
  } finally {
    await database.close();
  }
  await syncToDisk(draft, 'file');
}

/**
 * Checks the input. It checks types too, because a caller without TypeScript could otherwise create a store that
 * nobody can read.
 */
function checkInput(dataDir: unknown, member: unknown, members: unknown, cluster: unknown): void {
  const problem =
    (typeof dataDir !== 'string' || dataDir === ''
      ? 'The directory of the store is missing. Pass a path, such as ".stele/n1".'
      : undefined) ??
    (Array.isArray(members)
      ? problemWithMembers(member, members)
      : 'The members are not a list. Pass the ids of all members.') ??
    (typeof cluster === 'string' && CLUSTER_NAME.test(cluster)
      ? undefined
      : `${JSON.stringify(cluster)} cannot be the name of a cluster. Use 1 to 64 of A-Z a-z 0-9 _ -.`);
  if (problem !== undefined) throw new BadInputError(problem);
}

function problemWithMembers(member: unknown, members: readonly unknown[]): string | undefined {
  const illFormed = [member, ...members].map(problemWithMemberId).find((one) => one !== undefined);
  if (illFormed !== undefined) return illFormed;
  const list = members.join(',');
  if (members.length < 1 || members.length > MEMBERS_MAX) {
    return `A cluster has 1 to ${MEMBERS_MAX} members, usually 3 or 5, but ${members.length} were given.`;
  }
  if (new Set(members).size !== members.length) return `A member is listed twice in ${list}. List each one once.`;
  if (!members.includes(member))
    return `Member ${member} is not among the members ${list}. List all of them, including this one.`;
  return undefined;
}

function storeExists(path: string): StoreExistsError {
  return new StoreExistsError(
    `A store, or a part of one, already exists: ${path}. It was left unchanged, because a member that starts again with an empty store forgets its votes. Start the member on it, or choose another directory.`,
  );
}
