import { setup } from 'xstate';
import type { PeerMessage, Respond } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type { Hearing, MemberContext } from './context.ts';
import { Child } from './life.ts';

export interface InChargeInput {
  /** Whether this member is the home, which is in charge whenever it serves. */
  readonly isHome: boolean;
  /** Starts or stops taking the clients' writes. */
  readonly takeWrites: (takes: boolean) => void;
}

export type InChargeEvent =
  /** This member serves. */
  | { type: 'SERVING' }
  /** No member ahead in the succession takes the writes. */
  | { type: 'AHEAD_GONE' }
  /** A member ahead in the succession takes the writes again. */
  | { type: 'AHEAD_BACK' }
  /** This member hears no majority any more. */
  | { type: 'CUT_OFF' }
  /** This member hears a majority again. */
  | { type: 'HEARING' }
  /** This member leaves the writes to others for good. */
  | { type: 'LEAVING' };

/**
 * Decides whether this member takes the clients' writes. For speed, only one member should. Two of them are
 * safe: they are two competing proposers, and round 0 belongs to the home alone.
 */
export const inChargeMachine = setup({
  types: {
    context: {} as InChargeInput,
    events: {} as InChargeEvent,
    input: {} as InChargeInput,
  },
  guards: { isHome: ({ context }) => context.isHome },
  actions: {
    takeWrites: ({ context }) => context.takeWrites(true),
    leaveWrites: ({ context }) => context.takeWrites(false),
  },
}).createMachine({
  id: 'inCharge',
  context: ({ input }) => input,
  initial: 'joining',
  on: { LEAVING: '.left' },
  states: {
    joining: {
      description: 'The member does not serve yet.',
      on: { SERVING: [{ guard: 'isHome', target: 'leading' }, { target: 'following' }] },
    },
    following: {
      description: 'A member ahead in the succession takes the writes.',
      on: { AHEAD_GONE: 'standingIn' },
    },
    standingIn: {
      description: 'No member ahead takes the writes, so this one does, in rounds with both phases.',
      entry: 'takeWrites',
      exit: 'leaveWrites',
      on: { AHEAD_BACK: 'following' },
    },
    leading: {
      description: 'The home takes the writes, and opens registers in round 0.',
      entry: 'takeWrites',
      exit: 'leaveWrites',
      on: { CUT_OFF: 'cutOff' },
    },
    cutOff: {
      description: 'The home hears no majority, so it leaves the writes to a member that does.',
      on: { HEARING: 'leading' },
    },
    left: { description: 'The member has left the writes to others.' },
  },
});

/** A member that is ahead of this one in the succession. */
interface Ahead {
  readonly member: MemberId;
  /** `gone`: it reported that nobody takes the writes, was silent for too long, or is not there. */
  state: 'unknown' | 'up' | 'gone';
  /** The time of the first probe without an answer. */
  waitingSinceMs: number | undefined;
  /** How long it took to answer when it was slow. It fades with every answer. */
  slowestMs: number;
  /** Functions that each stop listening for the answer to one probe. */
  readonly stops: (() => void)[];
}

/** How long the answer to a probe is listened for, however many further probes leave meanwhile. */
const PROBE_LISTEN_MS = 1_200;
/** The least number of probes whose answers are listened for. */
const PROBES_MIN = 8;
/** How many times as long as its slowest answer a member may be silent before it is taken for gone. */
const PATIENCE = 2;
/** The decay of the slowest answer with each further one. It halves in ten seconds. */
const FADING = 0.99;
/** The longest that a leaving member waits for another one to take the writes. */
const HAND_OVER_TIMEOUT_MS = 600;

/**
 * Keeps one member in charge of the clients' writes. Each member probes the nearest one ahead of it that
 * is up, and takes the writes when every member ahead is gone. So the second member watches the home, and
 * the third waits for the second. A member that hears no majority leaves the writes to the others.
 */
export class InCharge {
  readonly child: Child<InChargeEvent>;
  /** Returns whether this member misses the home. A stand-in ahead of it asks, before it replaces the home. */
  missesHome: () => boolean = () => false;
  readonly #context: MemberContext;
  readonly #peers: Hearing;
  /** The members ahead of this one, the nearest first. */
  readonly #ahead: readonly Ahead[];
  #takesWrites = false;
  /** When it last looked at the members ahead, and how long it has stood in for them by then. */
  #watchedMs = 0;
  #standsInMs = 0;
  #isCutOff = false;
  #isServing = false;
  #isLeaving = false;
  #hasStopped = false;
  #handedOver: Promise<void> | undefined;
  /** Called when another member takes the writes while this one leaves. */
  #onSuccessor: () => void = () => undefined;
  #timer: unknown;

