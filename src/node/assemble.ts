import { randomBytes, randomUUID } from 'node:crypto';
import type { NatsConnection } from 'nats';
import { SteleError } from '../contract/errors.ts';
import { createOpIds } from '../contract/op-ids.ts';
import type { RetireResult } from '../contract/retirement.ts';
import { DUPLICATES_WARNING } from '../contract/routing.ts';
import { runbookOf } from '../contract/runbook.ts';
import { subjectsOf } from '../contract/subjects.ts';
import { asError } from '../contract/thrown.ts';
import { Announcer } from '../core/announcer/announcer.ts';
import { sharedNow } from '../formats/trace.ts';
import { connectionClosed, deadConnection, problemWithLasting, silentServer } from '../nats/connection.ts';
import { NatsDecisionsStream } from '../nats/decisions-stream.ts';
import { Denials } from '../nats/denials.ts';
import { createPassOn } from '../nats/pass-on.ts';
import { QueueCheck } from '../nats/queue-check.ts';
import { KeptService } from '../nats/service/kept-service.ts';
import { doubtingRefusals } from '../nats/service/refusal-in-doubt.ts';
import { serveChanges, serveRetiring, serveTrace } from '../nats/tools.ts';
import { type Garbage, NatsTransport } from '../nats/transport.ts';
import { followClosed, followStatus } from '../nats-libraries/connection-status.ts';
import { Pulse } from '../nats-libraries/pulse.ts';
import { MemberMetrics } from '../observe/metrics.ts';
import { Tracer } from '../observe/tracer.ts';
import type { Clock, Store } from '../ports.ts';
import { NO_EPOCH } from '../protocol/epochs.ts';
import { isHome } from '../protocol/round-zero.ts';
import { type RuleReport, RuleReporter } from '../retire/rule-reporter.ts';
import type { Settings } from '../settings.ts';
import { watchDeletion } from '../store/deletion.ts';
import { diskUsageOf } from '../store/files.ts';
import { overwritesFileIn } from '../store/overwrites-file.ts';
import { sqliteDriver } from '../store/sqlite/driver.ts';
import { SCHEMA_VERSION } from '../store/sqlite/schema.ts';
import type { SqliteStore } from '../store/sqlite-store.ts';
import { StreamEraser } from '../stream/eraser.ts';
import { StreamKeeper } from '../stream/keeper.ts';
import { type OverwritesFile, overwritesInMemory } from '../stream/overwrite-record.ts';
import type { PositionFile } from '../stream/position.ts';
import { StreamMemory } from '../stream/stream-memory.ts';
import { Lifetime } from '../timing/lifetime.ts';
import { clockOf } from '../timing/timers.ts';
import { VERSION } from '../version.ts';
import { Epochs } from './epochs.ts';
import { asSteleError } from './member.ts';
import type { SteleNode } from './stele-node.ts';
import { Subscriptions } from './subscriptions.ts';

/** How long to wait for the service to stop before the member drains, and for the other parts afterwards. */
const END_MS = 450;
/** The longest that a scrape waits for the store. */
const MEASURE_MS = 250;

/** The parsed options of a node. */
interface ParsedNodeOptions {
  readonly connection: NatsConnection;
  readonly prefix: string;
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
  /** Returns the bytes of the store that are free for reuse. */
  readonly reusableBytes?: () => Promise<number>;
  /** Watches whether the store is deleted. Returns a function that stops watching. */
  readonly watchDeletion: (onDeleted: (error: SteleError) => void) => () => void;
}

export function realMachine(dataDir: string, store: SqliteStore): Machine {
  return {
    random: randomFraction,
    positions: store.streamPosition,
    overwrites: overwritesFileIn(dataDir),
    reusableBytes: () => store.reusableBytes(),
    watchDeletion: (onDeleted) => watchDeletion(dataDir, onDeleted),
  };
}

/** The functions that stop the parts started so far. They all run when the member ends or fails to start. */
export type Endings = (() => unknown)[];

export async function endAll(endings: Endings): Promise<void> {
  await within(Promise.allSettled(endings.map(async (end) => await end())), END_MS);
}

