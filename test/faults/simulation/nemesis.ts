import { abandonWrites } from './abandoned-write.ts';
import type { Dice } from './dice.ts';
import type { Disk } from './disk.ts';
import type { Host } from './host.ts';
import { LearnerOperator } from './learner-operator.ts';
import type { World } from './world.ts';

/** Brings the faults that strike at times, rather than at messages or commits. */
export class Nemesis {
  readonly operator: LearnerOperator;
  readonly #world: World;
  readonly #dice: Dice;
  #isOver = false;

  constructor(world: World, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
    this.operator = new LearnerOperator(world, dice);
  }

  start(): void {
    const { faults } = this.#world;
    this.#repeat(faults.partitionMeanMs, () => this.#partition());
    this.#repeat(faults.crashMeanMs, () => this.#crash());
    this.#repeat(faults.crashAllMeanMs, () => this.#crashAll());
    this.#repeat(faults.pauseMeanMs, () => this.#pause());
    this.#repeat(faults.clockJumpMeanMs, () => this.#jumpClock());
    this.#repeat(faults.wipeMeanMs, () => this.#wipe());
    this.#repeat(faults.oldCopyMeanMs / 4, () => this.#dice.pick(this.#world.hosts).copyDisk());
    this.#repeat(faults.oldCopyMeanMs, () => this.#oldCopy());
    this.#repeat(faults.leaveMeanMs, () => this.#leave());
    this.#repeat(faults.leadershipSilenceMeanMs, () => this.#silenceLeadership());
    this.#repeat(faults.homeAwayMeanMs, () => this.#sendHomeAway());
    this.#repeat(faults.deafHomeMeanMs, () => this.#deafenHome());
    this.#repeat(faults.changeMeanMs, () => this.#changeMembers());
    this.#repeat(faults.replaceMeanMs, () => this.#replaceDisk());
    this.#repeat(faults.resizeMeanMs, () => this.#world.roster.change());
    this.#repeat(faults.retryMeanMs, () => this.operator.tryAgain(this.#dice.pick(this.#world.hosts)));
    this.#repeat(faults.abandonMeanMs, () => abandonWrites(this.#world, this.#dice));
    this.#repeat(faults.damageMeanMs, () => this.#damageBlock());
  }

  /** No more faults, and what they left broken is mended. */
  stop(): void {
    const { network, hosts, trace } = this.#world;
    this.#isOver = true;
    trace.note('the faults stop');
    network.heal();
    network.silenceLeadership(false);
    for (const host of hosts) {
      host.resume();
      host.clearDamage();
      host.findDisk();
      host.comeBack();
    }
  }

  /** A message that has to do with fast accepts or charges leaves: something may strike in the middle of that. */
  onShortWay(members: readonly string[]): void {
    const { faults, hosts, count, timeline } = this.#world;
    if (this.#isOver || !this.#dice.chance(faults.fastAcceptStrikeShare)) return;
    const struck = hosts.filter(({ member }) => members.includes(member));
    if (struck.length === 0) return;
    const host = this.#dice.pick(struck);
    const kind = this.#dice.pick(['crash in the middle of a turn', 'crash', 'pause', 'isolation'] as const);
    count(`${kind}, around an opening`);
    if (kind === 'crash in the middle of a turn') host.crashMidTurn();
    else timeline.plan(this.#dice.wait(2), () => this.#isOver || this.#strike(host, kind));
  }

  #strike(host: Host, kind: 'crash' | 'pause' | 'isolation'): void {
    const { timeline } = this.#world;
    const forMs = this.#dice.wait(500);
    if (kind === 'crash') host.crash();
    else if (kind === 'isolation') this.#isolate(host.member, forMs);
    else {
      host.pause();
      timeline.plan(forMs, () => host.resume());
    }
  }

  #isolate(member: string, forMs: number): void {
    const { network, hosts, trace } = this.#world;
    trace.note(`${member} is cut off`);
    network.cut(
      [member],
      hosts.map((other) => other.member),
    );
    this.#healAfter(forMs);
  }

  #healAfter(forMs: number): void {
    const { timeline, network, trace } = this.#world;
    timeline.plan(forMs, () => {
      // Once the faults have stopped, the test itself cuts members off.
      if (this.#isOver) return;
      trace.note('the partition heals');
      network.heal();
    });
  }

