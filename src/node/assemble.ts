import { randomBytes, randomUUID } from 'node:crypto';
import type { NatsConnection } from 'nats';
import { followClosed, followStatus } from '../contract/connection-status.ts';
import { SteleError } from '../contract/errors.ts';
import { createOpIds } from '../contract/names.ts';
import { Pulse } from '../contract/pulse.ts';
import { runbookOf } from '../contract/runbook.ts';
import type { MemberStatus } from '../contract/status.ts';
import { subjectsOf } from '../contract/subjects.ts';
import { asError } from '../contract/thrown.ts';
import { sharedNow } from '../contract/trace.ts';
import { clockOf } from '../contract/way-in.ts';
import type { Listener } from '../events.ts';
import { StreamKeeper } from '../follow/stream-keeper.ts';
import { connectionClosed, deadConnection, problemWithLasting, silentServer } from '../nats/connection.ts';
import { NatsDecisionsStream } from '../nats/decisions-stream.ts';
import { Denials } from '../nats/denials.ts';
import { createPassOn } from '../nats/pass-on.ts';
import { KeptService } from '../nats/service/kept-service.ts';
import { SharedWrites } from '../nats/service/service.ts';
import { serveChanges, serveTrace } from '../nats/tools.ts';
import { type Garbage, NatsTransport } from '../nats/transport.ts';
import { type Health, healthOf } from '../observe/health.ts';
import { MemberMetrics } from '../observe/metrics.ts';
import { Tracer } from '../observe/tracer.ts';
import type { FindInStream, Store } from '../ports.ts';
import { NO_EPOCH } from '../protocol/epochs.ts';
import { isHome } from '../protocol/round-zero.ts';
import type { Settings } from '../settings.ts';
import { watchDeletion } from '../store/deletion.ts';
import { diskUsageOf } from '../store/files.ts';
import { SCHEMA_VERSION } from '../store/sqlite/schema.ts';
import { StreamPositionFile } from '../store/stream-position.ts';
import { VERSION } from '../version.ts';
import { Epochs } from './epochs.ts';
import { asSteleError } from './member.ts';

/** A member in this process. */
export interface SteleNode {
  /** Returns the current status of the member. */
  status(): MemberStatus;
  /** Returns the health of the member, for the probes of a supervisor. */
  health(): Health;
  /**
   * Returns the metrics of the member in the text format of Prometheus, to be served as
   * `text/plain; version=0.0.4`. You can append them to other metrics. `docs/METRICS.md` explains them.
   */
  metrics(): Promise<string>;
  /**
   * Subscribes to the events of the member, the current state first. The first call comes soon after this
   * returns. An error of the listener does not affect the member: see `Listener`.
   * @returns a function that unsubscribes.
   */
  subscribe(listener: Listener): () => void;
  /**
   * Refuses new requests, completes those in progress, and closes the store. The connection stays open. The
   * promise settles as `done` does, within `drainTimeoutMs` and two seconds, whatever state NATS is in.
   */
  drain(): Promise<void>;
  /**
   * Resolves once the member has drained. Rejects with a `SteleError` if it had to stop. You can
   * ignore it: it never causes an unhandled rejection.
   */
  readonly done: Promise<void>;
}

/** The time for the service to end before the member drains, and for all parts after that. */
const END_MS = 450;

/** The parsed options of a node. */
interface ParsedNodeOptions {
  readonly connection: NatsConnection;
  readonly prefix: string;
  readonly dataDir: string;
  readonly settings: Settings;
  readonly store: Store;
  readonly isObserver: boolean;
}

/** How the parts end that have started so far. They end together, when the member does or when its start fails. */
export type Endings = (() => unknown)[];

export async function endAll(endings: Endings): Promise<void> {
  await within(Promise.allSettled(endings.map(async (end) => await end())), END_MS);
}