/** Connects a member to its store, to NATS and to its listeners, and starts it. */
export async function assemble(
  { store, dataDir, settings, isObserver, jetstreamDomain, onRule, ...nats }: ParsedNodeOptions,
  endings: Endings,
  machine: Machine,
): Promise<SteleNode> {
  const { member: id } = store.identity;
  const denials = new Denials({
    ...nats,
    member: id,
    isObserver,
    onDenied: (what) => member.reportLasting(what, 'nats-denies'),
  });
  endings.push(() => denials.stop());
  const queueCheck = new QueueCheck({
    ...nats,
    member: id,
    onDuplicates: () => member.report(DUPLICATES_WARNING, runbookOf('nats-routing')),
    onFailure: (error) => onFailure(error),
  });
  endings.push(() => queueCheck.stop());
  let transport: NatsTransport | undefined;
  const closeTransport = async () => await transport?.close();
  const tracer: Tracer = new Tracer({ store, nowMs: sharedNow, subscribe: (listener) => member.subscribe(listener) });
  const newTransport = () => {
    void closeTransport();
    const { members, epoch } = store.identity;
    // A store without a vote may have the id of the member that it will replace. Only that member answers tools.
    const answersTools = isObserver || epoch !== NO_EPOCH;
    const session = randomUUID();
    const ofEpoch = { members, answersTools, queueCheck: epoch === NO_EPOCH ? undefined : queueCheck };
    transport = new NatsTransport({ ...nats, ...ofEpoch, member: id, session, tracer, ...listening });
    return transport;
  };
  const onGarbage = ({ subject, reason }: Garbage) => {
    metrics.nats.dropped += 1;
    if (reason !== undefined) {
      member.report(`A message on ${subject} was dropped: ${reason}`, runbookOf('message-dropped'));
    }
  };
  // A member that threw halfway through a step must stop voting. The process that embeds it keeps running.
  const onBroken = (error: unknown) => member.current.abort(asSteleError(error));
  const clock = clockOf(onBroken);
  const listening = { onGarbage, onBroken, isDenied: () => denials.isBetweenMembers };
  endings.push(closeTransport);
  const timeoutMs = settings.operationTimeoutMs;
  const passOn = createPassOn({ ...nats, member: id, timeoutMs, onFailure: onBroken });
  const announcer: Announcer = new Announcer({
    store,
    clock,
    random: machine.random,
    publish: (name, decision, stamp) => stream.publisher({ type: 'decided', name, decision }, stamp),
    status: () => member.status(),
    isSpread: () => member.current.isSpread,
  });
  const ofRole = isObserver
    ? { passOn }
    : {
        announcer,
        readRouting: { passOn, takeReads: (takes: boolean): void => subscriptions.set('takesReads', takes) },
      };
  const takeRegionWrites = (takes: boolean): void => subscriptions.set('takesRegionWrites', takes);
  const withdraw = (isWithdrawn: boolean): void => subscriptions.set('isWithdrawn', isWithdrawn);
  const ports = { store, clock, random: machine.random, wallClock: machine.wallClock, tracing: tracer, ...ofRole };
  const member = new Epochs(settings, { newTransport, takeRegionWrites, withdraw, ...ports });
  const onFailure = (error: unknown) => {
    const runbook = error instanceof SteleError ? error.runbook : undefined;
    member.report(asError(error).message, runbook);
  };
  const metrics = observe(
    member,
    { settings, dataDir, connection: nats.connection },
    () => eraser.erasedEntries,
    machine,
    endings,
  );
  const memory = new StreamMemory(machine.positions);
  const stream = new NatsDecisionsStream({
    ...nats,
    member: id,
    domain: jetstreamDomain,
    sightings: memory,
    counts: metrics.nats,
    onFailure,
    onGarbage,
    onTrouble: (what) => member.report(what, runbookOf('stream-refuses')),
    isDenied: () => denials.isOfStream,
  });
  const streamLifetime = new Lifetime(clock, onBroken);
  const keeper = new StreamKeeper({
    store,
    source: (pull, filter) => member.current.journal(pull, filter),
    stream,
    clock,
    lifetime: streamLifetime,
    read: (name, done) => member.read(name, done),
    get window() {
      return member.current.readWindow;
    },
    positions: memory,
    isHome: () => isHome(id, store.identity.members),
  });
  const eraser: StreamEraser = new StreamEraser({
    store,
    stream,
    overwrites: machine.overwrites ?? overwritesInMemory(),
    clock,
    lifetime: streamLifetime,
    isInCharge: () => member.status().takesWrites,
    onUnexplainedGaps: () => keeper.scrubSoon(),
  });
  endings.push(
    followStatus(nats.connection, ({ type }) => {
      if (type !== 'reconnect') return;
      announcer.onReconnect();
      keeper.onReconnect();
      eraser.forget();
    }),
  );
  if (onRule !== undefined) endings.push(reportRules(member, store, clock, onRule));
  endings.push(machine.watchDeletion((error) => member.current.abort(error)));
  const tools = { connection: nats.connection, subjects: subjectsOf(nats.prefix), onFailure };
  endings.push(serveTrace(tools, tracer, (samples) => metrics.reportOf(samples, sharedNow())));
  const service = await KeptService.start({
    ...nats,
    member,
    clock,
    tracer,
    isObserver,
    settings,
    hasDuplicates: () => queueCheck.hasDuplicates,
    newOpId: createOpIds(),
    version: VERSION,
    counterOf: metrics.requests.counterOf,
    onFailure,
    onRefused: (error) => member.current.abort(error),
  });
  const subscriptions = new Subscriptions(service, () =>
    // A connection that is closing ends the member anyway.
    nats.connection.isClosed() || nats.connection.isDraining()
      ? undefined
      : serveRetiring(tools, (rule, done) =>
          member.retire(rule, queueCheck.hasDuplicates && !rule.isDryRun ? doubtingRefusals<RetireResult>(done) : done),
        ),
  );
  endings.push(
    () => service.stop(),
    () => subscriptions.set('takesRules', false),
  );
  let isOpen = false;
  member.listeners.on('state', ({ state }) => {
    if (state !== 'joining' && state !== 'serving') streamLifetime.end();
    // The member serves again in each epoch.
    if (state !== 'serving' || isOpen) return;
    isOpen = true;
    service.open();
    endings.push(serveChanges(tools, id, (epoch, change) => member.change(epoch, change)));
    if (isObserver) return;
    subscriptions.set('takesRules', true);
    const onStored = (name: string, sequence: number) => {
      keeper.onStored(name, sequence);
      eraser.onStored(name, sequence);
    };
    endings.push(
      stream.serve({ onStored, check: (request) => keeper.check(request), erasure: () => eraser.erasure() }),
    );
    streamLifetime.run(announcer.run(streamLifetime));
    streamLifetime.run(keeper.run());
    streamLifetime.run(eraser.run());
  });
  member.listeners.on('charge', ({ takesWrites }) => {
    if (takesWrites) announcer.onTakeOver();
    subscriptions.set('isInCharge', takesWrites);
  });
  const problem = problemWithLasting(nats.connection);
  if (problem !== undefined) member.reportLasting(problem, 'short-connection');
  const { fallback } = sqliteDriver();
  if (fallback !== undefined) member.reportLasting(fallback, 'STELE_DRIVER_MISSING');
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
      void member
        .handOverWrites()
        .then(() => within(service.stop(), END_MS))
        .then(() => void member.drain());
      return done;
    },
    done,
  };
}

