import { ProtocolBrokenError, SteleError, StoreFailedError } from '../common/contract/errors.ts';
import type { ListRequest, ListResult } from '../common/contract/outcomes.ts';
import type { RetireRequest, RetireResult } from '../common/contract/retirement.ts';
import type { MemberStatus } from '../common/contract/status.ts';
import type { Listener, MemberEvent, MemberState } from '../common/events.ts';
import type { Ports } from '../common/ports.ts';
import { changedSettings, type Settings } from '../common/settings.ts';
import { asError } from '../common/thrown.ts';
import { formatBallot, type MemberId } from '../protocol/ballot.ts';
import { type MembershipChange, NO_EPOCH } from '../protocol/epochs.ts';
import { isFloor } from '../protocol/floor.ts';
import { InvariantError } from '../protocol/invariant.ts';
import { RULES, type Rules } from '../protocol/rules.ts';
import { createRoles } from './assemble-roles.ts';
import { Reconfiguration } from './cluster/change/reconfiguration.ts';
import { Failback } from './cluster/leadership/failback.ts';
import { FloorRaiser } from './cluster/leadership/floor-raiser.ts';
import { HomeWatch } from './cluster/leadership/home-watch.ts';
import { Leadership } from './cluster/leadership/leadership.ts';
import { SlowHome } from './cluster/leadership/slow-home.ts';
import { Peers } from './cluster/peers.ts';
import { PrefixWatch } from './cluster/presence.ts';
import type { ReadWindow } from './follow/read-window.ts';
import type { Source } from './follow/source.ts';
import { Journals } from './journals.ts';
import { type Load, statusOf } from './observe/health.ts';
import { Listeners } from './observe/listeners.ts';
import { Readiness } from './readiness.ts';
import { MarkMover } from './retire/mark-mover.ts';
import { Retirer } from './retire/retirer.ts';
import { RuleLog } from './retire/rule-log.ts';
import { type MemberContext, newContext } from './roles/context.ts';
import { Life } from './roles/life.ts';
import type { Requests } from './roles/requests.ts';
import { Router } from './router.ts';

/**
 * One member of a cluster: an acceptor, a proposer, a learner and a reader that share a transport and a
 * store. It knows nothing of NATS, SQLite or clients.
 */
export class Member {
  /**
   * Resolves with `false` once the member has drained, or with `true` once it continues in another epoch; then its
   * store stays open. Rejects with the error that stopped it otherwise.
   */
  readonly done: Promise<boolean>;
  readonly requests: Requests;
  readonly readiness: Readiness;

  readonly #context: MemberContext;
  readonly #listeners: Listeners;
  readonly #life: Life;
  readonly #peers: Peers;
  readonly #presence: PrefixWatch;
  readonly #roles: ReturnType<typeof createRoles>;
  readonly #leadership: Leadership;
  readonly #slowHome: SlowHome;
  readonly #homeWatch: HomeWatch;
  readonly #journals: Journals;
  readonly #reconfiguration: Reconfiguration;
  readonly #floorRaiser: FloorRaiser;
  readonly #failback: Failback;
  readonly #retirer: Retirer;
  readonly #markMover: MarkMover;
  readonly #router: Router;
  /** Whether listeners believe that this member takes the writes. It may have told them so in an earlier epoch. */
  #isKnownLeader: boolean;
  /** The members ahead of it when it began to take the writes, for as long as it does. */
  #actedFor: readonly MemberId[];
  readonly #changedSettings: MemberStatus['settings'];
  #failure: SteleError | undefined;

