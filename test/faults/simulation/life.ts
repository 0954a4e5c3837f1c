import type { Clock } from '../../../src/common/ports.ts';
import type { AnyPoint } from './aim.ts';
import type { Disk } from './disk.ts';
import type { Moment } from './timeline.ts';
import type { Votes } from './votes.ts';
import type { World } from './world.ts';

interface Timer {
  isSet: boolean;
  readonly moment: Moment;
}

/** What a life needs to know of the machine that it is lived on. */
interface LivesOn {
  readonly address: string;
  readonly member: string;
  readonly votes: Votes;
  /** Which of the simulated clusters, whatever their names. */
  readonly cluster: string;
  readonly clockJumps: number;
}

/**
 * One life of a member, from a start to a crash: what stands between its code and the world. Once it is over nothing that
 * its code still does has any effect; while it is paused, all that would reach its code waits.
 */
export class Life {
  /** The epoch that its messages name. Its disk enters the next one first, while the last votes are being answered. */
  announcedEpoch = 0;
  /** Of its host: that of another cluster may run a member of the same id. */
  readonly address: string;
  readonly member: string;
  /** What is chosen in its cluster. */
  readonly votes: Votes;
  readonly cluster: string;
  /** How often its clock has jumped. */
  readonly clockJumps: () => number;
  /** Whether it runs on the disk that holds all that its member ever saved. */
  readonly isGenuine: boolean;
  readonly clock: Clock;
  isAlive = true;
  /** Until its member has stopped or failed: from then on it takes in nothing more. */
  isOpen = true;
  /** Whether it notes what others tell of themselves: not on its way from one epoch to the next. */
  isListening = true;
  /** Whether clients reach it. A member that leaves stops its service first, and never starts it again. */
  hasService = true;
  /** Whether a commit failed. Nothing is saved after it, also if its member was about to leave in order. */
  hasFailedCommit = false;
  /** The address whose answer it took in last. */
  partner: string | undefined;
  /** Tells the world that its code has reached a named point. */
  readonly reach = (point: AnyPoint): void => this.#world.onReached(this, point);
  readonly #disk: Disk;
  readonly #world: World;
  /** Called when it dies in the middle of a turn. */
  readonly #onDeath: () => void;
  #isPaused = false;
  #backlog: (() => void)[] = [];
  #effectsLeft = Number.POSITIVE_INFINITY;

  constructor(world: World, host: LivesOn, disk: Disk, clockOffsetMs: () => number, onDeath: () => void) {
    this.#world = world;
    this.address = host.address;
    this.member = host.member;
    this.votes = host.votes;
    this.cluster = host.cluster;
    this.clockJumps = () => host.clockJumps;
    this.isGenuine = disk.isGenuine;
    this.#disk = disk;
    this.#onDeath = onDeath;
    const { timeline } = world;
    this.clock = {
      now: () => timeline.nowMs + clockOffsetMs(),
      setTimeout: (callback, delayMs) => {
        const timer: Timer = { isSet: true, moment: this.plan(delayMs, () => timer.isSet && callback()) };
        return timer;
      },
      // It may be due already, and wait for the end of a pause.
      clearTimeout: (timer: Timer | undefined) => {
        if (timer === undefined) return;
        timer.isSet = false;
        timeline.cancel(timer.moment);
      },
    };
  }

  /** That of its member: it rises as the member enters an epoch. */
  get incarnation(): number {
    return this.#disk.incarnation;
  }

  /** The epoch that its member votes in. */
  get epoch(): number {
    return this.#disk.epoch;
  }

  toString(): string {
    return `${this.address}/${this.incarnation}`;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Plans what its code is to do later, unless it is over by then. */
  plan(delayMs: number, run: () => void): Moment {
    return this.#world.timeline.plan(delayMs, () => this.enter(run));
  }

  /** Lets its code run: now, on its return from a pause, or never. */
  enter(run: () => void): void {
    if (!this.isAlive) return;
    if (this.#isPaused) {
      this.#backlog.push(run);
      return;
    }
    try {
      run();
    } catch (error) {
      this.#world.onThrown(this, error);
    }
  }

  /** Asked before everything that its code does to the world: whether that still has an effect. */
  isTurnOn(): boolean {
    if (!this.isAlive) return false;
    this.#effectsLeft -= 1;
    if (this.#effectsLeft > 0) return true;
    this.end();
    this.#onDeath();
    return false;
  }

  /** It dies in the middle of what it does, after so many more effects. */
  endAfter(effects: number): void {
    this.#effectsLeft = effects;
  }

  end(): void {
    this.isAlive = false;
    this.#backlog = [];
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    const backlog = this.#backlog;
    this.#backlog = [];
    for (const run of backlog) this.plan(0, run);
  }
}
