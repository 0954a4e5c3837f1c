import { type MembershipChange, NO_EPOCH } from '../../../src/protocol/epochs.ts';
import type { Dice } from './dice.ts';
import type { Disk } from './disk.ts';
import type { Host } from './host.ts';
import type { World } from './world.ts';

/** How often an operator repeats a request. */
const ASK_MEAN_MS = 500;
/** With fewer members, those that stay after a removal would not bear the loss of a disk. */
const MEMBERS_TO_REMOVE_MIN = 4;

/** Gets learners into an epoch, in every way that the commands allow. Its requests go on after the faults have stopped. */
export class LearnerOperator {
  readonly #world: World;
  readonly #dice: Dice;

  constructor(world: World, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
  }

  /** Asks any member to take a learner in, until it has entered an epoch or has another store. */
  admit(host: Host): void {
    const { member, genuine } = host;
    const { retried } = this.#world.roster;
    const isDone = () => genuine.epoch !== NO_EPOCH || host.genuine !== genuine || retried.has(genuine);
    this.#ask(host, { add: [{ member, storeId: genuine.storeId }] }, isDone);
  }

  /** Gives a learner that is a member by name a new store, or removes it and adds it again. Returns whether it is one. */
  tryAgain(host: Host): boolean {
    const { hosts, roster, count, trace } = this.#world;
    const isStuck = host.disk.epoch === NO_EPOCH && roster.members.includes(host.member);
    if (!isStuck || roster.isAsking || !hosts.every(({ isHealthy }) => isHealthy)) return false;
    const mayRemove = roster.members.length >= MEMBERS_TO_REMOVE_MIN && this.#dice.chance(0.85);
    // The stores of two learners may be all that keeps a majority.
    const isOnlyLearner = hosts.every((other) => other === host || other.genuine.epoch !== NO_EPOCH);
    if (!mayRemove && !isOnlyLearner) return false;
    const way = mayRemove ? 'removed and added again' : 'given another store';
    count(`learner ${way}`);
    trace.note(`${host.member} is to be ${way}`);
    if (mayRemove) this.#removeAndAdd(host);
    else {
      host.replaceDisk(hosts.filter(({ member }) => roster.members.includes(member)));
      this.admit(host);
    }
    return true;
  }

  #removeAndAdd(host: Host): void {
    const { roster } = this.#world;
    const { member, genuine } = host;
    const isNamed = () => roster.members.includes(member);
    const hasEntered = () => host.genuine !== genuine || (isNamed() && genuine.epoch === roster.epoch);
    const add = () =>
      this.#ask(host, { add: [{ member, storeId: genuine.storeId }] }, hasEntered, () =>
        roster.retried.delete(genuine),
      );
    roster.retried.add(genuine);
    this.#ask(host, { remove: [member] }, () => !isNamed(), add);
  }

  #ask(about: Host, change: Partial<MembershipChange>, isDone: () => boolean, onDone?: () => void): void {
    const { hosts, timeline } = this.#world;
    timeline.plan(this.#dice.wait(ASK_MEAN_MS), () => {
      if (isDone()) return onDone?.();
      const { life, process, disk } = this.#dice.pick(hosts.filter((host) => host !== about));
      // The command needs a learner that runs, though it may fail a moment later. Once the store is named, it only waits.
      const isUp = about.life?.isAlive === true || this.#dice.chance(0.3);
      const waits = change.add?.some(({ member, storeId }) => !isUp || isNamedOn(disk, member, storeId));
      if (!waits) life?.enter(() => void process?.change(life.epoch, { remove: [], add: [], ...change }));
      this.#ask(about, change, isDone, onDone);
    });
  }
}

function isNamedOn({ members, peers }: Disk, member: string, storeId: string): boolean {
  return members.includes(member) && peers.get(member)?.storeId === storeId;
}
