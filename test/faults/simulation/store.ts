import { DamagedBlockError } from '../../../src/common/contract/damaged-block.ts';
import { StoreCorruptError } from '../../../src/common/contract/errors.ts';
import { matcherOf } from '../../../src/common/contract/patterns.ts';
import type { Followed, Identity, JournalPage, NamePage, NameRange, Store } from '../../../src/common/ports.ts';
import type { MemberId } from '../../../src/protocol/ballot.ts';
import { type Epoch, NO_EPOCH, peersIn } from '../../../src/protocol/epochs.ts';
import type { PeerRecord } from '../../../src/protocol/membership.ts';
import type { Change, Decision, RegisterState } from '../../../src/protocol/register.ts';
import { isOfSystem, isRetirementEntry } from '../../../src/protocol/register.ts';
import { Retirements } from '../../../src/protocol/retirement.ts';
import { applyAmong } from '../../../src/protocol/retirement-log.ts';
import { succession } from '../../../src/protocol/succession.ts';
import { isErasable } from '../../../src/testing/erasable.ts';
import type { Dice } from './dice.ts';
import { type Disk, damageUnder, loseIndex } from './disk.ts';
import type { Life } from './life.ts';
import { Eraser } from './retirement/eraser.ts';
import type { World } from './world.ts';

/** What an injected failure of a save is called, so that it is told from failures that are nobody's intention. */
export const INJECTED_FAILURE = 'The simulated disk failed.';
/** Ends the error of a store in which a vote has needed a damaged block. */
export const VOTE_ON_DAMAGE = 'A vote needed it.';
const CLOSED = 'The simulated store is closed.';

/** Between a commit and its answer no more than this passes. */
const ANSWER_MAX_MS = 0.3;
/** The share of the starts that find the index lost or damaged. */
const LOST_INDEX_SHARE = 0.1;

/**
 * One life's store over its disk. A save is in memory at first, where a crash loses it; at its commit it is on the disk,
 * where a crash keeps it, though nobody may have been told; then its promise resolves. `test/faults/doubles/` checks that it can
 * give every unkind answer of the store on SQLite.
 */
export class SimulatedStore implements Store {
  identity: Identity;
  damage: string | undefined;
  readonly followed: Map<MemberId, Followed>;
  readonly retired = new Retirements();
  readonly #eraser: Eraser;
  readonly #world: World;
  readonly #life: Life;
  readonly #disk: Disk;
  readonly #dice: Dice;
  /** What is, or is about to be, on the disk of each peer. */
  readonly #book: Map<MemberId, PeerRecord>;
  /** Whose commits were noted since a commit took them along. */
  readonly #notedPeers = new Set<MemberId>();
  /** Registers that are marked as decided, in memory only. */
  readonly #marked = new Set<string>();
  #lastCommitMs = 0;
  #isClosed = false;
  /** The damage that a vote has met. It ends the store. */
  #failure: Error | undefined;

  constructor(world: World, life: Life, disk: Disk, dice: Dice) {
    this.#world = world;
    this.#life = life;
    this.#disk = disk;
    this.#dice = dice;
    this.identity = identityOf(disk);
    if (dice.chance(LOST_INDEX_SHARE)) loseIndex(disk);
    this.followed = new Map(disk.followed);
    this.#book = new Map(disk.peers);
    this.#eraser = new Eraser(life, disk, this.retired, dice);
    this.#applyRules();
  }

  get erasure(): Store['erasure'] {
    return this.#eraser.erasure;
  }

  get commits(): number {
    return this.#disk.journal.length;
  }

  get enrolled(): boolean {
    return this.#disk.enrolled;
  }