  #repeat(meanMs: number, strike: () => void): void {
    if (meanMs === 0) return;
    this.#world.timeline.plan(this.#dice.wait(meanMs), () => {
      if (this.#isOver) return;
      strike();
      this.#repeat(meanMs, strike);
    });
  }

  #crash(): void {
    const { hosts, count, faults } = this.#world;
    const host = this.#dice.pick(hosts);
    const isMidTurn = this.#dice.chance(faults.crashMidTurnShare);
    count(isMidTurn ? 'crash in the middle of a turn' : 'crash');
    if (isMidTurn) host.crashMidTurn();
    else host.crash();
  }

  /** The damage passes, because a member that stops at each vote on a busy register would leave little to check. */
  #damageBlock(): void {
    const { hosts, timeline, count } = this.#world;
    const host = this.#dice.pick(hosts);
    if (host.disk.journal.length === 0) return;
    count('damaged block');
    host.damageBlock(1 + this.#dice.below(host.disk.journal.length));
    timeline.plan(this.#dice.wait(5_000), () => host.clearDamage());
  }

  #leave(): void {
    this.#world.count('orderly stop');
    this.#dice.pick(this.#world.hosts).leave();
  }

  /** Nobody takes the writes until silence has told that the home is gone, or two do that do not know of each other. */
  #silenceLeadership(): void {
    const { timeline, network, count, trace } = this.#world;
    count('charges lost for a while');
    trace.note('nobody hears who takes the writes');
    network.silenceLeadership(true);
    if (this.#dice.chance(0.5)) this.#home.crash();
    timeline.plan(this.#dice.wait(1_000), () => {
      trace.note('members hear again who takes the writes');
      network.silenceLeadership(false);
    });
  }

  #sendHomeAway(): void {
    const { timeline, hosts, count, faults } = this.#world;
    count('home away');
    // By the time it comes back another member may be the home, and it may have been taken out.
    const home = this.#home;
    home.vanish();
    timeline.plan(this.#dice.wait(faults.homeAwayForMs), () => {
      if (!this.#isOver && hosts.includes(home)) home.comeBack();
    });
  }

  #deafenHome(): void {
    const { network, hosts, count, trace } = this.#world;
    count('deaf home');
    trace.note(`${this.#home.member} hears nobody`);
    network.cut(
      hosts.map(({ member }) => member),
      [this.#home.member],
      true,
    );
    this.#healAfter(this.#dice.wait(1_500));
  }

  /** An operator wants the members in another order, and so perhaps another home. */
  #changeMembers(): void {
    const { hosts, count, trace } = this.#world;
    const { life, process } = this.#dice.pick(hosts);
    if (process === undefined) return;
    count('change of members');
    const { member: home } = this.#dice.pick(hosts);
    trace.note(`${life} is to make ${home} the home`);
    life?.enter(() => void process.change(life.epoch, { remove: [], add: [], home }));
  }

  /** At most one member at a time is without a vote for want of a disk. */
  #replaceDisk(): void {
    const { hosts, count } = this.#world;
    const host = this.#dice.pick(hosts);
    const epochs = new Set(hosts.map(({ genuine }) => genuine.epoch));
    // Before a cluster is founded, it needs all of its members.
    const isFounded = hosts.every(({ genuine }) => genuine.enrolled && !genuine.isSealed);
    if (epochs.size > 1 || !isFounded || !this.#mayLoseDisk(host)) return;
    count('replaced disk');
    host.replaceDisk(hosts);
    this.operator.admit(host);
  }

  get #home(): Host {
    return this.#world.roster.home;
  }

  #crashAll(): void {
    this.#world.count('crash of all');
    for (const host of this.#world.hosts) host.crash();
  }

  #pause(): void {
    const { timeline, hosts, count } = this.#world;
    const host = this.#dice.pick(hosts);
    count('pause');
    host.pause();
    timeline.plan(this.#dice.wait(1_000), () => host.resume());
  }

  #jumpClock(): void {
    this.#world.count('clock jump');
    const furthestMs = this.#dice.chance(0.1) ? 3_600_000 : 2_000;
    const jumpMs = this.#dice.between(-2_000, furthestMs);
    this.#dice.pick(this.#world.hosts).jumpClock(jumpMs);
  }

  #partition(): void {
    const { network, hosts, count, trace } = this.#world;
    const members = this.#dice.shuffle(hosts.map(({ member }) => member));
    const kind = this.#dice.pick(['symmetric', 'one-way', 'bridge'] as const);
    count(`${kind} partition`);
    network.heal();
    const middle = kind === 'bridge' ? members.pop() : undefined;
    const size = 1 + this.#dice.below(members.length - 1);
    const [one, other] = [members.slice(0, size), members.slice(size)];
    trace.note(`partition, ${kind}: ${one} | ${other}${middle === undefined ? '' : `, ${middle} between them`}`);
    network.cut(one, other, kind === 'one-way');
    this.#healAfter(this.#dice.wait(1_000));
  }

  /** The promise is made for as long as a majority keep their disks; here at most one member at a time has lost its own. */
  #mayLoseDisk(host: Host): boolean {
    return host.disk.enrolled && this.#world.hosts.every(({ isHealthy }) => isHealthy);
  }

  #wipe(): void {
    const host = this.#dice.pick(this.#world.hosts);
    if (!this.#mayLoseDisk(host)) return;
    this.#world.count('wiped disk');
    host.comeBackWiped();
  }

  /** Only where every peer has been told that the member was further on, by whatever message: else nobody could tell. */
  #oldCopy(): void {
    const host = this.#dice.pick(this.#world.hosts);
    const { oldCopy } = host;
    if (oldCopy === undefined || !this.#mayLoseDisk(host)) return;
    if (!this.#isKnownOld(host, oldCopy)) return;
    this.#world.count('old copy of a disk');
    host.comeBackOnOldCopy();
  }

  /** A peer forgot in a crash what it had been told: an old copy that it could not tell any more goes away at once. */
  withdrawCopies(): void {
    for (const host of this.#world.hosts) {
      if (!host.isHealthy && host.isOnOldCopy && !this.#isKnownOld(host, host.disk)) host.findDisk();
    }
  }

  #isKnownOld({ member }: Host, { journal }: Disk): boolean {
    const { hosts, knowledge } = this.#world;
    return hosts.every(
      (other) => other.member === member || knowledge.commitsOf(other.member, member) > journal.length,
    );
  }
}
