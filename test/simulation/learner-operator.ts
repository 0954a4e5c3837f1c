import { type MembershipChange, NO_EPOCH } from '../../src/protocol/epochs.ts';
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

  /** Picks a learner that is a member by name, and gives it a new store, or removes it and adds it again. */
  tryAgain(): void {
    const { hosts, roster, count, trace } = this.#world;
    const host = hosts.find(({ member, disk }) => disk.epoch === NO_EPOCH && roster.members.includes(member));
    if (host === undefined || roster.isAsking || !hosts.every(({ isHealthy }) => isHealthy)) return;
    const mayRemove = roster.members.length >= MEMBERS_TO_REMOVE_MIN && this.#dice.chance(0.7);
    const way = mayRemove ? 'removed and added again' : 'given another store';
    count(`learner ${way}`);
    trace.note(`${host.member} is to be ${way}`);
    if (mayRemove) this.#removeAndAdd(host);
    else {
      host.replaceDisk(hosts.filter(({ member }) => roster.members.includes(member)));
      this.admit(host);
    }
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
      // The command waits once the store is named.
      const isNamed = change.add?.some(({ member, storeId }) => isNamedOn(disk, member, storeId));
      if (!isNamed) life?.enter(() => void process?.change(life.epoch, { remove: [], add: [], ...change }));
      this.#ask(about, change, isDone, onDone);
    });
  }
}

function isNamedOn({ members, peers }: Disk, member: string, storeId: string): boolean {
  return members.includes(member) && peers.get(member)?.storeId === storeId;
}
