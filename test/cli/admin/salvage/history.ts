import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { writeBackup } from '../../../../src/cli/admin/backup/backup-file.ts';
import { copyOfStore } from '../../../../src/cli/admin/recovery/rewrite.ts';
import { onRequest } from '../../../../src/protocol/acceptor.ts';
import { compareBallots, sameBallot } from '../../../../src/protocol/ballot.ts';
import { adopted } from '../../../../src/protocol/epochs.ts';
import type { Request } from '../../../../src/protocol/messages.ts';
import { isQuorum } from '../../../../src/protocol/quorum.ts';
import {
  type Accepted,
  type Proposal,
  type RegisterState,
  retirementEntryOf,
  UNTOUCHED,
} from '../../../../src/protocol/register.ts';
import { encodeEntry } from '../../../../src/protocol/retirement-log.ts';
import { fastAcceptBallot, mayFastPropose } from '../../../../src/protocol/round-zero.ts';
import { initStore } from '../../../../src/store/init.ts';
import { openStore } from '../../../../src/store/open.ts';
import type { SqliteStore } from '../../../../src/store/sqlite-store.ts';
import { Dice } from '../../../faults/simulation/dice.ts';
import { erased, whole } from '../../../store/retiring.ts';
import { MEMBERS } from './checker.ts';
import type { Stopped } from './trial.ts';

/** A trial has the seed of its history times this, plus its number. */
export const SEEDS_PER_HISTORY = 1_000;
const STEPS = 36;
const SCOPES = 8;
/** Most values share a page with other blocks. Some need pages of their own. */
const PADDINGS = [0, 0, 0, 40, 300, 5_000];

/**
 * Runs Paxos on three real stores, with the acceptor that ships, so that a seed gives the same journals every time.
 * Writers race and give up, members miss messages and are killed, scopes are retired, and epochs end. Now and then an
 * operator copies a directory, and makes a backup.
 */
export async function makeHistory(directory: string, seed: number): Promise<Stopped> {
  const dataDirs = MEMBERS.map((member) => join(directory, member));
  for (const [at, member] of MEMBERS.entries())
    await initStore({ dataDir: dataDirs[at] ?? '', member, members: MEMBERS });
  const history = new History(new Dice(seed), await Promise.all(dataDirs.map((dataDir) => openStore({ dataDir }))));
  return await history.run(directory);
}

class History {
  readonly #dice: Dice;
  readonly #stores: SqliteStore[];
  readonly #written = new Map<string, string[]>();
  readonly #chosen = new Map<string, Accepted>();
  readonly #retired: string[] = [];
  readonly #earlier: NonNullable<Stopped['earlier']>[number][] = [];
  /** The incarnation in which the home last fast-proposed each register. */
  readonly #openedIn = new Map<string, number>();
  #round = 0;
  #writes = 0;

  constructor(dice: Dice, stores: SqliteStore[]) {
    this.#dice = dice;
    this.#stores = stores;
  }

