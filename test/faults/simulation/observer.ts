import type { PassOn } from '../../../src/common/ports.ts';
import type { Assembled } from './assemble.ts';
import { Client } from './client.ts';
import type { Dice } from './dice.ts';
import type { Listing } from './history/history.ts';
import type { Host } from './host.ts';
import { Lister } from './lister.ts';

const PAUSE_MAX_MS = 200;
/** The number of latest calls whose registers are read at the observer. */
const RECENT = 20;

/** An observer in a random run, with its faults and its clients. Its answers are checked like those of a member. */
export class Observer {
  readonly #assembled: Assembled;
  readonly #dice: Dice;

  constructor(assembled: Assembled, dice: Dice) {
    this.#assembled = assembled;
    this.#dice = dice;
  }

  /** Starts once the cluster is founded, and reads and lists until the faults are over. */
  async work(isOver: () => boolean, onListed: (listing: Listing) => void): Promise<void> {
    const { world, hosts, newHost } = this.#assembled;
    while (!isOver() && !hosts.every(({ genuine }) => genuine.enrolled)) await this.#pause();
    if (isOver()) return;
    const host = newHost('o1', this.#dice.fork());
    host.learnFrom(hosts.filter(({ member }) => world.roster.members.includes(member)));
    host.disk.members = world.roster.members;
    host.passOn = this.#passOnOf(host);
    host.start();
    const repeat = async (step: () => unknown) => {
      for (await this.#pause(); !isOver(); await this.#pause()) await step();
    };
    await Promise.all([
      repeat(() => this.#read(host)),
      repeat(() => this.#list(host, onListed)),
      repeat(() => this.#strike(host)),
    ]);
  }

  async #read(host: Host): Promise<void> {
    const { world, calls } = this.#assembled;
    const { register = 'unwritten' } = calls.at(-1 - this.#dice.below(RECENT)) ?? {};
    const client = new Client(world, 'reader-at-o1', this.#dice);
    const { outcome } = await client.read(host, register, world.options.settings.operationTimeoutMs);
    if (outcome === 'decided' || outcome === 'empty') world.count('read at an observer');
  }

  async #list(host: Host, onListed: (listing: Listing) => void): Promise<void> {
    const { world } = this.#assembled;
    const listing = await new Lister(world, 'lister-at-o1', this.#dice).list(() => host);
    if (listing === undefined) return;
    world.count('list at an observer');
    onListed(listing);
  }

  /** A cut lasts until the next partition heals. */
  #strike(host: Host): void {
    const { world, hosts } = this.#assembled;
    if (world.faults.crashMeanMs > 0 && this.#dice.chance(0.02)) host.crashMidTurn();
    if (world.faults.partitionMeanMs > 0 && this.#dice.chance(0.05))
      world.network.cut([host.member], [this.#dice.pick(hosts).member]);
  }

  /** Passes a read to any member, over the faulty network. */
  #passOnOf(host: Host): PassOn {
    const { world, hosts } = this.#assembled;
    return (name, done) => {
      const asker = host.life;
      const { life, process } = this.#dice.pick(hosts);
      let isOpen = true;
      const end: typeof done = (result) => {
        if (isOpen) asker?.enter(() => done(result));
        isOpen = false;
      };
      const read = () =>
        process?.read(name, (result) => life?.isTurnOn() && world.network.carryOnce(() => end(result)));
      world.timeline.plan(world.options.settings.operationTimeoutMs, () => end({ outcome: 'unavailable' }));
      world.network.carryOnce(() => life?.enter(read));
    };
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#assembled.world.timeline.plan(this.#dice.between(0, PAUSE_MAX_MS), resolve));
  }
}
