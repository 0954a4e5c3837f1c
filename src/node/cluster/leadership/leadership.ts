import type { PeerMessage, Respond } from '../../../common/ports.ts';
import type { Cancel } from '../../../common/timing/lifetime.ts';
import { OpenRequests } from '../../../common/timing/open-requests.ts';
import { RecentPeak } from '../../../common/timing/recent-peak.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import type { Credentials } from '../../../protocol/membership.ts';
import { askPeer, askPeers } from '../../roles/ask-peers.ts';
import { Child } from '../../roles/child.ts';
import type { Hearing, MemberContext } from '../../roles/context.ts';
import { type LeadershipEvent, type LeadershipState, leadershipMachine, TAKING_WRITES } from './leadership-machine.ts';

interface Peers extends Hearing {
  /** Called when a member ahead begins to count as gone because it is silent. */
  suspect?(member: MemberId): void;
}

interface Readiness {
  readonly canServe: boolean;
  readonly isStranded?: boolean;
  readonly isLagging?: boolean;
}

interface Callbacks {
  /** Called when the machine has entered a state. */
  readonly onChange?: () => void;
  /** Called with each answer to a probe. */
  readonly onAnswer?: (sender: Credentials, tookMs: number) => void;
}

/** A member that is ahead of this one in the succession. */
interface Ahead {
  readonly member: MemberId;
  /** `gone`: it reported that nobody takes the writes, was silent for too long, or is not there. */
  state: 'unknown' | 'up' | 'gone';
  /** The time of the first probe without an answer. */
  waitingSinceMs: number | undefined;
  /** The time of its last answer to a probe, unless NATS has said since that it is not there. */
  answeredMs: number | undefined;
  /** How long it may be silent, given its slowest recent answer to a probe. */
  readonly patience: RecentPeak;
  /** The probes since its last answer. */
  readonly probes: OpenRequests;
}

/** The least number of probes whose answers a member waits for. It waits for each until a peer would count as down. */
const PROBES_MIN = 8;
/** The time after which a slow answer extends a member's timeout only half as much. */
const PATIENCE_HALF_LIFE_MS = 10_000;

/**
 * Keeps one leader, which takes the clients' writes. Each member probes the nearest one ahead of it that is up, and
 * takes the writes when every member ahead is gone. So the second member watches the home, and the third watches the
 * second.
 *
 * A member that cannot serve (see `healthOf`) reports itself as gone, so that another one acts as leader. It withdraws from
 * all requests once it learns of such a member, and no sooner: if nobody took the writes, NATS would tell clients that
 * nothing was started, while an earlier attempt of the same write may still win.
 *
 * A member also reports itself as gone while it stands aside: see `setLeftBehind` and `setReturning`.
 */
export class Leadership {
  readonly child: Child<LeadershipEvent>;
  readonly #context: MemberContext;
  readonly #peers: Peers;
  readonly #readiness: Readiness;
  readonly #onAnswer: Callbacks['onAnswer'];
  /** The members ahead of this one, the nearest first. */
  readonly #ahead: readonly Ahead[];
  /** Resolves once this member has left the writes to others. */
  readonly #left = Promise.withResolvers<void>();
  /** The requests of `#askWhoTakes`. */
  readonly #questions: OpenRequests;
  /** The state of the machine, which alone sets it. */
  #state: LeadershipState = 'joining';
  /** The last time at which a member that can serve answered that it takes the writes. */
  #takenElsewhereMs = Number.NEGATIVE_INFINITY;
  /** The questions since that answer; infinite while this member can serve. */
  #unanswered = Number.POSITIVE_INFINITY;
  /** How long that member may be silent, given its slowest recent answer. */
  readonly #takerPatience: RecentPeak;
  /** The time since which this member has been copying from a later epoch. */
  #leftBehindMs: number | undefined;
  #isReturning = false;
  /** Whether this member has last taken the writes back from one that still answered. */
  #tookBack = false;
  #cancelNextWatch: Cancel | undefined;

