import type { NatsConnection } from 'nats';
import { IS_OUTAGE_LASTING } from '../client/connection.ts';
import { decisionsStreamOf } from '../common/contract/decisions-stream.ts';
import { createOpIds } from '../common/contract/op-ids.ts';
import { subjectsOf } from '../common/contract/subjects.ts';
import { DEFAULT_SETTINGS, type Settings } from '../common/settings.ts';
import { VERSION } from '../common/version.ts';
import { Epochs } from '../node/epochs.ts';
import { createDecisionPublisher } from '../node/nats/decision-publisher.ts';
import { Intake } from '../node/nats/service/intake.ts';
import { type RegisterService, startRegisterService } from '../node/nats/service/service.ts';
import { serveRetiring } from '../node/nats/tools.ts';
import { NatsTransport } from '../node/nats/transport.ts';
import { MemoryStore } from './memory-store.ts';
import { Broker } from './nats/broker.ts';
import { MemoryConnection } from './nats/connection.ts';
import { MemoryStream } from './nats/stream.ts';
import type { OwnConnection } from './process/test-process.ts';
import { inLaterTurn, realTimeMs, StoppableClock } from './real-time.ts';
import type { Backend } from './test-registers.ts';
import { shiftWithMarks } from './time/members-time.ts';

const MEMBER = 'n1';
const HOUR_MS = 3_600_000;
/** The real time after which a test waits for an error rather than for the majority. Test runners stop at five seconds. */
const OUTAGE_MS_MAX = 2_500;

/** The member has no peers and loses no message. So it is idle between requests, and gives none up on a busy machine. */
const SETTINGS: Settings = {
  ...DEFAULT_SETTINGS,
  joinListenMs: 1,
  operationTimeoutMs: HOUR_MS,
  phaseTimeoutMs: HOUR_MS,
  heartbeatMs: HOUR_MS,
  peerSilentMs: 2 * HOUR_MS,
};

/**
 * A cluster of one shipped member, with NATS, the stream of decisions and the store in memory. It loses its majority
 * by freezing: requests wait, and are carried out when it is back.
 */
export class MemoryCluster implements Backend {
  readonly connection: MemoryConnection;
  readonly ready: Promise<RegisterService>;
  /** A process may end while the member is idle, but not while a client waits for an answer. */
  readonly #memberClock = new StoppableClock({ keepsAlive: false });
  readonly #streamClock = new StoppableClock({ keepsAlive: false });
  /** It times the delays that readers ask for, which pass with the time of the test. */
  readonly #delayClock = new StoppableClock({ keepsAlive: false });
  readonly #clientClock = new StoppableClock({ keepsAlive: true });
  readonly #broker = new Broker(inLaterTurn);
  readonly #ofMember: MemoryConnection;
  readonly #stream: MemoryStream;
  readonly #store = new MemoryStore(MEMBER, [MEMBER]);
  #erasedEntries = 0;
  #member: Epochs | undefined;
  /** How far the member's wall clock is ahead of the real one. */
  #aheadMs = 0;
  /** The real time at which the majority was lost. Undefined while it is there. */
  #lostMs: number | undefined;

  constructor() {
    const subjects = subjectsOf();
    const [name, subject] = [decisionsStreamOf(subjects), subjects.decidedOf('>')];
    this.#stream = new MemoryStream(this.#broker, this.#streamClock, name, subject, this.#delayClock);
    this.#ofMember = new MemoryConnection(this.#broker, this.#memberClock);
    this.connection = this.#connectClient();
    this.ready = this.#start();
  }

  async connect(): Promise<OwnConnection> {
    const connection = this.#connectClient();
    return { connection, close: async () => connection.close() };
  }

  async loseMajority(): Promise<void> {
    await this.ready;
    this.#lostMs ??= realTimeMs();
    this.#ofMember.pause();
  }

  async restoreMajority(): Promise<void> {
    await this.ready;
    this.#lostMs = undefined;
    this.#ofMember.resume();
  }

  async shiftTime(byMs: number): Promise<void> {
    await this.ready;
    // A delay that was asked for before now begins before the shift.
    await new Promise<void>(inLaterTurn);
    const shiftMonotonic = () => {
      if (byMs > 0) this.#memberClock.skip(byMs);
    };
    const shift = () => {
      this.#aheadMs += byMs;
      if (byMs > 0) this.#delayClock.skip(byMs);
      shiftMonotonic();
    };
    const isStill = () => this.#ofMember.isPaused || this.#ofMember.isClosed();
    const statuses = () => (this.#member === undefined || isStill() ? [] : [this.#member.status()]);
    await shiftWithMarks({ shift, shiftMonotonic, statuses });
  }

  async close(): Promise<void> {
    this.connection.close();
    const service = await this.ready;
    this.#memberClock.stop();
    this.#streamClock.stop();
    this.#delayClock.stop();
    this.#clientClock.stop();
    // It would wait for ever for requests that are under way.
    void service.stop();
    this.#ofMember.close();
  }

  #connectClient(): MemoryConnection {
    // A busy machine must not fail a test, so only a frozen member lets a request time out.
    const connection = new MemoryConnection(this.#broker, this.#clientClock, () => this.#ofMember.isPaused);
    const isOutageLasting = () => this.#lostMs !== undefined && realTimeMs() - this.#lostMs > OUTAGE_MS_MAX;
    return Object.assign(connection, { [IS_OUTAGE_LASTING]: isOutageLasting });
  }

  async #start(): Promise<RegisterService> {
    // It has all that the transport, the publisher and the service call.
    const connection = this.#ofMember as unknown as NatsConnection;
    const member = new Epochs(SETTINGS, {
      newTransport: () => new NatsTransport({ connection, member: MEMBER, members: [MEMBER], session: 'memory' }),
      store: this.#store,
      clock: this.#memberClock,
      wallClock: () => Math.round(realTimeMs() + this.#aheadMs),
      random: () => Math.random(),
    });
    this.#member = member;
    member.subscribe(createDecisionPublisher({ connection }));
    member.listeners.on('committed', () => this.#eraseStream());
    const serving = new Promise<void>((resolve) => {
      member.listeners.on('state', ({ state }) => state === 'serving' && resolve());
    });
    const keepAlive = this.#clientClock.setTimeout(() => undefined, HOUR_MS);
    member.start();
    const options = { connection, member, settings: SETTINGS, newOpId: createOpIds(), version: VERSION };
    // By this clock no request takes any time, so none waits for a `setImmediate` that the test may have faked.
    const intake = new Intake(() => 0);
    const [service] = await Promise.all([startRegisterService({ ...options, intake }), serving]);
    this.#clientClock.clearTimeout(keepAlive);
    service.open();
    service.takeWrites(true);
    // A reply fails only once the connection is closed.
    const tools = { connection, subjects: subjectsOf(), onFailure: () => undefined };
    serveRetiring(tools, (rule, done) => member.retire(rule, done));
    return service;
  }

  /** Removes the decisions of retired names from the stream, which takes a cluster about a second. */
  #eraseStream(): void {
    const { retired } = this.#store;
    if (this.#erasedEntries === retired.entries) return;
    this.#erasedEntries = retired.entries;
    const { nameIn } = subjectsOf();
    for (const message of this.#stream.messages)
      if (retired.covers(nameIn(message.subject))) this.#stream.remove(message);
  }
}
