import type { Followed, JournalPage } from '../../../src/common/ports.ts';
import type { MemberId } from '../../../src/protocol/ballot.ts';
import { type Epoch, NO_EPOCH } from '../../../src/protocol/epochs.ts';
import type { RegisterState } from '../../../src/protocol/register.ts';
import type { Dice } from './dice.ts';
import { type Disk, damageUnder } from './disk.ts';
import { isSame } from './history/history.ts';
import type { Life } from './life.ts';
import { SimulatedStore } from './store.ts';
import { seenOf } from './votes.ts';
import type { World } from './world.ts';

/** A simulated store whose positions in other journals are checked, because members skip what lies before them. */
export class WatchedStore extends SimulatedStore {
  readonly #world: World;
  readonly #life: Life;
  readonly #disk: Disk;

  constructor(world: World, life: Life, disk: Disk, dice: Dice) {
    super(world, life, disk, dice);
    this.#world = world;
    this.#life = life;
    this.#disk = disk;
    this.#forgetRemoved();
  }

  override async enter(epoch: Epoch): Promise<void> {
    await super.enter(epoch);
    this.#forgetRemoved();
  }

  override listUndecided(): Promise<readonly string[]> {
    const isHidden = this.#world.tampering.hidesVotesOfLearners && this.identity.epoch === NO_EPOCH;
    return isHidden ? Promise.resolve([]) : super.listUndecided();
  }

  override loadForCopy(names: readonly string[]): Promise<ReadonlyMap<string, RegisterState>> {
    const isKept = (name: string) => damageUnder(this.#disk, [name]) === undefined;
    return super.loadForCopy(this.#world.tampering.skipsDamage ? names.filter(isKept) : names);
  }

  override savedAfter(commit: number, last?: number): Promise<JournalPage> {
    const page = super.savedAfter(commit, last);
    if (!this.#world.tampering.skipsDamage) return page;
    const isNext = this.#disk.damaged.has(commit + 1);
    return page.catch(() => (isNext ? { upTo: commit + 1, names: [] } : super.savedAfter(commit, commit + 1)));
  }

  override noteFollowed(member: MemberId, followed: Followed): void {
    const { storeId, commit, further } = followed;
    const peer = this.#world.roster.diskOf(storeId);
    if (this.#life.isAlive && this.#disk.isGenuine && peer !== undefined) {
      this.#check(peer, commit, []);
      if (further !== undefined) this.#check(peer, further.commit, further.undecided);
    }
    super.noteFollowed(member, followed);
  }

  /** A store need not remember one that its epoch does not name: to vote again, that one has to enter a later epoch. */
  #forgetRemoved(): void {
    this.#world.conduct.forgetRemoved(this.#life);
    this.#world.knowledge.forgetRemoved(this.#life, this.#disk);
  }

  /** Checks each register whose latest state in the peer's journal is a vote up to a commit. */
  #check(peer: Disk, commit: number, listed: readonly string[]): void {
    const { votes } = this.#life;
    const excused = new Set([...listed, ...peer.journal.slice(commit).flat()]);
    for (const [name, { accepted }] of peer.registers) {
      if (accepted === null || excused.has(name) || name.startsWith('_epoch.')) continue;
      const [chosen, own] = [votes.chosen(name), this.#disk.registers.get(name)?.accepted];
      if ((chosen && own && isSame(chosen, seenOf(own.proposal))) || votes.rules.isRetiredOn(this.#disk, name))
        continue;
      const detail = `${this.#life} at commit ${commit} of ${peer.storeId}`;
      this.#world.flag({ property: 'a position passes only what is held or listed', register: name, detail });
    }
  }
}
