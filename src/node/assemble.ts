import { randomBytes } from 'node:crypto';
import type { NatsConnection } from 'nats';
import { SteleError } from '../common/contract/errors.ts';
import type { Group } from '../common/contract/group.ts';
import { runbookOf } from '../common/contract/runbook.ts';
import type { LearnerStatus } from '../common/contract/status.ts';
import { sharedNow } from '../common/formats/trace.ts';
import { followClosed } from '../common/nats-libraries/connection-status.ts';
import type { Clock, Store } from '../common/ports.ts';
import type { Settings } from '../common/settings.ts';
import { asError } from '../common/thrown.ts';
import { Lifetime } from '../common/timing/lifetime.ts';
import { clockOf } from '../common/timing/timers.ts';
import { watchDeletion } from '../store/deletion.ts';
import { overwritesFileIn } from '../store/overwrites-file.ts';
import { rosterFileIn } from '../store/roster-file.ts';
import { sqliteDriver } from '../store/sqlite/driver.ts';
import type { SqliteStore } from '../store/sqlite-store.ts';
import { Epochs } from './epochs.ts';
import { hasAllRules } from './follow/all-rules.ts';
import { asSteleError } from './member.ts';
import { connectionClosed, problemWithEcho, problemWithLasting } from './nats/connection.ts';
import { createPassOn } from './nats/pass-on.ts';
import type { Garbage } from './nats/transport.ts';
import type { MemberMetrics } from './observe/metrics.ts';
import { Tracer } from './observe/tracer.ts';
import type { RosterFile, RosterKeeper } from './retire/roster-keeper.ts';
import { type RuleReport, RuleReporter } from './retire/rule-reporter.ts';
import { Announcer } from './roles/announcer/announcer.ts';
import type { SteleNode } from './stele-node.ts';
import { type OverwritesFile, overwritesInMemory } from './stream/overwrite-record.ts';
import type { PositionFile } from './stream/position.ts';
import { reportDamage, reportHungDisk, reportMissingLog } from './wiring/disk.ts';
import { drain } from './wiring/drain.ts';
import { wireMetrics } from './wiring/metrics.ts';
import { wirePeers } from './wiring/peers.ts';
import { recordPlacement } from './wiring/placement.ts';
import { wireRoster } from './wiring/roster.ts';
import { type WiredService, wireService } from './wiring/service.ts';
import { reportLongCommits, reportOverload, reportSlowDisk } from './wiring/slowness.ts';
import { type WiredStream, wireStream } from './wiring/stream.ts';
import { type Endings, endAll, type Wiring } from './wiring/wiring.ts';

/** The parsed options of a node. */
interface ParsedNodeOptions {
  readonly connection: NatsConnection;
  readonly prefix: string;
  readonly group?: Group | undefined;
  readonly dataDir: string;
  readonly settings: Settings;
  readonly store: Store;
  readonly isObserver: boolean;
  readonly jetstreamDomain: string | undefined;
  readonly onRule?: ((report: RuleReport) => void) | undefined;
}

/** The facilities of the host that a member uses besides its store and NATS. The simulation replaces them. */
export interface Machine {
  readonly random: () => number;
  /** See `Ports.wallClock`. */
  readonly wallClock?: () => number;
  readonly positions: PositionFile;
  readonly overwrites?: OverwritesFile;
  readonly roster?: RosterFile;
  /** See `SqliteStore.isOldVote`. */
  readonly isOldVote?: (name: string) => boolean;
  /** Returns the bytes of the store that are free for reuse. */
  readonly reusableBytes?: () => Promise<number>;
  /** Returns the schema version of the store. */
  readonly schema?: () => Promise<number>;
  /** See `SqliteStore.missingLog`. */
  readonly missingLog?: string | undefined;
  /** Saves the prefix and the group beside the store. Absent if they are there. */
  readonly recordPlacement?: (() => Promise<void>) | undefined;
  /** Watches whether the store is deleted. Returns a function that stops watching. */
  readonly watchDeletion: (onDeleted: (error: SteleError) => void) => () => void;
}

