import { matcherOf } from '../common/contract/patterns.ts';
import type { Followed, JournalPage, NamePage, NameRange, Store } from '../common/ports.ts';
import { type Epoch, NO_EPOCH, peersIn } from '../protocol/epochs.ts';
import type { PeerRecord } from '../protocol/membership.ts';
import type { Change, Decision, RegisterState } from '../protocol/register.ts';
import { isOfSystem, isRetirementEntry } from '../protocol/register.ts';
import { Retirements } from '../protocol/retirement.ts';
import { applySaved, decidesEntry } from '../protocol/retirement-log.ts';
import { succession } from '../protocol/succession.ts';
import { isErasable } from './erasable.ts';

/** The store of a member, in memory. A save completes at once. `test/faults/doubles/` compares it with the one on SQLite. */
export class MemoryStore implements Store {
  identity: Store['identity'];
  peers = new Map<string, PeerRecord>();
  readonly registersHeld = new Map<string, RegisterState>();
  /** Registers that were marked as decided, in that order. */
  readonly noted: string[] = [];
  readonly followed = new Map<string, Followed>();
  readonly retired = new Retirements();
  erasure: Store['erasure'] = { erasedEntries: 0, erasedRegisters: 0, freedBytes: 0 };
  damage: string | undefined = undefined;
  enrolled = false;
  isSealed = false;
  commits = 0;
  readonly #journal: (readonly string[])[] = [];
  /** The names of the system's own registers, which `registers` does not count. */
  readonly #ofSystem = new Set<string>();

  constructor(member: string, members: readonly string[]) {
    const storeId = `disk-of-${member}`;
    this.identity = { cluster: 'c', member, members: succession(members), storeId, incarnation: 1, epoch: 0 };
  }

  get registers(): number {
    return this.registersHeld.size - this.#ofSystem.size;
  }

  async enrol(): Promise<void> {
    this.enrolled = true;
  }

  async seal(): Promise<void> {
    this.isSealed = true;
  }

  async enter({ number, replicas }: Epoch): Promise<void> {
    const { identity } = this;
    const members = replicas.map(({ member }) => member);
    this.identity = { ...identity, members, epoch: number, incarnation: identity.incarnation + 1 };
    this.peers = new Map([...this.peers, ...peersIn({ replicas }, identity.member, this.peers)]);
    this.isSealed = number === NO_EPOCH;
    this.enrolled = true;
  }

  recall(name: string): Decision | undefined {
    const state = this.#stateOf(name);
    return state?.decided ? (state.accepted ?? undefined) : undefined;
  }

  /** Answers only for registers that were never saved, as the store on SQLite does. */
  find(names: readonly string[]): ReadonlyMap<string, RegisterState> | undefined {
    return names.some((name) => this.registersHeld.has(name)) ? undefined : new Map();
  }

  async load(names: readonly string[]): Promise<ReadonlyMap<string, RegisterState>> {
    const states = new Map<string, RegisterState>();
    for (const name of names) {
      const state = this.#stateOf(name);
      if (state !== undefined) states.set(name, state);
    }
    return states;
  }

  loadForCopy(names: readonly string[]): Promise<ReadonlyMap<string, RegisterState>> {
    return this.load(names);
  }

  async savedAfter(commit: number, last = this.commits): Promise<JournalPage> {
    const names = commit < last ? this.#journal[commit] : undefined;
    return names === undefined ? { upTo: commit, names: [] } : { upTo: commit + 1, names };
  }

  async namesAfter({ pattern, after, count }: NameRange): Promise<NamePage> {
    const matches = matcherOf(pattern);
    const all = [...this.registersHeld.keys()].filter((name) => name > after && matches(name) && !isOfSystem(name));
    const names = all.sort().slice(0, count);
    return {
      names: names.map((name) => ({ name, isDecided: this.recall(name) !== undefined })),
      next: all.length > count ? names.at(-1) : undefined,
    };
  }

  async listUndecided(): Promise<readonly string[]> {
    const states = await this.load([...this.registersHeld.keys()]);
    return [...states].flatMap(([name, { accepted, decided }]) => (accepted && !decided ? [name] : []));
  }

  noteFollowed(member: string, followed: Followed): void {
    this.followed.set(member, followed);
  }

  async save(all: readonly Change[]): Promise<void> {
    const changes = all.filter(({ name }) => !this.retired.covers(name));
    if (changes.length === 0) return;
    this.commits += 1;
    this.#journal.push(changes.map(({ name }) => name));
    for (const { name, after } of changes) {
      this.registersHeld.set(name, after);
      if (isOfSystem(name)) this.#ofSystem.add(name);
    }
    if (!decidesEntry(changes)) return;
    await applySaved(this.retired, (names) => this.load(names));
    const erased = [...this.registersHeld.keys()].filter((name) => this.retired.covers(name));
    for (const name of erased) this.registersHeld.delete(name);
    const erasedRegisters = this.erasure.erasedRegisters + erased.length;
    this.erasure = { erasedEntries: this.retired.entries, erasedRegisters, freedBytes: 0 };
  }

  markDecided(names: readonly string[]): void {
    for (const name of names) {
      const state = this.registersHeld.get(name);
      // No rule of retirement may rest on a mark.
      if (state === undefined || isRetirementEntry(name)) continue;
      this.registersHeld.set(name, { ...state, decided: true });
      this.noted.push(name);
    }
  }

  async savePeer(member: string, record: PeerRecord): Promise<void> {
    this.peers.set(member, record);
  }

  notePeerCommits(member: string, commits: number): void {
    const record = this.peers.get(member);
    if (record !== undefined && commits > record.commits) this.peers.set(member, { ...record, commits });
  }

  async flushPeers(): Promise<void> {}
  async close(): Promise<void> {}

  #stateOf(name: string): RegisterState | undefined {
    return isErasable(name, this.retired, this.identity.epoch) ? undefined : this.registersHeld.get(name);
  }
}