  /**
   * @param rules the rules of the protocol. Tests replace one to seed a bug.
   * @param before the `Member` of the previous epoch, which this one replaces.
   */
  constructor(settings: Settings, ports: Ports, rules: Rules = RULES, listeners = new Listeners(), before?: Member) {
    this.#listeners = listeners;
    this.#isKnownLeader = before === undefined ? false : before.#isKnownLeader;
    this.#actedFor = before === undefined ? [] : before.#actedFor;
    this.#changedSettings = changedSettings(settings);
    const onChange = (event: MemberEvent) => this.#onChange(event);
    this.#life = new Life(ports, settings, onChange);
    const fail = (cause: unknown) => this.#fail(asSteleError(cause));
    const context = newContext(
      settings,
      ports,
      rules,
      { life: this.#life, emit: listeners.emit, fail },
      before === undefined ? undefined : before.#context,
    );
    this.#context = context;

    const inOrder = ports.store.identity.members;
    const peers = new Peers(context, (epoch, by) => this.#reconfiguration.onMoved(epoch, by));
    const presence = new PrefixWatch(context, peers, before === undefined ? undefined : before.#presence);
    const slowHome = new SlowHome(context, before === undefined ? undefined : before.#slowHome);
    this.readiness = new Readiness(context, peers, presence, slowHome, before?.readiness);
    const mayActAsLeader = () => this.#mayRelieveHome;
    const homeWatch = new HomeWatch(
      context,
      { peers, mayActAsLeader },
      before === undefined ? undefined : before.#homeWatch,
    );
    const leadership = new Leadership({ ...context, emit: onChange }, inOrder, peers, this.readiness, {
      onChange: () => this.#roles.regions.review(),
      onAnswer: (sender, tookMs) => homeWatch.note(sender, tookMs),
    });

    const roles = createRoles(context, { peers, presence, leadership, readiness: this.readiness }, () =>
      this.#markMover.wake(),
    );
    const { acceptor, learner, proposer, tasks, reader } = roles;
    this.requests = roles.requests;

    const journals = new Journals(context, { peers, presence, acceptor, learner, reader });
    const { catchUp, sourceOf, linkTo, own: journal } = journals;
    const reconfiguration = new Reconfiguration(
      context,
      { peers, presence, leadership, acceptor, proposer, tasks, reader, catchUp, sourceOf, linkTo },
      before === undefined ? undefined : before.#reconfiguration,
    );
    learner.deliverTo({ tasks, reconfiguration });
    this.#router = new Router(
      context,
      { ...roles, peers, presence, leadership, slowHome, journal, reconfiguration },
      inOrder[0],
    );

    this.#floorRaiser = new FloorRaiser(context, { peers, acceptor, proposer, journals: journals.forFloor });
    this.#failback = new Failback(
      context,
      { peers, leadership, catchUp, sourceOf: journals.admittedSourceOf },
      before === undefined ? 'start' : before.#leadership.isRelieved ? 'stood-aside' : 'took-part',
    );
    const ruleLog = new RuleLog(context, { tasks, acceptor, sourceOf: journals.admittedSourceOf });
    this.#retirer = new Retirer(context, ruleLog);
    this.#markMover = new MarkMover(context, ruleLog, leadership);

    this.#life.add(acceptor.child, this.#floorRaiser.child, leadership.child, reconfiguration.child);
    this.#peers = peers;
    this.#presence = presence;
    this.#leadership = leadership;
    this.#slowHome = slowHome;
    this.#homeWatch = homeWatch;
    this.#roles = roles;
    this.#journals = journals;
    this.#reconfiguration = reconfiguration;
    this.done = this.#life.ended.then(() => this.#shutDown());
  }

  start(): void {
    this.#life.start();
    if (this.#life.hasEnded) return;
    this.#context.transport.serve((message, respond) => {
      if (this.#life.hasEnded) return;
      try {
        this.#router.receive(message, (answer) => this.#life.hasEnded || respond(answer));
      } catch (cause) {
        this.#context.fail(cause);
      }
    });
    this.#peers.start();
    this.#failback.start();
    this.#presence.start();
    if (this.#presence.hasServed) this.readiness.watchWhileJoining();
    this.#reconfiguration.start();
    this.#markMover.wake();
    if (this.#context.store.identity.epoch === NO_EPOCH) this.#journals.catchUp.start();
    this.readiness.awaitRules(this.#journals.takeFirstRules);
  }

  /** Lists decided registers, one page at a time: see `Lister`. */
  async list(request: ListRequest): Promise<ListResult> {
    const refusal = this.requests.refusalOfRead();
    if (refusal !== undefined) return refusal;
    try {
      return await this.#journals.lister.list(request);
    } catch (cause) {
      if (!this.#life.hasEnded) this.#context.fail(cause);
      return { outcome: 'refused', code: 503, error: 'This member has stopped: send the same request again.' };
    }
  }

  /** Adds a rule of retirement: see `Retirer`. */
  retire(request: RetireRequest, done: (result: RetireResult) => void): void {
    const refusal = this.requests.refusalOfRead();
    if (refusal === undefined) this.#retirer.retire(request, done);
    else done(refusal);
  }

  /** The journal of this member. */
  get journal(): Source {
    return this.#journals.sourceOf(this.#context.store.identity);
  }

  get readWindow(): ReadWindow {
    return this.#journals.readWindow;
  }

  /** Whether the members are known to be in several regions. */
  get isSpread(): boolean {
    return this.#roles.regions.isSpread;
  }

  /** See `Leadership.isPredecessorUp`. */
  get isPredecessorUp(): boolean {
    return this.#leadership.isPredecessorUp;
  }

  get state(): MemberState {
    return this.#life.state;
  }

  status(): MemberStatus {
    const notReady = this.readiness.failing;
    const slowDiskMs = Math.round(this.#context.disk.speed.slowMs);
    const homeLag = this.#slowHome.lag;
    return statusOf(this.#context.store, {
      state: this.readiness.state,
      takesWrites: this.#leadership.takesWrites,
      ...this.#writePath(),
      pending: this.requests.pending.count,
      settings: this.#changedSettings,
      clash: this.#presence.clash,
      behindMs: this.#journals.catchUp.behindMs,
      savingMs: Math.round(this.#context.disk.waitingMs),
      ...(slowDiskMs > 0 && { slowDiskMs }),
      ...(homeLag !== undefined && { homeLag }),
      ...(notReady.length > 0 && { notReady }),
      ...(this.#context.store.damage !== undefined && { storeDamaged: true }),
      peers: this.#peers.statuses(),
      learners: this.#presence.nonVoters,
      ...this.#retirement(),
      ...(this.#roles.regions.isKnown && this.#region()),
      ...(this.#context.transport.hasDuplicates && { natsDuplicates: true }),
    });
  }

  /** In regions, each member takes the writes of its own clients, and the home is where the operator wants it. */
  get #mayRelieveHome(): boolean {
    const isFit = this.readiness.canServe && this.#context.disk.speed.isQuick;
    return this.#leadership.isNextInLine && isFit && !this.isSpread;
  }

  #region(): Pick<MemberStatus, 'region' | 'natsVersion' | 'takesRegionWrites' | 'peers'> {
    const { transport, distance } = this.#context;
    const { region, serverVersion: natsVersion } = transport;
    const peers = this.#peers.statuses().map((peer) => {
      const roundTripMs = distance.roundTripMs(peer.member);
      return roundTripMs === undefined ? peer : { ...peer, roundTripMs: Math.round(10 * roundTripMs) / 10 };
    });
    const takesRegionWrites = this.#roles.regions.takesWrites && !this.#leadership.takesWrites;
    return {
      peers,
      ...(region !== undefined && { region }),
      ...(natsVersion !== undefined && { natsVersion }),
      ...(takesRegionWrites && { takesRegionWrites }),
    };
  }

  #retirement(): Pick<MemberStatus, 'retirement'> {
    const { retired, erasure } = this.#context.store;
    const { entries, size: rules } = retired;
    return entries === 0 ? {} : { retirement: { entries, rules, ...erasure, markLagMs: this.#markMover.lagMs } };
  }

  /** Returns the fields of the status that apply only at times. NATS repeats the status for each endpoint. */
  #writePath(): Pick<MemberStatus, 'oneRoundTrip' | 'floor'> {
    const { isFastPath, floor } = this.#roles.proposer;
    return {
      ...(this.#leadership.takesWrites && { oneRoundTrip: isFastPath }),
      ...(isFloor(floor) && { floor: formatBallot(floor) }),
    };
  }

  /** Returns the amount of work that is queued in this member. */
  load(): Load {
    const { waiting } = this.#roles.acceptor;
    const { waitingMs: savingMs, speed } = this.#context.disk;
    const { pending, recalls } = this.requests;
    const { behind } = this.#journals.catchUp;
    return {
      pendingBytes: pending.bytes,
      acceptorWaiting: waiting,
      savingMs,
      slowDiskMs: speed.slowMs,
      recalls,
      behind,
    };
  }

  /**
   * Subscribes to the events of the member, the current state first.
   * @returns a function that unsubscribes.
   */
  subscribe(listener: Listener): () => void {
    return this.#listeners.subscribe(listener);
  }

  /** Hands the clients' writes over to another member. Resolves once one takes them, or after a timeout. */
  handOverWrites(): Promise<void> {
    return this.#leadership.handOver();
  }

  /** Stops taking requests, finishes those under way within `drainTimeoutMs`, and closes the store. See `done`. */
  drain(): Promise<boolean> {
    this.#leadership.stop();
    this.requests.drain();
    return this.done;
  }

  /**
   * Stops at once for an outside reason, such as a closed connection. A member that is
   * draining ends without an error.
   */
  abort(error: SteleError): void {
    if (this.state === 'draining') this.#life.send({ type: 'DRAINED' });
    else if (!this.#life.hasEnded) this.#fail(error);
  }

  /**
   * Changes the members, and so begins another epoch.
   * @param epoch the epoch that the caller believes to be current. If it has ended, nothing changes.
   * @returns the reason for a refusal; null if the change is under way.
   */
  change(epoch: number, change: MembershipChange): string | null {
    return this.#reconfiguration.change(epoch, change);
  }

  #fail(error: SteleError): void {
    this.#failure ??= error;
    // Stop this first, while the machines still run, so that the status and the service learn of it.
    this.#leadership.stop();
    // Answer the pending requests now, or their clients would wait for a timeout.
    this.#roles.tasks.handBack();
    this.#roles.reader.handBack();
    this.#life.send({ type: 'FAILED', reason: error.message });
  }

  async #shutDown(): Promise<boolean> {
    this.#context.lifetime.end();
    this.#presence.stop(this.#life.hasMoved);
    if (this.#life.hasMoved) return true;
    // Read the failure first. Work that is still running fails on the closed store, which must not count as one.
    const failure = this.#failure;
    const problem = await this.#context.store.close().then(() => undefined, asSteleError);
    if (failure !== undefined || problem !== undefined) throw failure ?? problem;
    return false;
  }

  /** Reports a change of the state or of who is the leader, and starts the parts that wait until the member serves. */
  #onChange(event: MemberEvent): void {
    const isServing = event.type === 'state' && event.state === 'serving';
    // Announce the member before it takes its first request: another cluster may serve on this prefix.
    if (isServing) this.#presence.serve();
    if (event.type === 'charge') {
      this.#isKnownLeader = event.takesWrites;
      this.#actedFor = event.takesWrites ? this.#leadership.ahead : [];
      this.#floorRaiser.onLeadership(event.takesWrites);
    }
    this.#listeners.emit(event);
    if (isServing && this.#context.isObserver) this.readiness.watchAsObserver();
    if (!isServing || this.#context.isObserver) return;
    this.#roles.reader.start();
    this.#leadership.start(this.#actedFor);
    if (this.#isKnownLeader && !this.#leadership.takesWrites) this.#onChange({ type: 'charge', takesWrites: false });
    this.#roles.regions.start();
    this.#journals.catchUp.start();
  }
}

/**
 * Converts an error to the `SteleError` that the member stops with. A broken invariant gets a class of its
 * own, so that an operator does not search the disk for a bug in stele.
 */
export function asSteleError(error: unknown): SteleError {
  if (error instanceof SteleError) return error;
  const what = asError(error).message;
  if (error instanceof InvariantError) {
    return new ProtocolBrokenError(
      `The member stops, because a rule of the protocol was found broken: ${what} What was decided stays on the disks. Report it with this message and the member's log; the other members go on.`,
      error,
    );
  }
  return new StoreFailedError(`The member stops, because it cannot trust its own state any more: ${what}`, error);
}