export function realMachine(dataDir: string, store: SqliteStore): Machine {
  return {
    random: randomFraction,
    positions: store.streamPosition,
    overwrites: overwritesFileIn(dataDir),
    roster: rosterFileIn(dataDir),
    isOldVote: (name) => store.isOldVote(name),
    reusableBytes: () => store.reusableBytes(),
    schema: () => store.schema(),
    missingLog: store.missingLog,
    watchDeletion: (onDeleted) => watchDeletion(dataDir, onDeleted, store),
  };
}

/** Connects a member to its store, to NATS and to its listeners, and starts it. */
export async function assemble(
  { store, dataDir, settings, isObserver, jetstreamDomain, onRule, group, ...nats }: ParsedNodeOptions,
  endings: Endings,
  machine: Machine,
): Promise<SteleNode> {
  const savedRoster = await machine.roster?.read().catch(() => null);
  // These parts are ports of the member, so they exist first. They report to it only once it runs.
  const tracer: Tracer = new Tracer({ store, nowMs: sharedNow, subscribe: (listener) => member.subscribe(listener) });
  const onFailure = (error: unknown): void => {
    const runbook = error instanceof SteleError ? error.runbook : undefined;
    member.report(asError(error).message, runbook);
  };
  const onGarbage = ({ subject, reason }: Garbage): void => {
    metrics.nats.dropped += 1;
    if (reason !== undefined) {
      member.report(`A message on ${subject} was dropped: ${reason}`, runbookOf('message-dropped'));
    }
  };
  // A member that threw halfway through a step must stop voting. The process that embeds it keeps running.
  const onBroken = (error: unknown): void => member.current.abort(asSteleError(error));
  const clock = clockOf(onBroken);
  const peers = wirePeers({ nats, store, isObserver, endings }, () => member, {
    tracer,
    onGarbage,
    onBroken,
    onFailure,
  });
  const { denials, queueCheck, queueWeight, newTransport } = peers;
  const timeoutMs = settings.operationTimeoutMs;
  const passOn = createPassOn({ ...nats, member: store.identity.member, timeoutMs, onFailure: onBroken });
  const announcer: Announcer = new Announcer({
    store,
    clock,
    random: machine.random,
    publish: (name, decision, sequenceHeader) => stream.publisher({ type: 'decided', name, decision }, sequenceHeader),
    status: () => member.status(),
    isSpread: () => member.current.isSpread,
    isPredecessorUp: () => member.current.isPredecessorUp,
    hasAllRules: () => hasAllRules(store, (name, done) => member.read(name, done)),
    isOldVote: (name) => machine.isOldVote?.(name) ?? false,
  });
  const ofRole = isObserver
    ? { passOn }
    : {
        announcer,
        knownStream: () => stream.known(),
        takeWeight: (takes: boolean): void => queueWeight.set(takes),
        readRouting: { passOn, takeReads: (takes: boolean): void => subscriptions.set('takesReads', takes) },
      };
  const takeRegionWrites = (takes: boolean): void => subscriptions.set('takesRegionWrites', takes);
  const withdraw = (isWithdrawn: boolean): void => subscriptions.set('isWithdrawn', isWithdrawn);
  const ports = { store, clock, random: machine.random, wallClock: machine.wallClock, tracing: tracer, ...ofRole };
  const isStreamMissing = (): boolean => stream.isMissing();
  const ofRoster = {
    onLearner: (learner: LearnerStatus): void => roster.onLearner(learner),
    absent: (heard: readonly LearnerStatus[]) => roster.absent(heard),
  };
  const lasting = { newTransport, takeRegionWrites, withdraw, isStreamMissing, ...ofRoster, ...ports };
  const member: Epochs = new Epochs(settings, lasting);
  const wiring = { member, nats, store, clock, settings, isObserver, endings, onFailure, onBroken };
  const erasedInStream = () => stream.erasedEntries();
  const { reusableBytes, schema } = machine;
  const { overwrites = overwritesInMemory(), wallClock } = machine;
  const roster: RosterKeeper = wireRoster(wiring, { file: machine.roster, overwrites, wallClock, erasedInStream });
  const metrics = wireMetrics(wiring, { dataDir, erasedInStream, reusableBytes, schema });
  const stream: WiredStream = wireStream(wiring, {
    announcer,
    positions: machine.positions,
    overwrites,
    departures: () => roster.departures(),
    domain: jetstreamDomain,
    counts: metrics.nats,
    isConnected: () => metrics.nats.isConnected,
    onGarbage,
    isDenied: () => denials.isOfStream,
  });
  if (onRule !== undefined) endings.push(reportRules(member, store, clock, onRule));
  endings.push(machine.watchDeletion((error) => member.current.abort(error)));
  reportHungDisk(wiring);
  reportSlowDisk(wiring);
  reportLongCommits(wiring);
  reportOverload(wiring, metrics.requests);
  reportDamage(wiring);
  reportMissingLog(wiring, machine.missingLog);
  if (machine.recordPlacement !== undefined) recordPlacement(wiring, machine.recordPlacement);
  roster.start(savedRoster);
  const service = await wireService(wiring, { group, tracer, metrics, queueCheck, queueWeight, roster });
  const { subscriptions } = service;
  let isOpen = false;
  member.listeners.on('state', ({ state }) => {
    // The member serves again in each epoch.
    if (state !== 'serving' || isOpen) return;
    isOpen = true;
    service.open();
    if (!isObserver) stream.start();
  });
  member.listeners.on('charge', ({ takesWrites }) => {
    if (takesWrites) announcer.onTakeOver();
    subscriptions.set('isLeader', takesWrites);
  });
  for (const problem of [problemWithLasting(nats.connection), problemWithEcho(nats.connection)])
    if (problem !== undefined) member.reportLasting(problem, 'short-connection');
  const { fallback } = sqliteDriver();
  if (fallback !== undefined) member.reportLasting(fallback, 'STELE_DRIVER_MISSING');
  return startNode(wiring, service, metrics);
}

