import type { NatsConnection } from 'nats';
import { problemWithServer } from '../contract/connection-status.ts';
import { BadInputError, NatsUnfitError, PrefixTakenError } from '../contract/errors.ts';
import { problemWithPrefix } from '../contract/names.ts';
import { natsFaultOf } from '../contract/nats-errors.ts';
import type { OpenProgress } from '../contract/status.ts';
import { DEFAULT_PREFIX } from '../contract/subjects.ts';
import { payloadBytesMaxOf } from '../contract/way-out.ts';
import { problemWithMigration } from '../members/refusals.ts';
import { assertUsable, connectionClosed, type GivenConnection, problemWithPayloadLimit } from '../nats/connection.ts';
import { lookAround } from '../nats/heartbeats.ts';
import type { Store } from '../ports.ts';
import { NO_EPOCH } from '../protocol/epochs.ts';
import type { KnownCluster } from '../protocol/membership.ts';
import { parseSettings, type Settings } from '../settings.ts';
import { openStore } from '../store/open.ts';
import { assemble, type Endings, endAll, type SteleNode } from './assemble.ts';

export * from '../contract/errors.ts';
export type { MemberStatus, OpenProgress, PeerStatus } from '../contract/status.ts';
export type { Listener, MemberEvent, MemberState } from '../events.ts';
export type { Check, Health } from '../observe/health.ts';
export type { Settings } from '../settings.ts';
export { initStore } from '../store/init.ts';
export type { SteleNode } from './assemble.ts';

export interface NodeOptions {
  /**
   * The connection to NATS, which the caller owns. Make it with `maxReconnectAttempts: -1,
   * ignoreAuthErrorAbort: true`. A connection that may give up on NATS would end the member, so it is
   * reported as `trouble` at the start.
   */
  readonly nats: GivenConnection;
  /** The directory that `stele init` or `initStore` made for this member. */
  readonly dataDir: string;
  /** The prefix of the service's subjects, the same for all members. Defaults to `register`. */
  readonly prefix?: string;
  /** Settings that differ from the defaults. An undefined one keeps its default. */
  readonly settings?: { readonly [Name in keyof Settings]?: number | undefined };
  /**
   * Runs an observer, which answers reads and has no vote. It asks the members for registers that it does not know to
   * be decided. It needs a store made by `stele init --learner`. `false` by default.
   */
  readonly observer?: boolean;
  /**
   * Receives the progress of opening the store. This takes long only for a large store that is migrated or lost its
   * index.
   */
  readonly onProgress?: (progress: OpenProgress) => void;
}

/**
 * Runs a member of a cluster in this process. If it throws, everything is closed again, and the same directory can be
 * retried.
 * @throws BadInputError for a setting out of bounds, an invalid prefix, or a `nats` that is no connection.
 * @throws ConnectionClosedError for a connection that is closed or draining.
 * @throws NatsUnfitError if the NATS server lacks headers, or its `max_payload` is too small.
 * @throws DriverMissingError, NoStoreError, StoreLockedError, StoreVersionError, StoreCorruptError, StoreFailedError:
 * see `openStore`.
 * @throws StoreVersionError, PrefixTakenError for a store of an earlier release, while that release or another cluster
 * serves on the prefix. The store stays as it was.
 * @example
 * const nats = await connect({ maxReconnectAttempts: -1, ignoreAuthErrorAbort: true });
 * const node = await createNode({ nats, dataDir: '/var/lib/stele' });
 * await node.done;
 */
export async function createNode({
  nats,
  dataDir,
  prefix = DEFAULT_PREFIX,
  settings,
  observer = false,
  onProgress = () => undefined,
}: NodeOptions): Promise<SteleNode> {
  const all = parseSettings(settings);
  const problem = problemWithPrefix(prefix);
  if (problem !== undefined) throw new BadInputError(problem);
  if (typeof dataDir !== 'string' || dataDir === '') {
    throw new BadInputError('The option dataDir is not a directory. Use the one that "stele init" created.');
  }
  assertUsable(nats);
  const lack = problemWithServer(nats.info) ?? problemWithPayloadLimit(payloadBytesMaxOf(nats));
  if (lack !== undefined) throw new NatsUnfitError(`${lack} The member was not started, and nothing was changed.`);
  const beforeMigration = async (own: KnownCluster) => {
    const { members, isGreeted } = await lookAround(nats, own.own.member, prefix);
    const refusal = problemWithMigration(own, members, isGreeted);
    if (refusal !== undefined) throw refusal;
  };
  const store = await openStore({ dataDir, onProgress, beforeMigration });
  const endings: Endings = [];
  try {
    if (observer) requireLearner(store);
    else if (!store.enrolled) await requireNoUnknownMember(nats, store, prefix);
    return await assemble({ connection: nats, prefix, dataDir, settings: all, store, isObserver: observer }, endings);
  } catch (error) {
    await endAll(endings);
    // The first error is the one to report.
    await store.close().catch(() => undefined);
    throw natsFaultOf(error) === 'closed' ? connectionClosed(error) : error;
  }
}

/** @throws BadInputError for the store of a member. */
function requireLearner({ identity: { member, epoch } }: Store): void {
  if (epoch === NO_EPOCH) return;
  throw new BadInputError(
    `${member} is a member with a vote, which an observer cannot have. It was not started, and nothing was changed. Start it without --observer, or create a store for an observer with "stele init --learner".`,
  );
}

/**
 * Keeps a new store from founding a cluster beside one of an earlier release, where NATS does not permit to ask who
 * serves. A member that may ask finds that cluster as it joins.
 * @throws PrefixTakenError
 */
async function requireNoUnknownMember(nats: NatsConnection, { identity }: Store, prefix: string): Promise<void> {
  const { isGreeted, isAnswered } = await lookAround(nats, identity.member, prefix, true);
  if (isAnswered || !isGreeted) return;
  throw new PrefixTakenError(
    `The prefix is taken: a member of an earlier release runs on it, and the store of ${identity.member} is new. Nothing was written. To upgrade that cluster, stop its members, and start this release on their directories. For a second cluster, use another --prefix.`,
  );
}
