import { expect } from 'vitest';
import type { Identity } from '../../../../src/common/ports.ts';
import { NO_EPOCH, peersIn } from '../../../../src/protocol/epochs.ts';
import type { PeerRecord } from '../../../../src/protocol/membership.ts';
import { drawChanges, save } from './saves.ts';
import type { Ending, Trial } from './trial.ts';

/** The identity of a store and the records of its peers. */
export class Membership {
  readonly #trial: Trial;
  #identity: Identity;
  #flags = { enrolled: false, isSealed: false };
  #peers = new Map<string, PeerRecord>();
  /** The counts of commits that must be on disk. The store may have written later notes too. */
  readonly #written = new Map<string, number>();
  #epochs = 0;

  constructor(trial: Trial) {
    this.#trial = trial;
    const { cluster, storeId } = trial.store.identity;
    this.#identity = { cluster, storeId, member: 'n1', members: ['n1', 'n2', 'n3'], epoch: 0, incarnation: 1 };
  }

  check(): void {
    const { identity, enrolled, isSealed, peers } = this.#trial.store;
    expect({ identity, enrolled, isSealed }, 'identity').toEqual({ identity: this.#identity, ...this.#flags });
    expect(this.#ofEpoch(peers), 'peers').toEqual(this.#ofEpoch(this.#peers));
  }

  async enrol(): Promise<void> {
    await this.#trial.bench.settle(this.#trial.store.enrol());
    this.#flags.enrolled = true;
  }

  /** Seals the store while a save is under way, which must be on disk by then. */
  async seal(): Promise<void> {
    const trial = this.#trial;
    const changes = await drawChanges(trial);
    const [commits, saving] = [trial.store.commits, trial.store.save(changes)];
    await trial.bench.settle(trial.store.seal());
    expect(trial.store.commits > commits, 'a save before a seal').toBe(changes.length > 0);
    await trial.bench.settle(saving);
    trial.onSaved(changes);
    this.#flags.isSealed = true;
  }

  async enter(): Promise<void> {
    const trial = this.#trial;
    const { dice, store } = trial;
    this.#epochs += 1;
    const number = dice.chance(0.2) ? NO_EPOCH : this.#epochs;
    const others = dice.shuffle(['n2', 'n3', 'n4']).slice(0, 2);
    const replicas = dice.shuffle([
      { member: 'n1', storeId: this.#identity.storeId },
      ...others.map((member) => ({ member, storeId: `${dice.pick(['of', 'of', 'new-of'])}-${member}` })),
    ]);
    const known = new Map(store.peers);
    await trial.bench.settle(store.enter({ number, replicas }));
    const members = replicas.map(({ member }) => member);
    this.#identity = { ...this.#identity, members, epoch: number, incarnation: this.#identity.incarnation + 1 };
    this.#flags = { enrolled: true, isSealed: number === NO_EPOCH };
    this.#peers = new Map(peersIn({ replicas }, 'n1', known));
    for (const [member, { commits }] of this.#peers) {
      this.#written.set(member, Math.min(commits, this.#written.get(member) ?? 0));
    }
    trial.note('the peers of an earlier epoch stay', store.peers.size > this.#peers.size);
  }

  async savePeer(): Promise<void> {
    const { dice, store, bench } = this.#trial;
    const member = this.#drawPeer();
    const storeId = this.#peers.get(member)?.storeId ?? `of-${member}`;
    const enrolled = this.#identity.epoch !== 0 || dice.chance(0.5);
    const record = { storeId, enrolled, incarnation: 1 + dice.below(9), session: 's', commits: dice.below(20) };
    await bench.settle(store.savePeer(member, record));
    this.#peers.set(member, record);
    this.#written.set(member, record.commits);
  }

  /** Notes a count, which may be an older one or that of an unknown peer. A flush or a save may follow. */
  async notePeer(): Promise<void> {
    const trial = this.#trial;
    const member = this.#drawPeer();
    const record = this.#peers.get(member);
    const commits = (record?.commits ?? 0) + trial.dice.pick([-1, 1, 5]);
    trial.store.notePeerCommits(member, commits);
    if (record !== undefined && commits > record.commits) this.#peers.set(member, { ...record, commits });
    const next = trial.dice.pick(['nothing', 'nothing', 'flush', 'save']);
    const changes = next === 'save' ? await drawChanges(trial) : [];
    await (next === 'flush' ? trial.bench.settle(trial.store.flushPeers()) : save(trial, changes));
    if (next === 'flush' || changes.length > 0) this.#onFlushed();
  }

  onRestarted(ending: Ending): void {
    const trial = this.#trial;
    if (ending === 'an orderly restart') this.#onFlushed();
    this.#identity = { ...this.#identity, incarnation: this.#identity.incarnation + 1 };
    for (const [member, record] of this.#peers) {
      const commits = trial.store.peers.get(member)?.commits ?? -1;
      expect(commits, `the commits of ${member}`).toBeGreaterThanOrEqual(this.#written.get(member) ?? 0);
      expect(commits, `the commits of ${member}`).toBeLessThanOrEqual(record.commits);
      trial.note('a crash loses a noted count', commits < record.commits);
      this.#peers.set(member, { ...record, commits });
    }
  }

  #onFlushed(): void {
    for (const [member, { commits }] of this.#peers) this.#written.set(member, commits);
  }

  #drawPeer(): string {
    return this.#trial.dice.pick(this.#identity.members.filter((member) => member !== 'n1'));
  }

  #ofEpoch(peers: ReadonlyMap<string, PeerRecord>): ReadonlyMap<string, PeerRecord> {
    return new Map([...peers].filter(([member]) => this.#identity.members.includes(member)));
  }
}