/** Starts a member whose parts are all connected, and returns its public face. */
function startNode(wiring: Wiring, service: WiredService, metrics: MemberMetrics): SteleNode {
  const { member, nats, endings } = wiring;
  let isLeaving = false;
  const onClosed = (reason: unknown) => {
    // Requests under way can no longer be answered. For a member that was leaving, a lost connection is no failure.
    if (isLeaving) void member.drain();
    member.current.abort(connectionClosed(reason));
  };
  endings.push(followClosed(nats.connection, onClosed));
  const done = member.done.finally(() => endAll(endings));
  done.catch(() => undefined);
  member.start();
  return {
    status: () => member.status(),
    health: () => member.current.readiness.health(metrics.nats.isConnected),
    metrics: () => metrics.text(),
    subscribe: (listener) => member.subscribe(listener),
    drain: () => {
      isLeaving = true;
      void drain(wiring, service, () => metrics.nats.isConnected);
      return done;
    },
    done,
  };
}

/** Passes the rules of a store to a listener, whose errors do not reach the member. Returns a function that stops it. */
function reportRules(member: Epochs, store: Store, clock: Clock, onRule: (report: RuleReport) => void): () => void {
  const onError = (error: unknown) => member.report(`The listener onRule failed: ${asError(error).message}`);
  const report = (one: RuleReport) => void Promise.resolve(one).then(onRule).catch(onError);
  // A store that fails stops its member, which reports that.
  const lifetime: Lifetime = new Lifetime(clock, () => lifetime.end());
  const reporter = new RuleReporter({ store, lifetime, report });
  member.listeners.on('committed', () => reporter.wake());
  return () => lifetime.end();
}

/** Uses the system's randomness, because two processes that start at the same moment must not draw the same session. */
function randomFraction(): number {
  return randomBytes(4).readUInt32BE() / 2 ** 32;
}