  /** @param succession see `protocol/succession.ts`. */
  constructor(
    context: MemberContext,
    succession: readonly MemberId[],
    peers: Peers,
    readiness: Readiness,
    { onChange, onAnswer }: Callbacks = {},
  ) {
    this.#onAnswer = onAnswer;
    this.#context = context;
    this.#peers = peers;
    this.#readiness = readiness;
    const openMax = Math.max(PROBES_MIN, Math.ceil(context.settings.peerSilentMs / context.settings.probeDelayMs));
    this.#questions = new OpenRequests(openMax);
    this.#takerPatience = new RecentPeak(context.clock, PATIENCE_HALF_LIFE_MS);
    const place = succession.indexOf(context.self);
    this.#ahead = succession
      .slice(0, place)
      .reverse()
      .map((member) => ({
        member,
        state: 'unknown',
        waitingSinceMs: undefined,
        answeredMs: undefined,
        patience: new RecentPeak(context.clock, PATIENCE_HALF_LIFE_MS),
        probes: new OpenRequests(openMax),
      }));
    const onEnter = (state: LeadershipState) => {
      this.#onEnter(state);
      onChange?.();
    };
    this.child = new Child('leadership', leadershipMachine, { isHome: place === 0, onEnter });
  }

  get takesWrites(): boolean {
    return TAKING_WRITES.has(this.#state);
  }

  /** Whether this member takes the writes, or would if it were its turn. */
  get isAvailable(): boolean {
    return this.takesWrites || this.#state === 'following';
  }

  /** Whether this member takes the writes if the home does not. */
  get isNextInLine(): boolean {
    return this.isAvailable && this.#ahead.slice(0, -1).every(({ state }) => state === 'gone');
  }

  /** Whether another member leads in place of this one, because it is a returning home or has been copying for a while. */
  get isRelieved(): boolean {
    const { clock, settings } = this.#context;
    const copyingMs = this.#leftBehindMs === undefined ? 0 : clock.now() - this.#leftBehindMs;
    return this.#isReturning || copyingMs >= settings.chargeSilentMs;
  }

  /** A member that copies keeps the writes that it has until an acting leader notices its silence. Most copies end sooner. */
  get #standsAside(): boolean {
    return this.isRelieved || (this.#leftBehindMs !== undefined && !this.takesWrites);
  }

  /** Whether the member from which this one has last taken the writes lives on, as after a step aside or a pause. */
  get isPredecessorUp(): boolean {
    const { clock, settings } = this.#context;
    const answers = ({ answeredMs }: Ahead) =>
      answeredMs !== undefined && clock.now() - answeredMs < settings.heartbeatMs;
    return this.#ahead.length === 0 ? this.#tookBack : this.#ahead.every(answers);
  }

  /** The members ahead of this one. */
  get ahead(): MemberId[] {
    return this.#ahead.map(({ member }) => member);
  }

  /**
   * Starts to watch who takes the writes, once this member serves.
   * @param gone the members that it replaced as leader in the previous epoch. It goes on until they answer, since a write
   * without a reply subject is lost while nobody subscribes.
   */
  start(gone: readonly MemberId[] = []): void {
    for (const ahead of this.#ahead) if (ahead.state === 'unknown' && gone.includes(ahead.member)) ahead.state = 'gone';
    this.child.send({ type: this.#standsAside ? 'STAND_ASIDE' : 'SERVING' });
    this.#watchAhead();
  }

  /** Sets whether this member copies from a later epoch. The members of that epoch ignore its probes and proposals. */
  setLeftBehind(isLeftBehind: boolean): void {
    this.#leftBehindMs = isLeftBehind ? (this.#leftBehindMs ?? this.#context.clock.now()) : undefined;
  }

  /** Sets whether this home leaves the writes to its acting leader for now: see `Failback`. */
  setReturning(isReturning: boolean): void {
    if (isReturning === this.#isReturning) return;
    this.#isReturning = isReturning;
    this.#watchAhead();
  }

  /** Handles a message of another member about who takes the writes. */
  hear(message: Extract<PeerMessage, { readonly type: 'probe' | 'charge' }>, respond: Respond): void {
    if (message.type === 'probe') {
      const hasWriter = this.#hasWriter();
      // Do not answer while this is unknown: the sender then treats this member as down.
      if (hasWriter !== undefined) respond(this.#leadershipMessage(hasWriter));
      return;
    }
    this.#onLeadership(message.sender.member, message.hasWriter);
    if (message.hasWriter && this.#state === 'handingOver') this.child.send({ type: 'WRITES_TAKEN' });
    if (!message.hasWriter && this.takesWrites) respond(this.#leadershipMessage());
  }

  /** Hands the writes over. Resolves once another member takes them, or after a timeout. */
  handOver(): Promise<void> {
    const { transport, members } = this.#context;
    if (this.#state === 'joining') this.stop();
    if (!this.#isWatching) return this.#left.promise;
    this.#stopWatching();
    if (this.takesWrites && members > 1 && this.#peers.hearsMajority) {
      this.child.send({ type: 'HAND_OVER' });
      this.#askWhoTakes();
    } else {
      this.stop();
      transport.tell(this.#leadershipMessage());
    }
    return this.#left.promise;
  }

  /** Gives up the writes at once. A member calls it before it ends, so that its service learns of it. */
  stop(): void {
    this.#stopWatching();
    this.child.send({ type: 'LEAVING' });
    // At the end of an epoch the machine has already stopped, and the service keeps its subscription to writes.
    this.#left.resolve();
  }

  get #isWatching(): boolean {
    return !this.#context.life.hasEnded && !['joining', 'handingOver', 'left'].includes(this.#state);
  }

  #onEnter(state: LeadershipState): void {
    const { clock, settings } = this.#context;
    const tookWrites = this.takesWrites;
    if (state === 'leading') this.#tookBack = clock.now() - this.#takenElsewhereMs < settings.chargeSilentMs;
    this.#state = state;
    const { takesWrites } = this;
    if (takesWrites !== tookWrites) this.#context.emit({ type: 'charge', takesWrites });
    // Tell the others at once, so that an acting leader steps back without having to probe.
    if (takesWrites && !tookWrites) this.#context.transport.tell(this.#leadershipMessage());
    if (state !== 'left') return;
    this.#stopWatching();
    this.#left.resolve();
  }

  /** Returns whether this member or one ahead of it takes the writes and can decide them; undefined if unknown. */
  #hasWriter(): boolean | undefined {
    if (this.#state === 'joining') return undefined;
    if (!this.#isWatching || this.#state === 'standingAside' || !this.#readiness.canServe) return false;
    if (this.takesWrites || this.#ahead.some(({ state }) => state === 'up')) return true;
    return undefined;
  }

  #leadershipMessage(hasWriter = this.#hasWriter() ?? false): Extract<PeerMessage, { readonly type: 'charge' }> {
    return { type: 'charge', sender: this.#context.credentials(), hasWriter };
  }

  #watchAhead(): void {
    const { lifetime, settings, rules, members } = this.#context;
    if (!this.#isWatching) return;
    this.#cancelNextWatch?.();
    // Set the timer first: if a probe throws, the watch must go on, or nobody would act as leader.
    if (members > 1) this.#cancelNextWatch = lifetime.after(settings.probeDelayMs, () => this.#watchAhead());
    const { canServe } = this.#readiness;
    if (canServe) this.#unanswered = Number.POSITIVE_INFINITY;
    else this.#askWhoTakes();
    const isWithdrawn = !canServe && this.#isTakenElsewhere();
    this.#context.withdraw?.(isWithdrawn);
    if (this.#standsAside) {
      this.child.send({ type: 'STAND_ASIDE' });
      for (const ahead of this.#ahead) this.#reset(ahead);
      return;
    }
    if (this.#state === 'standingAside') this.child.send({ type: 'NEEDED' });
    if (isWithdrawn) this.child.send({ type: 'CUT_OFF' });
    else if (this.#state === 'cutOff') this.child.send({ type: 'NEEDED' });
    const near = this.#ahead.findIndex((ahead) => !this.#isGone(ahead));
    const asked = near < 0 ? this.#ahead : this.#ahead.slice(0, near + 1);
    for (const ahead of asked) this.#probe(ahead);
    // Members further ahead are not probed, so their state would go stale.
    for (const ahead of this.#ahead.slice(asked.length)) this.#reset(ahead);
    const isGone = this.#ahead.map(({ state }) => state === 'gone');
    const isActingLeader = rules.mustActAsLeader(isGone, this.takesWrites);
    this.child.send({ type: isActingLeader ? 'AHEAD_GONE' : 'AHEAD_BACK' });
  }

  /** Tells the others that this member cannot decide writes. A member that takes them answers. */
  #askWhoTakes(): void {
    const { transport, clock } = this.#context;
    const askedMs = clock.now();
    this.#unanswered += 1;
    const stop = askPeers(transport, this.#peers, this.#leadershipMessage(false), (answer) => {
      if (!answer.hasWriter) return;
      this.#takenElsewhereMs = clock.now();
      this.#unanswered = 0;
      this.#takerPatience.note(clock.now() - askedMs);
      this.child.send({ type: 'WRITES_TAKEN' });
    });
    this.#questions.add(stop);
  }

  /** Returns whether others take the writes. A member that cannot ask them has to assume so. */
  #isTakenElsewhere(): boolean {
    const { transport, clock, settings } = this.#context;
    if (transport.isDenied || this.#readiness.isStranded) return true;
    // A slow home counts its questions: after each of its own pauses, the last answer is old by the clock.
    const { isLagging } = this.#readiness;
    const silentMs = isLagging ? this.#unanswered * settings.probeDelayMs : clock.now() - this.#takenElsewhereMs;
    return silentMs < this.#silentMsMax(this.#takerPatience);
  }

  #isGone(ahead: Ahead): boolean {
    const { settings } = this.#context;
    const longestMs = this.#silentMsMax(ahead.patience);
    if (ahead.state !== 'gone' && this.#silentMs(ahead) >= longestMs - settings.probeDelayMs) {
      ahead.state = 'gone';
      this.#peers.suspect?.(ahead.member);
    }
    return ahead.state === 'gone';
  }

  /**
   * Waits longer for a member that has been slow, because moving the writes back and forth adds to its load, and each new
   * floor beats its rounds. The wait is capped, because a suspension of this process also looks like a slow answer.
   */
  #silentMsMax({ timeoutMs }: RecentPeak): number {
    const { chargeSilentMs, peerSilentMs } = this.#context.settings;
    return Math.max(chargeSilentMs, Math.min(timeoutMs, peerSilentMs));
  }

  #silentMs({ waitingSinceMs }: Ahead): number {
    return waitingSinceMs === undefined ? 0 : this.#context.clock.now() - waitingSinceMs;
  }

  #probe(ahead: Ahead): void {
    const { transport, clock } = this.#context;
    const askedMs = clock.now();
    ahead.waitingSinceMs ??= askedMs;
    const stop = askPeer(
      transport,
      this.#peers,
      ahead.member,
      { type: 'probe', sender: this.#context.credentials() },
      (answer) => {
        // Measure from this probe, not from the last answer: a member that was down for a minute is not slow.
        ahead.patience.note(clock.now() - askedMs);
        ahead.answeredMs = clock.now();
        this.#onAnswer?.(answer.sender, clock.now() - askedMs);
        this.#onLeadership(ahead.member, answer.hasWriter);
      },
      () => {
        ahead.answeredMs = undefined;
        this.#onLeadership(ahead.member, false);
      },
    );
    ahead.probes.add(stop);
  }

  /** Records whether a member ahead reports the writes as taken. */
  #onLeadership(member: MemberId, hasWriter: boolean): void {
    const ahead = this.#ahead.find((one) => one.member === member);
    if (ahead === undefined) return;
    const before = ahead.state;
    // A home that has stepped aside keeps saying so. The probes that are under way still show how slow it is.
    if (before === 'gone' && !hasWriter) return;
    this.#reset(ahead);
    ahead.state = hasWriter ? 'up' : 'gone';
    if (before !== ahead.state) this.#watchAhead();
  }

  #reset(ahead: Ahead): void {
    ahead.probes.clear();
    ahead.waitingSinceMs = undefined;
    ahead.state = 'unknown';
  }

  #stopWatching(): void {
    this.#cancelNextWatch?.();
    this.#questions.clear();
    for (const ahead of this.#ahead) this.#reset(ahead);
  }
}