  enrol(): Promise<void> {
    return this.#commitOnly(() => {
      this.#disk.enrolled = true;
    });
  }

  get isSealed(): boolean {
    return this.#disk.isSealed;
  }

  seal(): Promise<void> {
    return this.#commitOnly(() => {
      this.#disk.isSealed = true;
    });
  }

  async enter({ number, replicas }: Epoch): Promise<void> {
    const disk = this.#disk;
    this.#life.isListening = false;
    await this.#commitOnly(() => {
      disk.epoch = number;
      disk.members = replicas.map(({ member }) => member);
      disk.incarnation += 1;
      disk.isSealed = number === NO_EPOCH;
      disk.enrolled = true;
      disk.peers = new Map(peersIn({ replicas }, disk.member, new Map([...this.#book, ...disk.peers])));
      if (number !== NO_EPOCH) {
        this.#life.votes.onEntered(disk);
        if (this.#life.cluster === '') this.#world.witness?.onEntered(number, disk.members);
      }
      this.#life.isOpen = false;
    });
    this.identity = identityOf(disk);
    for (const [member, record] of peersIn({ replicas }, disk.member, this.#book)) this.#book.set(member, record);
  }

  get peers(): ReadonlyMap<MemberId, PeerRecord> {
    return new Map(this.#book);
  }

  get registers(): number {
    return [...this.#disk.registers.keys()].filter((name) => !isOfSystem(name)).length;
  }

  /** Now and then it knows at once that it holds nothing of them. */
  find(names: readonly string[]): ReadonlyMap<string, RegisterState> | undefined {
    if (this.#isClosed || this.#failure !== undefined) return undefined;
    // The real store is seldom in doubt. Doubt exercises `load`, but behind slow commits it would distort the times.
    if (this.#dice.chance(this.#disk.commitDelayMs > 0 ? 0.01 : 0.5)) return undefined;
    if (names.some((name) => this.#disk.registers.has(name))) return undefined;
    this.#world.conduct.onLoad(this.#life, this.#disk, names)();
    return new Map();
  }

  load(names: readonly string[]): Promise<ReadonlyMap<string, RegisterState>> {
    this.#failAtDamage(names);
    return this.#load(names);
  }

  loadForCopy(names: readonly string[]): Promise<ReadonlyMap<string, RegisterState>> {
    const commit = damageUnder(this.#disk, names);
    return commit === undefined ? this.#load(names) : this.#failLater(this.#damageAt(commit));
  }

  #load(names: readonly string[]): Promise<ReadonlyMap<string, RegisterState>> {
    if (this.#isClosed) return Promise.reject(new Error(CLOSED));
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const found = () => {
      const states = new Map<string, RegisterState>();
      for (const name of names) {
        const state = this.#stateOf(name);
        if (state !== undefined) states.set(name, state);
      }
      return states;
    };
    const early = found();
    const onAnswer = this.#world.conduct.onLoad(this.#life, this.#disk, names);
    if (this.#dice.chance(0.5)) {
      onAnswer();
      return Promise.resolve(early);
    }
    // What is saved between a load's call and its answer may be in it or not.
    const isEarly = this.#dice.chance(0.5);
    return new Promise((resolve) => {
      this.#life.plan(this.#loadMs(), () => {
        onAnswer();
        resolve(isEarly ? early : found());
      });
    });
  }

  /** Now and then it has it no more at hand. */
  recall(name: string): Decision | undefined {
    const state = this.#stateOf(name);
    if (!this.#life.isAlive || this.#isClosed || state === undefined || this.#dice.chance(0.3)) return undefined;
    if (damageUnder(this.#disk, [name]) !== undefined) return undefined;
    return state.decided ? (state.accepted ?? undefined) : undefined;
  }

  /** Takes any vote for a decision, so that the checkers see wrong guesses too. */
  seemsDecided(name: string): boolean {
    return this.#disk.registers.get(name)?.accepted != null;
  }

  /** Gives far fewer commits than the real store, so that short journals have many pages: more where each takes longer. */
  savedAfter(commit: number, last = this.commits): Promise<JournalPage> {
    if (this.#isClosed) return Promise.reject(new Error(CLOSED));
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const most = 5 * (1 + Math.max(...this.#world.options.wayMs));
    const upTo = Math.max(commit, Math.min(this.commits, last, commit + Math.ceil(this.#dice.between(0, most))));
    const damaged = [...this.#disk.damaged].find((one) => commit < one && one <= upTo);
    if (damaged !== undefined) return this.#failLater(this.#damageAt(damaged));
    const page = { upTo, names: this.#disk.journal.slice(commit, upTo).flat() };
    return new Promise((resolve) => this.#life.plan(this.#loadMs(), () => resolve(page)));
  }

  /** Returns short pages, and now and then an empty one, like a store that builds its index. */
  namesAfter({ pattern, after, count }: NameRange): Promise<NamePage> {
    if (this.#isClosed) return Promise.reject(new Error(CLOSED));
    const { registers } = this.#disk;
    const matches = matcherOf(pattern);
    const all = [...registers.keys()].filter((name) => name > after && matches(name) && !isOfSystem(name)).sort();
    const names = all
      .slice(0, Math.round(this.#dice.between(0, count)))
      .map((name) => ({ name, isDecided: registers.get(name)?.decided === true || this.#marked.has(name) }));
    const page = { names, next: names.length < all.length ? (names.at(-1)?.name ?? after) : undefined };
    return new Promise((resolve) => this.#life.plan(this.#loadMs(), () => resolve(page)));
  }

  listUndecided(): Promise<readonly string[]> {
    if (this.#isClosed) return Promise.reject(new Error(CLOSED));
    const list = () =>
      [...this.#disk.registers.keys()].filter((name) => {
        const state = this.#stateOf(name);
        return state !== undefined && state.accepted !== null && !state.decided && !this.retired.covers(name);
      });
    if (this.#disk.damaged.size > 0) this.#failAtDamage(list());
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const afterSavesMs = Math.max(0, this.#lastCommitMs - this.#world.timeline.nowMs);
    return new Promise((resolve) => this.#life.plan(afterSavesMs + this.#loadMs(), () => resolve(list())));
  }

  /** A note counts at once, and some never get onto the disk. */
  noteFollowed(member: MemberId, followed: Followed): void {
    this.followed.set(member, followed);
    if (this.#life.isAlive && this.#dice.chance(0.5)) this.#disk.followed.set(member, followed);
  }

  /** Ignores retired registers, and removes the marks of the others. */
  save(all: readonly Change[]): Promise<void> {
    const changes = all.filter(({ name }) => !this.retired.covers(name));
    for (const { name } of changes) this.#marked.delete(name);
    const noted = changes.length === 0 ? [] : this.#takeNoted();
    this.#world.tampering.beforeSave?.(this.#disk, changes);
    return this.#commit(changes, () => {
      this.#life.votes.onCommit(this.#disk, all);
      if (changes.length > 0) this.#disk.journal.push(changes.map(({ name }) => name));
      for (const change of changes) {
        this.#life.votes.onSaved(this.#disk, change);
        this.#disk.registers.set(change.name, change.after);
        this.#disk.marks.delete(change.name);
      }
      if (changes.length > 1 && this.#dice.chance(0.2)) this.#splitLastCommit();
      this.#applyRules();
      this.#keepPeers(noted);
      this.#world.conduct.onSaved(this.#life);
      this.#world.witness?.onSaved(this.#life.address, changes);
    });
  }

  /** Some of the marks are kept in memory, some get onto the disk in time, and some are lost at once. */
  markDecided(all: readonly string[]): void {
    if (!this.#life.isAlive) return;
    const names = all.filter((name) => !this.retired.covers(name));
    const { trace } = this.#world;
    for (const name of names) {
      this.#life.votes.onNoted(this.#disk, name);
      this.#world.witness?.onMarked(this.#life.address, name);
      trace.note(`${this.#life} marks as decided`, { name });
    }
    if (this.#dice.chance(0.3)) return;
    // No rule of retirement may rest on a mark.
    for (const name of names) if (!isRetirementEntry(name)) this.#marked.add(name);
    if (this.#dice.chance(0.5)) this.#life.plan(this.#dice.between(0, 500), () => this.#keepMarks(names));
  }

  async savePeer(member: MemberId, record: PeerRecord): Promise<void> {
    // From here on: what is noted while it is being saved is noted of the new record.
    this.#book.set(member, record);
    this.#notedPeers.delete(member);
    const saved = this.#commitOnly(() => {
      this.#disk.peers.set(member, record);
      this.#world.onPeerSaved(this.#disk, member, record);
    }).then(() => this.#world.conduct.onPeerSaved(this.#life, member, record));
    if (!this.#world.tampering.savesPeersEarly) await saved;
  }

  notePeerCommits(member: MemberId, commits: number): void {
    const record = this.#book.get(member);
    if (this.#world.tampering.forgetsPeerCounts) return;
    if (record === undefined || commits <= record.commits) return;
    this.#book.set(member, { ...record, commits });
    this.#notedPeers.add(member);
  }

  async flushPeers(): Promise<void> {
    if (this.#isClosed) throw new Error(CLOSED);
    const noted = this.#takeNoted();
    if (noted.length > 0) await this.#commitOnly(() => this.#keepPeers(noted));
  }

  async close(): Promise<void> {
    const flushing = this.#isClosed || this.#world.tampering.forgetsPeersAtClose ? undefined : this.flushPeers();
    this.#isClosed = true;
    await flushing;
    // As in the real store, whoever waits for a commit hears of it first, also that it failed.
    const endMs = this.#lastCommitMs + ANSWER_MAX_MS;
    await new Promise<void>((resolve) => this.#life.plan(endMs - this.#world.timeline.nowMs, resolve));
  }

  /** Ends the store if a vote on one of these registers needs a damaged block. */
  #failAtDamage(names: readonly string[]): void {
    const commit = damageUnder(this.#disk, names);
    if (commit === undefined) return;
    this.#failure ??= new StoreCorruptError(`${this.#damageAt(commit).finding} ${VOTE_ON_DAMAGE}`);
    this.#life.hasFailedCommit = true;
  }

  #damageAt(commit: number): DamagedBlockError {
    const finding = `Commit ${commit} of ${this.#disk.storeId} is damaged.`;
    this.damage ??= finding;
    this.#world.count('damaged block met');
    return new DamagedBlockError(finding, 'Replace the store.', commit - 1);
  }

  #failLater(error: Error): Promise<never> {
    return new Promise((_, reject) => this.#life.plan(this.#loadMs(), () => reject(this.#failure ?? error)));
  }

  /** Returns the state of a register with its mark. A retired one is there until the eraser has taken it. */
  #stateOf(name: string): RegisterState | undefined {
    if (isOfSystem(name) && isErasable(name, this.retired, this.#disk.epoch)) return undefined;
    const state = this.#disk.registers.get(name);
    return state !== undefined && this.#marked.has(name) ? { ...state, decided: true } : state;
  }

  /** The real store splits a large save into commits, so a page of its journal can end within a save. */
  #splitLastCommit(): void {
    const { journal } = this.#disk;
    const names = journal.pop() ?? [];
    const at = 1 + this.#dice.below(names.length - 1);
    journal.push(names.slice(0, at), names.slice(at));
  }

  #applyRules(): void {
    applyAmong(this.retired, this.#disk.registers);
    this.#eraser.wake();
  }

  #takeNoted(): (readonly [member: MemberId, commits: number])[] {
    const noted = [...this.#notedPeers].map((member) => [member, this.#book.get(member)?.commits ?? 0] as const);
    this.#notedPeers.clear();
    return noted;
  }

  #keepPeers(noted: readonly (readonly [member: MemberId, commits: number])[]): void {
    for (const [member, commits] of noted) {
      const record = this.#disk.peers.get(member);
      if (record !== undefined && commits > record.commits) this.#disk.peers.set(member, { ...record, commits });
    }
  }

  #keepMarks(names: readonly string[]): void {
    for (const name of names) {
      const state = this.#disk.registers.get(name);
      if (state === undefined || state.decided || !this.#marked.has(name)) continue;
      this.#disk.registers.set(name, { ...state, decided: true });
      this.#disk.marks.add(name);
    }
  }

  async #commitOnly(write: () => void): Promise<void> {
    await this.#commit([], write);
  }

  #commit(changes: readonly Change[], write: () => void): Promise<void> {
    const { timeline, trace, count, faults, tampering } = this.#world;
    if (!this.#life.isTurnOn()) return new Promise(() => undefined);
    if (this.#isClosed) return Promise.reject(new Error(CLOSED));
    const fails = this.#dice.chance(faults.failedCommitShare);
    const isKept = !fails || this.#dice.chance(0.5);
    const what = fails ? `failed commit, ${isKept ? 'kept' : 'gone'}` : 'commit';
    this.#lastCommitMs = Math.max(this.#lastCommitMs, timeline.nowMs + this.#commitMs()) + this.#disk.commitDelayMs;
    return new Promise((resolve, reject) => {
      if (tampering.resolvesEarly) resolve();
      timeline.plan(this.#lastCommitMs - timeline.nowMs, () => {
        if (!this.#life.isAlive) return;
        // As in the real store, the first failure is final: what was asked for after it is not written.
        const isOver = this.#life.hasFailedCommit;
        this.#life.hasFailedCommit ||= fails;
        const answer = () => (fails || isOver ? reject(this.#failure ?? new Error(INJECTED_FAILURE)) : resolve());
        if (isKept && !isOver) write();
        if (fails) count('failed commit');
        trace.note(`${this.#life} ${what}`, changes);
        this.#life.plan(this.#dice.between(0, ANSWER_MAX_MS), answer);
      });
    });
  }

  #loadMs(): number {
    const { faults, count } = this.#world;
    if (!this.#dice.chance(faults.slowCommitShare)) return this.#dice.between(0, 1);
    count('slow load');
    return this.#dice.between(0, 100);
  }

  #commitMs(): number {
    const { options, faults, count } = this.#world;
    if (!this.#dice.chance(faults.slowCommitShare)) return this.#dice.between(0.1, 0.5 + options.jitterMs / 10);
    count('slow commit');
    return this.#dice.between(10, 1_000);
  }
}

function identityOf({ cluster, member, members, storeId, incarnation, epoch }: Disk): Identity {
  return { cluster, member, members: epoch === 0 ? succession(members) : members, storeId, incarnation, epoch };
}