  /** @param succession see `protocol/round-zero.ts`. */
  constructor(context: MemberContext, succession: readonly MemberId[], peers: Hearing) {
    this.#context = context;
    this.#peers = peers;
    const place = succession.indexOf(context.self);
    this.#ahead = succession
      .slice(0, place)
      .reverse()
      .map((member) => ({ member, state: 'unknown', waitingSinceMs: undefined, slowestMs: 0, stops: [] }));
    this.child = new Child('inCharge', inChargeMachine, {
      isHome: place === 0,
      takeWrites: (takes: boolean) => this.#takeWrites(takes),
    });
  }

  get takesWrites(): boolean {
    return this.#takesWrites;
  }

  /** How long this member has taken the writes in place of the home without a break; 0 if it does not. */
  get standsInMs(): number {
    return this.#standsInMs;
  }

  /** Whether it stands in for a member that is silent but connected: NATS gives that one a share of the writes. */
  get coversSilent(): boolean {
    const { chargeSilentMs, probeDelayMs } = this.#context.settings;
    // Of a member that is not connected, NATS says so within a round trip.
    return this.#takesWrites && this.#ahead.some((ahead) => this.#silentMs(ahead) >= chargeSilentMs - probeDelayMs);
  }

  /** Starts to watch who takes the writes, once this member serves. */
  start(): void {
    if (this.#isLeaving) return;
    this.#isServing = true;
    this.child.send({ type: 'SERVING' });
    this.#watchAhead();
  }

  /** Handles a message of another member about who takes the writes. */
  hear(message: Extract<PeerMessage, { readonly type: 'probe' | 'charge' }>, respond: Respond): void {
    const isAhead = this.#ahead.some(({ member }) => member === message.sender.member);
    if (message.type === 'probe') {
      const lookedAfter = isAhead ? !this.missesHome() : this.#isLookedAfter();
      // Do not answer while this is unknown: the sender then treats this member as down.
      if (lookedAfter !== undefined) respond(this.#chargeMessage(lookedAfter));
      return;
    }
    if (message.lookedAfter && !isAhead && this.#isServing) this.#context.onCovered?.();
    this.#onCharge(message.sender.member, message.lookedAfter);
    if (message.lookedAfter) this.#onSuccessor();
    else if (this.#takesWrites) respond(this.#chargeMessage());
  }

  /** Hands the writes over. Resolves once another member takes them, or after a timeout. */
  leave(): Promise<void> {
    this.#handedOver ??= this.#handOver().then(() => this.stop());
    return this.#handedOver;
  }

  stop(): void {
    if (this.#hasStopped) return;
    this.#hasStopped = true;
    this.#isLeaving = true;
    this.#isServing = false;
    this.#stopWatching();
    this.child.send({ type: 'LEAVING' });
  }

  #handOver(): Promise<void> {
    const { transport, clock, members } = this.#context;
    this.#isLeaving = true;
    this.#stopWatching();
    if (!this.#isServing) return Promise.resolve();
    if (!this.#takesWrites || members === 1) {
      transport.tell(this.#chargeMessage());
      return Promise.resolve();
    }
    return new Promise((resolve) => {
      const timer = clock.setTimeout(resolve, HAND_OVER_TIMEOUT_MS);
      this.#onSuccessor = () => {
        stop();
        clock.clearTimeout(timer);
        resolve();
      };
      const stop = transport.ask(this.#chargeMessage(), (answer) => {
        if (answer.type !== 'charge' || !this.#peers.trusts(answer.sender)) return;
        if (answer.lookedAfter) this.#onSuccessor();
      });
    });
  }

  #takeWrites(takes: boolean): void {
    this.#takesWrites = takes;
    this.#context.emit({ type: 'charge', takesWrites: takes });
    // Tell the others at once, so that a stand-in steps back without having to probe.
    if (takes) this.#context.transport.tell(this.#chargeMessage());
  }

  /** Returns whether this member or one ahead of it takes the writes; undefined while that is unknown. */
  #isLookedAfter(): boolean | undefined {
    if (this.#isLeaving || this.#isCutOff) return false;
    if (this.#takesWrites || this.#ahead.some(({ state }) => state === 'up')) return true;
    return undefined;
  }

  #chargeMessage(lookedAfter = this.#isLookedAfter() ?? false): PeerMessage {
    return { type: 'charge', sender: this.#context.credentials(), lookedAfter };
  }

  #watchAhead(): void {
    const { clock, settings, rules, members } = this.#context;
    if (!this.#isServing || this.#isLeaving) return;
    clock.clearTimeout(this.#timer);
    // Set the timer first: if a probe throws, the watch must go on, or nobody would stand in.
    if (members > 1) this.#timer = clock.setTimeout(() => this.#watchAhead(), settings.probeDelayMs);
    this.#noteHearing(this.#peers.hearsMajority);
    const near = this.#ahead.findIndex((ahead) => !this.#isGone(ahead));
    const asked = near < 0 ? this.#ahead : this.#ahead.slice(0, near + 1);
    for (const ahead of asked) this.#probe(ahead);
    // The state of the members beyond is out of date.
    for (const ahead of this.#ahead.slice(asked.length)) this.#reset(ahead);
    const isGone = this.#ahead.map(({ state }) => state === 'gone');
    const standsIn = !this.#isCutOff && rules.mustStandIn(isGone, this.#takesWrites);
    this.child.send({ type: standsIn ? 'AHEAD_GONE' : 'AHEAD_BACK' });
    this.#countStandingIn(standsIn && this.#ahead.length > 0);
  }

  #countStandingIn(standsIn: boolean): void {
    const { clock, settings } = this.#context;
    const nowMs = clock.now();
    const passedMs = nowMs - this.#watchedMs;
    this.#watchedMs = nowMs;
    // A process that was suspended does not know who took the writes meanwhile.
    const isUnbroken = standsIn && passedMs < settings.probeDelayMs + settings.peerSilentMs;
    this.#standsInMs = isUnbroken ? this.#standsInMs + passedMs : 0;
  }

  #noteHearing(hearsMajority: boolean): void {
    if (this.#isCutOff !== hearsMajority) return;
    this.#isCutOff = !hearsMajority;
    this.child.send({ type: hearsMajority ? 'HEARING' : 'CUT_OFF' });
  }

  #isGone(ahead: Ahead): boolean {
    const { settings } = this.#context;
    // A busy member is not gone: repeated takeovers would keep both members busier. But an answer may also be slow
    // because this process was suspended, and nobody waits for a member that counts as down.
    const patienceMs = Math.min(PATIENCE * ahead.slowestMs, settings.peerSilentMs);
    const longestMs = Math.max(settings.chargeSilentMs, patienceMs);
    if (this.#silentMs(ahead) >= longestMs - settings.probeDelayMs) ahead.state = 'gone';
    return ahead.state === 'gone';
  }

  #silentMs({ waitingSinceMs }: Ahead): number {
    return waitingSinceMs === undefined ? 0 : this.#context.clock.now() - waitingSinceMs;
  }

  #probe(ahead: Ahead): void {
    const { transport, clock, settings } = this.#context;
    if (ahead.stops.length >= Math.max(PROBES_MIN, PROBE_LISTEN_MS / settings.probeDelayMs)) ahead.stops.shift()?.();
    const askedMs = clock.now();
    ahead.waitingSinceMs ??= askedMs;
    const stop = transport.askOne(
      ahead.member,
      { type: 'probe', sender: this.#context.credentials() },
      (answer) => {
        if (answer.type !== 'charge' || !this.#peers.trusts(answer.sender)) return;
        // Not the time since the last answer: a member that was gone for a minute is not a slow one.
        ahead.slowestMs = Math.max(FADING * ahead.slowestMs, clock.now() - askedMs);
        this.#onCharge(ahead.member, answer.lookedAfter);
      },
      () => this.#onCharge(ahead.member, false),
    );
    ahead.stops.push(stop);
  }

  /** Records whether a member ahead reports the writes as taken. */
  #onCharge(member: MemberId, lookedAfter: boolean): void {
    const ahead = this.#ahead.find((one) => one.member === member);
    if (ahead === undefined) return;
    const before = ahead.state;
    this.#reset(ahead);
    ahead.state = lookedAfter ? 'up' : 'gone';
    if (before !== ahead.state) this.#watchAhead();
  }

  #reset(ahead: Ahead): void {
    for (const stop of ahead.stops.splice(0)) stop();
    ahead.waitingSinceMs = undefined;
    ahead.state = 'unknown';
  }

  #stopWatching(): void {
    this.#standsInMs = 0;
    this.#context.clock.clearTimeout(this.#timer);
    for (const ahead of this.#ahead) this.#reset(ahead);
  }
}
