import type { MemberEvent, MemberState } from '../../../src/common/events.ts';
import type { PassOn } from '../../../src/common/ports.ts';
import { Epochs } from '../../../src/node/epochs.ts';
import { NO_EPOCH, peersIn } from '../../../src/protocol/epochs.ts';
import type { Dice } from './dice.ts';
import { copyOf, type Disk, emptyDisk, type Owner } from './disk.ts';
import { Life } from './life.ts';
import { WallClock } from './retirement/wall-clock.ts';
import { INJECTED_FAILURE, VOTE_ON_DAMAGE } from './store.ts';
import { seenOf, type Votes } from './votes.ts';
import { WatchedStore } from './watched-store.ts';
import type { World } from './world.ts';

/** The time that a drained member may take to close its store, behind slow commits. */
const CLOSE_MAX_MS = 10_000;

/** The machine that one member runs on: its disk, its clock, and the process that comes and goes. */
export class Host {
  /** No other host has it; the id of its member may be another host's too, of another cluster. */
  readonly address: string;
  readonly member: string;
  readonly cluster: string;
  readonly votes: Votes;
  readonly wallClock: WallClock;
  /** The sum of the forward jumps of its monotonic clock. */
  jumpedAheadMs = 0;
  /** Makes it an observer from its next start on. */
  passOn: PassOn | undefined;
  life: Life | undefined;
  process: Epochs | undefined;
  state = 'down';
  disk: Disk;
  #takesWrites = false;
  #takesRegionWrites = false;
  readonly #world: World;
  readonly #dice: Dice;
  /** The disk that holds all that the member ever saved; another one may be in its place. */
  genuine: Disk;
  /** Every disk that ever held all that the member had saved: each but the last is lost. */
  readonly disks: Disk[];
  #oldCopy: Disk | undefined;
  /** The last start of an old copy that ran in the place of its disk. */
  #copyIncarnation = 0;
  /** Whether its store was enrolled when its process last began to join, or failed. */
  #wasEnrolled = false;
  #clockOffsetMs = 0;
  #wipes = 0;
  #clockJumps = 0;
  /** Whether its process is started again when it has ended. */
  #isKeptUp = true;

  /** @param cluster which of the clusters it is of: '' for the one under test, whose hosts are called as their members. */
  constructor(world: World, owner: Owner, votes: Votes, dice: Dice, cluster = '') {
    this.#world = world;
    this.member = owner.member;
    this.cluster = cluster;
    this.votes = votes;
    this.wallClock = new WallClock(world.timeline);
    this.address = cluster === '' ? this.member : `${cluster}.${this.member}`;
    this.#dice = dice;
    this.genuine = emptyDisk(owner, `disk-of-${this.address}`);
    this.disk = this.genuine;
    this.disks = [this.genuine];
    world.network.addHost(this);
  }

  get clockJumps(): number {
    return this.#clockJumps;
  }

  get isHealthy(): boolean {
    return this.disk.isGenuine;
  }

  /** Whether NATS hands it the clients' writes, which wait while its process is paused. */
  get writesInOneRoundTrip(): boolean {
    return this.takesWrites && this.process?.status().oneRoundTrip === true;
  }

  get takesWrites(): boolean {
    return this.#takesWrites && this.life?.isAlive === true && this.life.hasService;
  }

