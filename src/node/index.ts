import { resolve } from 'node:path';
import { problemWithDomain } from '../common/contract/decisions-stream.ts';
import { BadInputError, NatsUnfitError } from '../common/contract/errors.ts';
import { parseGroup, problemWithGroup } from '../common/contract/group.ts';
import { problemWithPrefix } from '../common/contract/names.ts';
import type { OpenProgress } from '../common/contract/status.ts';
import { DEFAULT_PREFIX } from '../common/contract/subjects.ts';
import { problemWithServer } from '../common/nats-libraries/connection-status.ts';
import { natsFaultOf } from '../common/nats-libraries/nats-errors.ts';
import { payloadBytesMaxOf } from '../common/nats-libraries/sending.ts';
import type { Store } from '../common/ports.ts';
import { parseSettings, type Settings } from '../common/settings.ts';
import { NO_EPOCH } from '../protocol/epochs.ts';
import { openStore } from '../store/open.ts';
import { PlacementCheck } from '../store/placement.ts';
import { assemble, realMachine } from './assemble.ts';
import { assertUsable, connectionClosed, problemWithPayloadLimit } from './nats/connection.ts';
import type { GivenConnection } from './nats/given-connection.ts';
import type { RuleReport } from './retire/rule-reporter.ts';
import type { SteleNode } from './stele-node.ts';
import { type Endings, endAll } from './wiring/wiring.ts';

export * from '../common/contract/errors.ts';
export type {
  LearnerStatus,
  MemberStatus,
  OpenProgress,
  PeerStatus,
  RetirementStatus,
} from '../common/contract/status.ts';
export type { Listener, MemberEvent, MemberState } from '../common/events.ts';
export type { Settings } from '../common/settings.ts';
export { type InitStoreOptions, initStore } from '../store/init.ts';
export type { GivenConnection } from './nats/given-connection.ts';
export type { Check, Health } from './observe/health.ts';
export type { RuleReport } from './retire/rule-reporter.ts';
export type { SteleNode } from './stele-node.ts';

/** The options of `createNode`. `Nats` is the type of the connection. */
export interface NodeOptions<Nats extends GivenConnection = GivenConnection> {
  /**
   * The connection to NATS, of `nats` 2 or `@nats-io/transport-node` 3, which the caller owns. Make it with
   * `maxReconnectAttempts: -1, ignoreAuthErrorAbort: true`.
   *
   * A connection that may give up on NATS would end the member, so it is reported as `trouble` at the start.
   */
  readonly nats: Nats;
  /** The directory that `stele init` or `initStore` made for this member. */
  readonly dataDir: string;
  /**
   * The prefix of the service's subjects, the same for all members. Defaults to `register`. A store that has served one
   * prefix refuses another.
   */
  readonly prefix?: string;
  /** The share of the names if there are several groups, such as `'2/3'`. The member records it, and refuses other names. */
  readonly group?: string | undefined;
  /** The JetStream domain of the stream of decisions, if it is across a leaf node. By default that of the server. */
  readonly jetstreamDomain?: string | undefined;
  /** Settings that differ from the defaults. An undefined one keeps its default. */
  readonly settings?: { readonly [Name in keyof Settings]?: number | undefined };
  /**
   * Runs an observer, which answers reads and has no vote, on a store made by `stele init --learner`. `false` by
   * default.
   *
   * It asks the members for registers that it does not know to be decided.
   */
  readonly observer?: boolean;
  /**
   * Receives the progress of opening the store.
   *
   * This takes long only for a large store that is migrated or lost its index.
   */
  readonly onProgress?: (progress: OpenProgress) => void;
  /** Receives each rule of retirement once the store has applied it, and once it has erased. Moves of marks are left out. */
  readonly onRule?: ((report: RuleReport) => void) | undefined;
}

/**
 * Runs a member of a cluster in this process. If it throws, everything is closed again, and the same directory can be
 * retried.
 * @throws BadInputError for a setting out of bounds, an invalid prefix, a `nats` that is no connection, or a store that
 * has served another prefix or group.
 * @throws ConnectionClosedError for a connection that is closed or draining.
 * @throws NatsUnfitError if the NATS server lacks headers, or its `max_payload` is too small.
 * @throws DriverMissingError, NoStoreError, StoreLockedError, StoreVersionError, StoreCorruptError, StoreFailedError
 * if the store cannot be opened.
 * @example
 * const nats = await connect({ maxReconnectAttempts: -1, ignoreAuthErrorAbort: true, timeout: 5_000 });
 * const node = await createNode({ nats, dataDir: '/var/lib/stele' });
 * await node.done;
 */
export async function createNode({
  nats,
  dataDir: givenDir,
  prefix = DEFAULT_PREFIX,
  group: givenGroup,
  jetstreamDomain,
  settings,
  observer = false,
  onProgress = () => undefined,
  onRule,
}: NodeOptions): Promise<SteleNode> {
  const all = parseSettings(settings);
  const problem = problemWithPrefix(prefix) ?? problemWithGroup(givenGroup) ?? problemWithDomain(jetstreamDomain);
  if (problem !== undefined) throw new BadInputError(problem);
  if (typeof givenDir !== 'string' || givenDir === '') {
    throw new BadInputError('The option dataDir is not a directory. Use the one that "stele init" created.');
  }
  assertUsable(nats);
  const lack = problemWithServer(nats.info) ?? problemWithPayloadLimit(payloadBytesMaxOf(nats));
  if (lack !== undefined) throw new NatsUnfitError(`${lack} The member was not started, and nothing was changed.`);
  // The process may change its working directory. Errors of the opening name the directory as it was given.
  const dataDir = resolve(givenDir);
  const placement = new PlacementCheck(dataDir, { prefix, group: parseGroup(givenGroup) });
  const beforeReuse = (storeId: string) => placement.compare(storeId);
  const store = await openStore({ dataDir: givenDir, onProgress, beforeReuse });
  const endings: Endings = [];
  try {
    if (observer) requireNonVoter(store);
    const { group, record } = await placement.settle(store);
    return await assemble(
      { connection: nats, prefix, group, dataDir, settings: all, store, isObserver: observer, jetstreamDomain, onRule },
      endings,
      { ...realMachine(dataDir, store), recordPlacement: record },
    );
  } catch (error) {
    await endAll(endings);
    // The first error is the one to report.
    await store.close().catch(() => undefined);
    throw natsFaultOf(error) === 'closed' ? connectionClosed(error) : error;
  }
}

/** @throws BadInputError for the store of a member. */
function requireNonVoter({ identity: { member, epoch } }: Store): void {
  if (epoch === NO_EPOCH) return;
  throw new BadInputError(
    `${member} is a member with a vote, which an observer cannot have. It was not started, and nothing was changed. Start it without --observer, or create a store for an observer with "stele init --learner".`,
  );
}
