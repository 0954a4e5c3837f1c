import { NO_EPOCH } from '../../../src/protocol/epochs.ts';
import type { Dice } from './dice.ts';
import type { Disk } from './disk.ts';
import type { Host } from './host.ts';
import type { World } from './world.ts';

/** Those who may ever be members: enough for the largest cluster to become another one. */
const NAMES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'];
/** Fewer do not bear the loss of a disk. */
const MEMBERS_MIN = 3;
const MEMBERS_MAX = 5;
/** How often an operator asks for the members that are wanted, until there are. */
const ASK_MEAN_MS = 500;

/** Who the members are, and an operator who wants others: more, fewer, or several others at once. */
export class Roster {
  /** The stores that an operator removes in order to add them again. They are restarted if they stop meanwhile. */
  readonly retried = new Set<Disk>();
  readonly #world: World & { readonly hosts: Host[] };
  readonly #dice: Dice;
  readonly #newHost: (member: string, dice: Dice) => Host;
  /** Those who were taken out. They may come back, on another disk. */
  readonly #dismissed: Host[] = [];
  #wanted: readonly string[] | undefined;

  constructor(world: World & { readonly hosts: Host[] }, dice: Dice, newHost: (member: string, dice: Dice) => Host) {
    this.#world = world;
    this.#dice = dice;
    this.#newHost = newHost;
  }

  /** The members of the latest epoch, the home first. */
  get members(): readonly string[] {
    return this.#latest.members;
  }

  /** The latest epoch of which any member votes. */
  get epoch(): number {
    return this.#latest.epoch;
  }

  get home(): Host {
    const home = this.#world.hosts.find(({ member }) => member === this.members[0]);
    if (home === undefined) throw new Error('There is no member.');
    return home;
  }

  /** Whether all hosts vote in one epoch, and are the members that are wanted. */
  get isSettled(): boolean {
    const { hosts } = this.#world;
    const isOneEpoch = hosts.every(({ genuine }) => genuine.epoch === this.#latest.epoch && !genuine.isSealed);
    return isOneEpoch && this.retried.size === 0 && (this.#wanted === undefined || this.#isNamed(this.#wanted));
  }

  /** Whether an operator still asks for other members. */
  get isAsking(): boolean {
    return this.#wanted !== undefined || this.retried.size > 0;
  }

  /** For people. */
  get wanted(): string {
    return `members ${this.members}, wanted ${this.#wanted ?? 'no others'}`;
  }

  diskOf(storeId: string): Disk | undefined {
    const disks = [...this.#world.hosts, ...this.#dismissed].flatMap((host) => host.disks);
    return disks.find((disk) => disk.storeId === storeId);
  }

  /** An operator wants other members from now on. Enough of the present ones are among them to take over what they hold. */
  change(): void {
    const { hosts, count, trace } = this.#world;
    const isFounded = hosts.every(({ genuine, isHealthy }) => genuine.enrolled && isHealthy);
    if (!isFounded || !this.isSettled) return;
    const present = this.members;
    const size = MEMBERS_MIN + this.#dice.below(MEMBERS_MAX - MEMBERS_MIN + 1);
    const continuingMin = Math.min(minorityOf(present.length), minorityOf(size)) + 1;
    const continuing = continuingMin + this.#dice.below(Math.min(present.length, size) - continuingMin + 1);
    const stay = this.#dice.shuffle(present).slice(0, continuing);
    const others = NAMES.filter((name) => !present.includes(name));
    const join = this.#dice.shuffle(others).slice(0, size - continuing);
    this.#wanted = [...stay, ...join];
    count(`${present.length} members become ${size}`);
    trace.note(`the members are to be ${this.#wanted} in place of ${present}`);
    for (const member of join) this.#startLearner(member);
    this.#ask(this.#wanted);
  }

  /** Whether a member stops because the others go on without it. */
  isTakenOut({ member, genuine }: Host): boolean {
    const { epoch, members } = this.#latest;
    if (this.retried.has(genuine)) return false;
    return genuine.epoch !== NO_EPOCH && genuine.epoch < epoch && !members.includes(member);
  }

  /** A member that was taken out has stopped, and its disk is gone. */
  dismiss(host: Host): void {
    const { hosts } = this.#world;
    hosts.splice(hosts.indexOf(host), 1);
    this.#dismissed.push(host);
  }

  get #latest(): Disk {
    const [latest] = this.#world.hosts.map(({ genuine }) => genuine).sort((a, b) => b.epoch - a.epoch);
    if (latest === undefined) throw new Error('There is no host.');
    return latest;
  }

  #isNamed(wanted: readonly string[]): boolean {
    const { members } = this;
    return members.length === wanted.length && members.every((member) => wanted.includes(member));
  }

  #startLearner(member: string): void {
    const { hosts } = this.#world;
    const members = hosts.filter((host) => this.members.includes(host.member));
    const at = this.#dismissed.findIndex((host) => host.member === member);
    const [host = this.#newHost(member, this.#dice.fork())] = at === -1 ? [] : this.#dismissed.splice(at, 1);
    host.learnFrom(members);
    hosts.push(host);
    host.comeBack();
  }

  /** Asks any member, again and again until the wanted ones are named: also once the faults have stopped. */
  #ask(wanted: readonly string[]): void {
    const { hosts, timeline } = this.#world;
    timeline.plan(this.#dice.wait(ASK_MEAN_MS), () => {
      // The operator wants others by now.
      if (this.#wanted !== wanted) return;
      if (this.#isNamed(wanted)) {
        this.#wanted = undefined;
        return;
      }
      const { life, process, genuine } = this.#dice.pick(hosts);
      const isMissing = (host: Host) => wanted.includes(host.member) && !genuine.members.includes(host.member);
      const add = hosts.filter(isMissing).map((host) => ({ member: host.member, storeId: host.genuine.storeId }));
      const remove = genuine.members.filter((member) => !wanted.includes(member));
      life?.enter(() => void process?.change(life.epoch, { remove, add }));
      this.#ask(wanted);
    });
  }
}

function minorityOf(members: number): number {
  return Math.ceil(members / 2) - 1;
}