/** Counts the events of a member and of its connection, until the member ends. */
function observe(
  member: Epochs,
  { settings, dataDir, connection }: Pick<ParsedNodeOptions, 'settings' | 'dataDir' | 'connection'>,
  erasedInStream: () => number | undefined,
  machine: Machine,
  endings: Endings,
): MemberMetrics {
  const metrics = new MemberMetrics({
    status: () => member.status(),
    load: () => member.load(),
    settings,
    build: { version: VERSION, node: process.version, schema: SCHEMA_VERSION },
    disk: () => diskUsageOf(dataDir).catch(() => undefined),
    erasedInStream,
    reusableBytes: promptly(async () => await machine.reusableBytes?.()),
  });
  member.subscribe(metrics.events.hear);
  const pulse = {
    onSilent: (isDropped: boolean) => {
      metrics.onConnection('disconnect');
      if (isDropped) member.report(silentServer(connection), runbookOf('nats-lost'));
      else member.reportLasting(deadConnection(connection), 'nats-lost');
    },
    onHeard: () => metrics.onConnection('reconnect'),
  };
  endings.push(
    followStatus(connection, ({ type }) => metrics.onConnection(type)),
    Pulse.of(connection).watch(pulse),
    followClosed(connection, () => metrics.onConnection('disconnect')),
  );
  return metrics;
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

/** Makes a measurement that waits for commits answer with its last result if it is slow. A disk may hang. */
function promptly<Result>(measure: () => Promise<Result>): () => Promise<Result | undefined> {
  let last: Result | undefined;
  let measuring: Promise<void> | undefined;
  const renew = async () => {
    last = await measure().catch(() => undefined);
    measuring = undefined;
  };
  return async () => {
    measuring ??= renew();
    await within(measuring, MEASURE_MS);
    return last;
  };
}

/** Waits until a promise settles, or `waitMs` have passed. Never rejects. */
async function within(promise: Promise<unknown>, waitMs: number): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const timeUp = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, waitMs);
  });
  await Promise.race([promise.catch(() => undefined), timeUp]);
  clearTimeout(timer);
}

/** Uses the system's randomness, because two processes that start at the same moment must not draw the same session. */
function randomFraction(): number {
  return randomBytes(4).readUInt32BE() / 2 ** 32;
}