  /** Whether NATS hands it writes, as the leader or as that of a region. */
  get getsWrites(): boolean {
    return (this.#takesWrites || this.#takesRegionWrites) && this.life?.isAlive === true && this.life.hasService;
  }

  start(): void {
    if (this.life?.isAlive || !this.#isKeptUp) return;
    const world = this.#world;
    const { disk } = this;
    world.tampering.beforeStart?.(disk);
    disk.incarnation += 1;
    if (this.isOnOldCopy) this.#copyIncarnation = Math.max(this.#copyIncarnation, disk.incarnation);
    const offset = () => this.#clockOffsetMs;
    const life = new Life(world, this, disk, offset, () => this.#onDeath('died in the middle of a turn'));
    world.conduct.onStart(life, disk);
    world.network.links.reconnect(this.address);
    const store = new WatchedStore(world, life, disk, this.#dice.fork());
    let epochs = 0;
    const ports = {
      newTransport: () => {
        life.announcedEpoch = store.identity.epoch;
        epochs += 1;
        const epoch = epochs;
        return world.network.transportOf(life, () => epoch === epochs);
      },
      store,
      clock: life.clock,
      wallClock: this.wallClock.now,
      passOn: this.passOn,
      takeRegionWrites: (takes: boolean) => {
        if (life.isAlive) this.#takesRegionWrites = takes;
      },
      reach: life.reach,
      random: this.#dice.fork().next,
    };
    const process = new Epochs(world.options.settings, ports, world.rules);
    process.subscribe((event) => this.#onEvent(life, disk, event));
    process.listeners.on('decided', ({ name: register }) => {
      if (life.isAlive && store.retired.covers(register))
        world.flag({ property: 'a member publishes no value that it has retired', register, detail: `${life}` });
    });
    this.life = life;
    this.process = process;
    world.trace.note(`${life} starts on ${disk.storeId}${disk.isGenuine ? '' : ', which is not its disk'}`);
    process.done.then(
      () => life.isAlive && this.#onLeft(life),
      (error: unknown) =>
        life.isAlive && (this.#isTakenOut(error) ? this.#leaveForGood() : this.#onStopped(life, error)),
    );
    life.enter(() => process.start());
  }

  startLater(): void {
    this.#world.timeline.plan(this.#dice.between(5, 50) * 40 ** this.#dice.next(), () => this.start());
  }

  crash(): void {
    if (!this.life?.isAlive) return;
    this.life.end();
    this.#onDeath('crashes');
  }

  /** Its process is asked to leave in order. */
  leave(): void {
    const { life, process } = this;
    if (!life?.isAlive || life.isPaused) return;
    this.#world.trace.note(`${life} is asked to leave`);
    const drain = () => {
      life.hasService = false;
      const isLost = this.#world.tampering.losesDrain && this.disk.isSealed;
      if (!isLost) void process?.drain().catch(() => undefined);
      this.#expectExit(life, this.#world.options.settings.drainTimeoutMs + CLOSE_MAX_MS);
    };
    life.enter(() => void process?.handOverWrites().then(() => life.enter(drain)));
  }

  /** Counts in steps, so that the time in which the process is paused does not count. */
  #expectExit(life: Life, withinMs: number): void {
    if (withinMs > 0) life.plan(500, () => this.#expectExit(life, withinMs - 500));
    else this.#world.flag({ property: 'a drain ends', register: null, detail: `${life} is ${this.state}` });
  }

  /** Crashes, and is not started again before `comeBack`. */
  vanish(): void {
    this.#isKeptUp = false;
    this.crash();
  }

  comeBack(): void {
    this.#isKeptUp = true;
    this.start();
  }

  /** Starts; once its process has ended, whatever way, it stays down. */
  startOnce(): void {
    this.comeBack();
    this.#isKeptUp = false;
  }

  /** It will crash in the middle of some turn that it takes soon. */
  crashMidTurn(): void {
    this.life?.endAfter(1 + this.#dice.below(6));
  }

  pause(): void {
    const { life } = this;
    if (!life?.isAlive || life.isPaused) return;
    this.#world.trace.note(`${life} pauses`);
    this.#world.witness?.onState(this.address, 'paused');
    life.pause();
  }

  resume(): void {
    const { life } = this;
    if (!life?.isAlive || !life.isPaused) return;
    this.#world.trace.note(`${life} resumes`);
    this.#world.witness?.onState(this.address, this.process?.state ?? 'joining');
    life.resume();
  }

  jumpClock(jumpMs: number): void {
    this.#world.trace.note(`the clock of ${this.member} jumps by ${jumpMs.toFixed(0)} ms`);
    this.#clockOffsetMs += jumpMs;
    this.jumpedAheadMs += Math.max(0, jumpMs);
    this.#clockJumps += 1;
  }

  /** Makes the block of a commit unreadable: by default the latest one. */
  damageBlock(commit = this.disk.journal.length): void {
    this.#world.trace.note(`commit ${commit} of ${this.disk.storeId} is damaged`);
    this.disk.damaged.add(commit);
  }

  /** Makes all blocks readable again, so that the checks after the faults can ask for every register. */
  clearDamage(): void {
    for (const { damaged } of [this.disk, ...this.disks]) damaged.clear();
  }

  /** Sets a copy of its disk aside, to be put in its place later. */
  copyDisk(): void {
    if (this.disk.isGenuine) this.#oldCopy = copyOf(this.disk);
  }

  /** Whether it runs on a copy that was put in the place of its disk. */
  get isOnOldCopy(): boolean {
    return !this.disk.isGenuine && this.disk.storeId === this.genuine.storeId;
  }

  /** What is left for `comeBackOnOldCopy`; undefined when no copy was made. */
  get oldCopy(): Disk | undefined {
    return this.#oldCopy;
  }

  comeBackOnOldCopy(): void {
    if (this.#oldCopy === undefined) return;
    this.crash();
    this.disk = copyOf(this.#oldCopy);
    this.#oldCopy = undefined;
  }

  comeBackWiped(): void {
    this.crash();
    this.#wipes += 1;
    const wiped = emptyDisk(this.genuine, `wiped-disk-${this.#wipes}-of-${this.address}`, false);
    this.disk = this.#world.tampering.forge?.(this.genuine) ?? wiped;
  }

  /** Its disk is lost for good, and a learner's takes its place: it has no vote until the members name it. */
  replaceDisk(members: readonly Host[]): void {
    this.crash();
    this.#world.trace.note(`${this.member} has lost its disk`);
    this.learnFrom(members);
  }

  /** From its next start on it runs on the disk of a learner. */
  learnFrom(hosts: readonly Host[]): void {
    const { member } = this;
    const { members } = this.#world.roster;
    const owner = { ...this.genuine, members: members.includes(member) ? members : [...members, member] };
    const disk = emptyDisk(owner, `disk-${this.disks.length + 1}-of-${this.address}`);
    // The checker tells ballots apart by them.
    disk.incarnation = 1_000 * this.disks.length;
    disk.epoch = NO_EPOCH;
    disk.isSealed = true;
    disk.enrolled = true;
    const replicas = hosts.map((host) => ({ member: host.member, storeId: host.genuine.storeId }));
    disk.peers = new Map(peersIn({ replicas }, member, new Map()));
    this.#world.trace.note(`${member} learns on ${disk.storeId}`);
    this.genuine = disk;
    this.disk = disk;
    this.disks.push(disk);
    this.#world.knowledge.onReplaced(this.address, disk.storeId);
  }

  /**
   * Its own disk turns up again. Before a cluster is founded nobody may accuse a lost one, so it only waits; and without it
   * the others, who need to have met all there are, wait too.
   */
  findDisk(): void {
    if (this.disk.isGenuine) return;
    this.crash();
    this.disk = this.genuine;
  }

  #onDeath(how: string): void {
    this.#world.trace.note(`${this.life} ${how}`);
    this.#forget();
    this.#down();
  }

  #forget(): void {
    if (this.life !== undefined) this.#world.onForgot(this.life, this.genuine);
  }

  #down(): void {
    this.life?.end();
    this.#world.witness?.onState(this.address, 'down');
    this.state = 'down';
    this.#takesWrites = false;
    this.#takesRegionWrites = false;
    this.process = undefined;
    if (this.#isKeptUp) this.startLater();
  }

  #onLeft(life: Life): void {
    this.#world.trace.note(`${life} has left`);
    if (life.hasFailedCommit) this.#forget();
    else this.#world.onLeft(life, this.genuine);
    this.#down();
  }

  #isTakenOut(error: unknown): boolean {
    const { code } = error as { code?: unknown };
    const isMember = this.cluster === '' && this.disk.isGenuine;
    return isMember && code === 'STELE_NOT_ADMITTED' && this.#world.roster.isTakenOut(this);
  }

  /** The members go on without it, so nobody starts it again. */
  #leaveForGood(): void {
    this.#world.trace.note(`${this.life} was taken out, and leaves`);
    this.#isKeptUp = false;
    this.#forget();
    this.#down();
    this.#world.roster.dismiss(this);
  }

  /** Its process gave up by itself. */
  #onStopped(life: Life, error: unknown): void {
    const message = error instanceof Error ? error.message : String(error);
    const { code } = error as { code?: unknown };
    const isRefusal = code === 'STELE_NOT_ADMITTED' || code === 'STELE_PREFIX_TAKEN';
    const wasRefused = !this.disk.isGenuine && isRefusal;
    const wasNew = isRefusal && !this.#wasEnrolled;
    const wasTaken = code === 'STELE_PREFIX_TAKEN' && this.#world.beside.mayExit(life);
    const wasOvertaken = code === 'STELE_NOT_ADMITTED' && this.#isOvertaken(life);
    this.#world.trace.note(`${this.life} stops: ${message}`);
    if (wasRefused) {
      this.#world.count('disk refused');
      this.disk = this.genuine;
    } else if (isRefusal && (wasNew || wasTaken)) {
      this.#world.count(wasTaken ? 'prefix taken' : 'newcomer refused');
    } else if (wasOvertaken) {
      this.#world.count('disk refused after its copy');
    } else if (!this.#isExpected(error, message)) {
      this.#world.flag({ property: 'a healthy member goes on', register: null, detail: `${this.life}: ${message}` });
    }
    this.#forget();
    this.#down();
  }

  /** Whether its disk was made to fail, or an operator has removed it in order to add it again. */
  #isExpected(error: unknown, message: string): boolean {
    const isRemoved = (error as { refusal?: unknown }).refusal === 'removed';
    const hasFailed = message.includes(INJECTED_FAILURE) || message.includes(VOTE_ON_DAMAGE);
    return hasFailed || (isRemoved && this.#world.roster.retried.has(this.genuine));
  }

  /**
   * Whether an old copy was started as often as this life, and a peer may have let it in, which cannot tell then which of the
   * two is the copy. To start the disk once more helps.
   */
  #isOvertaken({ incarnation }: Life): boolean {
    const isRemembered = this.#world.hosts.some(
      ({ disk }) => (disk.peers.get(this.member)?.incarnation ?? 0) >= incarnation,
    );
    return isRemembered && incarnation <= this.#copyIncarnation;
  }

  #onEvent(life: Life, disk: Disk, event: MemberEvent): void {
    const { trace } = this.#world;
    const { votes } = life;
    if (!life.isAlive) return;
    switch (event.type) {
      case 'state':
        this.#world.witness?.onState(this.address, event.state, event.reason);
        this.#onState(life, disk, event.state);
        return;
      case 'asked':
        votes.onAsked(`${life}`, event.requests);
        return;
      case 'opening':
        votes.onFastAccept(life, disk.epoch, event.opening);
        this.#world.conduct.onFastAccept(life, event.opening);
        if (event.opening.ballot.round > 0) this.#world.count('opening at a floor');
        return;
      case 'charge':
        this.#onLeadership(life, event.takesWrites);
        return;
      case 'trouble':
        trace.note(`${life} has trouble: ${event.what}`);
        if (event.what.includes('and their home is')) {
          this.#world.flag({ property: 'nobody opens what is not its own', register: null, detail: `${life}` });
        }
        return;
      case 'answered':
        this.#world.conduct.onVoted(life, this.state, event.to, event.replies);
        if (disk.isGenuine) votes.onAnswered(disk, life.announcedEpoch, event.replies);
        return;
      case 'decided':
        votes.onTold(`${life}`, event.name, seenOf(event.decision.proposal));
        if (this.cluster === '') this.#world.publish(this.member, event.name, seenOf(event.decision.proposal));
        return;
      case 'overloaded':
        this.#world.count('overload');
        return;
      case 'clash':
        this.#onClash(life, event.clash !== null);
        return;
      case 'committed':
      case 'peer-up':
      case 'peer-down':
      case 'peer-refused':
        return;
    }
  }

  #onState(life: Life, disk: Disk, state: MemberState): void {
    this.state = state;
    this.#world.trace.note(`${life} is ${state}`);
    life.isOpen = state !== 'stopped' && state !== 'failed';
    if (state === 'joining') life.isListening = true;
    // A member that fails for want of it may have begun to save it.
    if (state === 'joining' || state === 'failed') this.#wasEnrolled = disk.enrolled;
    if (state !== 'serving') return;
    this.#world.beside.onServing(life);
    if (!disk.isGenuine) this.#world.flagAdmitted(disk);
  }

  #onLeadership(life: Life, takesWrites: boolean): void {
    this.#world.trace.note(`${life} ${takesWrites ? 'takes the writes' : 'leaves the writes to others'}`);
    this.#takesWrites = takesWrites;
    this.#world.witness?.onLeadership(this.address, takesWrites);
    if (this.cluster === '') this.#world.onLeadership();
  }

  #onClash(life: Life, isClash: boolean): void {
    this.#world.trace.note(`${life} ${isClash ? 'hears another cluster serve' : 'is alone on its prefix again'}`);
    this.#world.count(isClash ? 'clash' : 'clash over');
  }
}