  async run(directory: string): Promise<Stopped> {
    const dice = this.#dice;
    const retires = dice.chance(0.7);
    for (let step = 0; step < STEPS; step += 1) {
      await this.#write(step);
      if (retires && step % 12 === 8) await this.#retire(`s${this.#retired.length}`);
      if (dice.chance(0.06)) await this.#changeMembers();
      if (dice.chance(0.08)) await this.#restart(directory, dice.below(MEMBERS.length));
      if (step % 6 === 5) await this.#keepCopy(directory, dice.below(MEMBERS.length));
    }
    const killChance = dice.pick([0, 0, 0.5, 1]);
    for (const store of this.#stores) await this.#stop(directory, store, dice.chance(killChance));
    const chosen = [...this.#chosen].filter(([name]) => this.#written.has(name));
    const values = chosen.map(([name, { proposal }]) => [name, Buffer.from(proposal.value).toString()] as const);
    const truth = { written: this.#written, chosen: new Map(values), retired: this.#retired };
    return { directory, truth, earlier: this.#earlier };
  }

  /** Writes some new registers, and some that others have tried before. */
  async #write(step: number): Promise<void> {
    const dice = this.#dice;
    const fresh = Array.from({ length: dice.pick([1, 1, 3, 8]) }, (_, at) => `s${dice.below(SCOPES)}.${step}-${at}x`);
    const contested = dice.shuffle([...this.#written.keys()].filter((name) => !this.#chosen.has(name))).slice(0, 2);
    const names = [...fresh, ...contested].filter((name) => !this.#retired.some((scope) => name.startsWith(scope)));
    const proposals = names.map((name): [string, Proposal] => {
      const value = `<value ${++this.#writes}>${'.'.repeat(dice.pick(PADDINGS))}`;
      this.#written.set(name, [...(this.#written.get(name) ?? []), value]);
      return [name, { opId: `op-${this.#writes}`, value: Buffer.from(value) }];
    });
    const stores = dice.shuffle(this.#stores);
    const voters = stores.slice(0, dice.pick([1, 2, 2, 3]));
    const votes = dice.chance(0.5)
      ? await this.#open(new Map(proposals), voters)
      : await this.#propose(new Map(proposals), stores.slice(0, 2), voters);
    const decisions = new Map([...votes].filter(([name, vote]) => this.#chosen.get(name) === vote));
    for (const store of voters) {
      const way = dice.pick(['saves', 'marks', 'never hears']);
      if (way === 'saves') await decide(store, decisions);
      if (way === 'marks') store.markDecided(await acceptedAmong(store, decisions));
    }
  }

  /** Fast-proposes in round 0 the registers that the home may fast-propose. Without its own vote they are not chosen. */
  async #open(own: Map<string, Proposal>, voters: SqliteStore[]): Promise<Map<string, Accepted>> {
    const home = this.#stores[0] as SqliteStore;
    const ballot = fastAcceptBallot(home.identity.member, home.identity.incarnation);
    const states = await home.load([...own.keys()]);
    const open = [...own].filter(([name]) =>
      mayFastPropose(states.get(name), this.#openedIn.get(name) === ballot.incarnation),
    );
    const votes = new Map(open.map(([name, proposal]) => [name, { ballot, proposal }]));
    const acceptors = new Map<string, string[]>();
    for (const store of voters) {
      await ask(store, [...votes.keys()], (name) => ({ type: 'accept', name, ...(votes.get(name) as Accepted) }));
      for (const name of await acceptedAmong(store, votes)) {
        acceptors.set(name, [...(acceptors.get(name) ?? []), store.identity.member]);
      }
    }
    for (const [name, vote] of votes) {
      this.#openedIn.set(name, ballot.incarnation);
      if (isQuorum(ballot, acceptors.get(name) ?? [], MEMBERS.length)) this.#chosen.set(name, vote);
    }
    return votes;
  }

  /** Runs both phases at a new ballot. */
  async #propose(own: Map<string, Proposal>, promisers: SqliteStore[], voters: SqliteStore[]) {
    const names = [...own.keys()];
    // A promise outlives its epoch, but binds only the store that gave it.
    const states = await Promise.all([...promisers, ...voters].map((store) => store.load(names)));
    const rounds = states.flatMap((some) => Array.from(some.values(), ({ promised }) => promised.round));
    this.#round = Math.max(this.#round, ...rounds) + 1;
    const ballot = { round: this.#round, member: 'n1', incarnation: 1 + (voters[0]?.identity.epoch ?? 0) };
    for (const store of promisers) await ask(store, names, (name) => ({ type: 'prepare', name, ballot }));
    const found = await highestIn(promisers, names);
    const proposalOf = (name: string) => (found.get(name)?.proposal ?? own.get(name)) as Proposal;
    for (const store of voters)
      await ask(store, names, (name) => ({ type: 'accept', name, ballot, proposal: proposalOf(name) }));
    const accepted = new Map(names.map((name) => [name, { ballot, proposal: proposalOf(name) }]));
    if (voters.length >= 2) for (const [name, decision] of accepted) this.#chosen.set(name, decision);
    return accepted;
  }

  async #retire(scope: string): Promise<void> {
    const name = retirementEntryOf(this.#retired.push(scope));
    const voters = this.#dice.shuffle(this.#stores).slice(0, this.#dice.pick([2, 3]));
    const proposal = { opId: name, value: encodeEntry([whole(scope)]) };
    const decisions = await this.#propose(new Map([[name, proposal]]), voters, voters);
    for (const store of voters) await decide(store, decisions);
    for (const store of voters) await erased(store);
  }

  /** Two stores carry their votes over, and the third one replaces its own by theirs. Ballots then begin again. */
  async #changeMembers(): Promise<void> {
    const [late, ...sealed] = this.#dice.shuffle(this.#stores) as [SqliteStore, SqliteStore, SqliteStore];
    const open = [...this.#written.keys()].filter((name) => !this.#retired.some((scope) => name.startsWith(scope)));
    const names = [...this.#retired.map((_, at) => retirementEntryOf(at + 1)), ...open];
    const transferredState = await highestIn(sealed, names);
    for (const [name, decision] of transferredState) this.#chosen.set(name, decision);
    const replicas = this.#stores.map(({ identity: { member, storeId } }) => ({ member, storeId }));
    for (const store of [...sealed, late]) {
      await store.seal();
      await update(store, names, (state, name) => {
        const accepted = transferredState.get(name);
        return adopted(state, accepted && { accepted, decided: true });
      });
      await store.enter({ number: store.identity.epoch + 1, replicas });
      await erased(store);
    }
    this.#round = 0;
  }

  /** Backs a member up, and copies its directory: while it runs, or while it is stopped. */
  async #keepCopy(directory: string, at: number): Promise<void> {
    const store = this.#stores[at] as SqliteStore;
    const { member } = store.identity;
    const [dataDir, copy] = [join(directory, member), join(directory, `copy-${this.#earlier.length}`)];
    await store.enrol();
    await writeBackup(`${copy}.backup`, copyOfStore(dataDir, store).pages(), () => undefined);
    const isStopped = this.#dice.chance(0.3);
    if (isStopped) await store.close();
    cpSync(dataDir, copy, { recursive: true });
    if (isStopped) this.#stores[at] = await openStore({ dataDir });
    this.#earlier.push({ member, copy, backup: `${copy}.backup` });
  }

  async #restart(directory: string, at: number): Promise<void> {
    const dataDir = await this.#stop(directory, this.#stores[at] as SqliteStore, this.#dice.chance(0.5));
    this.#stores[at] = await openStore({ dataDir });
  }

  async #stop(directory: string, store: SqliteStore, isKilled: boolean): Promise<string> {
    const dataDir = join(directory, store.identity.member);
    await store.enrol();
    if (isKilled) cpSync(dataDir, `${dataDir}.killed`, { recursive: true });
    await store.close();
    if (!isKilled) return dataDir;
    rmSync(dataDir, { recursive: true });
    renameSync(`${dataDir}.killed`, dataDir);
    return dataDir;
  }
}

async function highestIn(stores: readonly SqliteStore[], names: readonly string[]): Promise<Map<string, Accepted>> {
  const highest = new Map<string, Accepted>();
  const decisions = new Map<string, Accepted>();
  for (const store of stores) {
    for (const [name, { accepted, decided }] of await store.load(names)) {
      if (accepted === null) continue;
      if (decided) decisions.set(name, accepted);
      if (compareBallots(accepted.ballot, highest.get(name)?.ballot ?? accepted.ballot) >= 0)
        highest.set(name, accepted);
    }
  }
  return new Map([...highest, ...decisions]);
}

/** Lists the registers for which a store holds the given vote. */
async function acceptedAmong(store: SqliteStore, votes: ReadonlyMap<string, Accepted>): Promise<string[]> {
  const states = await store.load([...votes.keys()]);
  return [...votes].flatMap(([name, { ballot }]) => {
    const held = states.get(name)?.accepted;
    return held && sameBallot(held.ballot, ballot) ? name : [];
  });
}

function decide(store: SqliteStore, decisions: ReadonlyMap<string, Accepted>): Promise<void> {
  return ask(store, [...decisions.keys()], (name) => ({
    type: 'decide',
    name,
    decision: decisions.get(name) as Accepted,
  }));
}

function ask(store: SqliteStore, names: readonly string[], requestFor: (name: string) => Request): Promise<void> {
  return update(store, names, (state, name) => onRequest(state, requestFor(name)).state);
}

async function update(
  store: SqliteStore,
  names: readonly string[],
  next: (state: RegisterState, name: string) => RegisterState,
): Promise<void> {
  const states = await store.load(names);
  const changes = names.map((name) => {
    const before = states.get(name) ?? UNTOUCHED;
    return { name, before, after: next(before, name) };
  });
  await store.save(changes.filter(({ before, after }) => before !== after));
}