/** Connects a member to its store, to NATS and to its listeners, and starts it. */
export async function assemble(
  { store, dataDir, settings, isObserver, ...nats }: ParsedNodeOptions,
  endings: Endings,
): Promise<SteleNode> {
  const { member: id, storeId } = store.identity;
  const denials = new Denials({
    ...nats,
    member: id,
    isObserver,
    onDenied: (what) => member.reportLasting(what, 'nats-denies'),
  });
  endings.push(() => denials.stop());
  let transport: NatsTransport | undefined;
  const closeTransport = async () => await transport?.close();
  const tracer: Tracer = new Tracer({ store, nowMs: sharedNow, subscribe: (listener) => member.subscribe(listener) });
  const newTransport = () => {
    void closeTransport();
    const { members, epoch } = store.identity;
    // A learner may run under the name of a member that it is to replace, and that one answers.
    const answersTools = isObserver || epoch !== NO_EPOCH;
    const session = randomUUID();
    transport = new NatsTransport({ ...nats, member: id, members, session, answersTools, tracer, ...listening });
    return transport;
  };
  const onGarbage = ({ subject, reason }: Garbage) => {
    metrics.nats.dropped += 1;
    if (reason !== undefined) {
      member.report(`A message on ${subject} was dropped: ${reason}`, runbookOf('message-dropped'));
    }
  };
  // A member that threw half way through a step must not vote on. The process that embeds it lives on.
  const onBroken = (error: unknown) => member.current.abort(asSteleError(error));
  const clock = clockOf(onBroken);
  const listening = { onGarbage, onBroken, isDenied: () => denials.isBetweenMembers };
  endings.push(closeTransport);
  const timeoutMs = settings.operationTimeoutMs;
  const passOn = isObserver ? createPassOn({ ...nats, member: id, timeoutMs, onFailure: onBroken }) : undefined;
  const findInStream: FindInStream = (...asked) => keeper.find(...asked);
  const shared = new SharedWrites(nats.connection);
  const ports = { store, clock, random: randomFraction, passOn, findInStream, onCovered: () => shared.expect() };
  const member = new Epochs(settings, { newTransport, ...ports });
  const onFailure = (error: unknown) => {
    const runbook = error instanceof SteleError ? error.runbook : undefined;
    member.report(asError(error).message, runbook);
  };
  const metrics = observe(member, { settings, dataDir, connection: nats.connection }, endings);
  const stream = new NatsDecisionsStream({
    ...nats,
    member: id,
    counts: metrics.nats,
    onFailure,
    onGarbage,
    onRefused: (why) => member.report(why, runbookOf('stream-refuses')),
    isDenied: () => denials.isOfStream,
  });
  member.subscribe(stream.publisher);
  const keeper = new StreamKeeper({
    store,
    source: (pull, filter) => member.current.journal(pull, filter),
    stream,
    clock,
    read: (name, done) => member.read(name, done),
    positions: new StreamPositionFile(dataDir, storeId),
    isHome: () => isHome(id, store.identity.members),
  });
  endings.push(
    followStatus(nats.connection, ({ type }) => {
      if (type === 'reconnect') keeper.onGap();
    }),
  );
  endings.push(watchDeletion(dataDir, (error) => member.current.abort(error)));
  const tools = { connection: nats.connection, subjects: subjectsOf(nats.prefix), onFailure };
  endings.push(serveTrace(tools, tracer, (samples) => metrics.reportOf(samples, sharedNow())));
  const service = await KeptService.start({
    ...nats,
    member,
    tracer,
    shared,
    coversSilent: () => member.current.coversSilent,
    isObserver,
    settings,
    newOpId: createOpIds(),
    version: VERSION,
    counterOf: metrics.requests.counterOf,
    onFailure,
    onRefused: (error) => member.current.abort(error),
  });
  endings.push(() => service.stop());
  let isOpen = false;
  member.listeners.on('state', ({ state }) => {
    if (state !== 'joining' && state !== 'serving') keeper.stop();
    // The member serves again in each epoch.
    if (state !== 'serving' || isOpen) return;
    isOpen = true;
    service.open();
    endings.push(serveChanges(tools, id, (epoch, change) => member.change(epoch, change)));
    if (isObserver) return;
    endings.push(stream.serve(keeper));
    void keeper.run();
  });
  member.listeners.on('charge', ({ takesWrites }) => service.takeWrites(takesWrites));
  const problem = problemWithLasting(nats.connection);
  if (problem !== undefined) member.reportLasting(problem, 'short-connection');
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
    health: () => healthOf(member.status(), member.load(), metrics.nats.isConnected),
    metrics: () => metrics.text(),
    subscribe: (listener) => member.subscribe(listener),
    drain: () => {
      isLeaving = true;
      void member.current
        .leaveWrites()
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
  endings: Endings,
): MemberMetrics {
  const metrics = new MemberMetrics({
    status: () => member.status(),
    load: () => member.load(),
    settings,
    build: { version: VERSION, node: process.version, schema: SCHEMA_VERSION },
    disk: () => diskUsageOf(dataDir).catch(() => undefined),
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
