import { dirname } from 'node:path';
import { DamagedBlockError } from '../common/contract/damaged-block.ts';
import { NoStoreError, type SteleError, StoreCorruptError, StoreFailedError } from '../common/contract/errors.ts';
import type { Erasure } from '../common/contract/status.ts';
import type { Followed, Identity, JournalPage, NamePage, NameRange, Store } from '../common/ports.ts';
import { backgroundClockOf } from '../common/timing/timers.ts';
import { type MemberId, nextIncarnation } from '../protocol/ballot.ts';
import { type Epoch, NO_EPOCH, peersIn } from '../protocol/epochs.ts';
import type { PeerRecord } from '../protocol/membership.ts';
import {
  type Change,
  type Decision,
  isFloorRegister,
  isRetirementEntry,
  type RegisterState,
} from '../protocol/register.ts';
import { applySaved, decidesEntry } from '../protocol/retirement-log.ts';
import { succession } from '../protocol/succession.ts';
import { Pace } from './background/pace.ts';
import { Commits, type StoreParts } from './commits.ts';
import type { AppliedRules } from './erase/applied-rules.ts';
import { Eraser } from './erase/eraser.ts';
import { Ledger, requireRules } from './erase/progress.ts';
import { indexFailure, loadFailure } from './failures.ts';
import { namesFileOf } from './files.ts';
import { Snapshots } from './index/snapshots.ts';
import { undecidedIn } from './index/undecided.ts';
import { pageAfter } from './journal/page.ts';
import { ScanPositionFile } from './journal/scan-position.ts';
import { Scanner } from './journal/scanner.ts';
import { Indexer } from './names/indexer.ts';
import { NameFile } from './names/name-file.ts';
import { NameIndex } from './names/name-index.ts';
import { type IdentityRow, writeIdentity } from './sqlite/identity.ts';
import { setFloorVersion, setStrictVersion } from './sqlite/schema.ts';
import { StreamPositionFile } from './stream-position.ts';
import { WriteQueue } from './write-queue.ts';

const NOTHING: ReadonlyMap<string, RegisterState> = new Map();

/** The effect of a damaged block on a read. */
type DamageEffect = 'ends the store' | 'fails the call';

/**
 * The store on SQLite. Calls take effect in their order, so a load sees the saves before it. The first failure is
 * final: everything after it fails too. Only a copy, a list or background work may fail alone, at a damaged block.
 */
export class SqliteStore implements Store {
  readonly retired: AppliedRules;
  readonly streamPosition: StreamPositionFile;
  readonly #followed: Map<MemberId, Followed>;
  readonly #parts: StoreParts;
  readonly #writeQueue: WriteQueue;
  readonly #commits: Commits;
  readonly #commitsAtOpen: number;
  readonly #snapshots: Snapshots;
  readonly #names: NameIndex;
  readonly #pace: Pace;
  readonly #indexer: Indexer;
  readonly #ledger: Ledger;
  readonly #eraser: Eraser;
  readonly #scanPosition: ScanPositionFile;
  readonly #scanner: Scanner;
  readonly #loads = new Set<Promise<unknown>>();
  #identity: IdentityRow;
  #shown: Identity;
  #closed: Promise<void> | undefined;
  #hasStrictVersion = false;

  /** @param dataDir differs from the directory of the journal if that is a link. */
  constructor(parts: StoreParts, dataDir = dirname(parts.file)) {
    const { file, scrubber, journal, keydir, indexFile, rules, replayed } = parts;
    this.retired = rules;
    rules.epoch = parts.identity.epoch;
    this.#identity = parts.identity;
    this.#shown = shown(parts.identity);
    this.#followed = new Map(parts.followed);
    this.#parts = parts;
    this.#writeQueue = new WriteQueue(file, scrubber, parts.guard);
    this.streamPosition = new StreamPositionFile(dataDir, parts.identity.storeId, rules);
    this.#commits = new Commits(parts, this.#writeQueue);
    this.#commitsAtOpen = this.commits;
    this.#ledger = new Ledger(parts, this.#writeQueue);
    const registers = () => this.#commits.begun.registers - this.#ledger.erasedRegisters + rules.entries;
    this.#snapshots = new Snapshots(keydir, indexFile, this.#commits, registers, (error) => {
      this.#writeQueue.fail(indexFailure(error, file));
    });
    this.#snapshots.count(replayed.registers, replayed.commits);
    const names = new NameFile(namesFileOf(file), parts.identity.storeId, scrubber.isClean);
    this.#names = new NameIndex({ file: names, journal, keydir, rules, commits: this.#commits });
    // Its timers only resolve promises, and cannot fail.
    const clock = backgroundClockOf(() => undefined);
    this.#pace = new Pace(this.#commits, clock);
    this.#scanPosition = new ScanPositionFile(dataDir, parts.identity.storeId);
    this.#scanner = new Scanner({
      journal,
      commits: this.#commits,
      positions: this.#scanPosition,
      clock,
      fail: (error) => this.#writeQueue.fail(loadFailure(error, file)),
    });
    this.#pace.wake(this.#scanner);
    this.#indexer = new Indexer(this.#names, this.#pace);
    this.#indexer.wake();
    this.#eraser = new Eraser({
      ...parts,
      writeQueue: this.#writeQueue,
      commits: this.#commits,
      ledger: this.#ledger,
      snapshots: this.#snapshots,
      names: this.#names,
      indexer: this.#indexer,
      scanner: this.#scanner,
      streamPosition: this.streamPosition,
      store: this,
    });
  }

  get identity(): Identity {
    return this.#shown;
  }

  get peers(): ReadonlyMap<MemberId, PeerRecord> {
    return this.#commits.peers.records;
  }

  get commits(): number {
    return this.#commits.finished.commit;
  }

  get registers(): number {
    return this.#commits.finished.registers - this.#ledger.erasedRegisters;
  }

  get erasure(): Erasure {
    const { erasedEntries, erasedRegisters, freedBytes } = this.#ledger.progress;
    return { erasedEntries, erasedRegisters, freedBytes };
  }

  get damage(): string | undefined {
    return this.#scanner.damage;
  }

  /** The path of its write-ahead log, if that may have been lost before the start: see `Checked.missingLog`. */
  get missingLog(): string | undefined {
    return this.#parts.missingLog;
  }

  /** Whether it has more to erase. */
  get isErasing(): boolean {
    return this.#isUsable && this.#eraser.hasWork;
  }

  /** Returns the bytes of its files that are free for reuse. A failure here does not end the store. */
  async reusableBytes(): Promise<number> {
    this.#requireUsable();
    const { database, indexFile } = this.#parts;
    const measuring = Promise.all([database.space(), indexFile.reusableBytes(), this.#names.reusableBytes()]);
    this.#loads.add(measuring);
    const [{ freeBytes }, ofIndex, ofNames] = await measuring.finally(() => this.#loads.delete(measuring));
    return freeBytes + ofIndex + ofNames;
  }

  /** Returns the schema version in its file. A failure here does not end the store. */
  async schema(): Promise<number> {
    this.#requireUsable();
    return Number(await this.#parts.database.pragma('user_version'));
  }

  /** Returns why the store has ended, if its file or its log was taken away. The commits of the log are saved first. */
  async findLoss(): Promise<SteleError | undefined> {
    const { guard } = this.#parts;
    if (this.#isUsable && guard.hasChanged()) await this.#writeQueue.run(async () => undefined).catch(() => undefined);
    return guard.loss;
  }

  get enrolled(): boolean {
    return this.#identity.enrolled;
  }

  async enrol(): Promise<void> {
    this.#requireUsable();
    await this.#writeQueue.run(() => this.#writeIdentity({ enrolled: true }));
  }

  get isSealed(): boolean {
    return this.#identity.sealed;
  }

  async seal(): Promise<void> {
    this.#requireUsable();
    await this.#writeQueue.run(() => this.#writeIdentity({ sealed: true }));
  }

  async enter({ number, replicas }: Epoch): Promise<void> {
    this.#requireUsable();
    const members = replicas.map(({ member }) => member);
    await this.#writeQueue.run(async () => {
      const incarnation = nextIncarnation(this.#identity.incarnation);
      const { database } = this.#parts;
      const changed = { epoch: number, members, replicas, incarnation, enrolled: true, sealed: number === NO_EPOCH };
      const identity = await database.transaction(async () => {
        await setFloorVersion(database, false);
        const written = await this.#putIdentity(changed);
        await this.#eraser.noteIncarnation(incarnation);
        return written;
      });
      await this.#showIdentity(identity);
    });
    this.#pace.wake(this.#eraser);
    const peers = peersIn({ replicas }, this.#identity.member, this.peers);
    if (peers.size === 0) return;
    this.#requireUsable();
    // All are saved together, so that notes that arrive meanwhile are not lost.
    await this.#commits.savePeers(peers);
  }

  recall(name: string): Decision | undefined {
    return this.#isUsable ? this.#commits.recall(name) : undefined;
  }

  seemsDecided(name: string): boolean {
    return this.#parts.keydir.hasDecidedFlag(name);
  }

  /**
   * Returns whether the latest state of a register was saved before the store was opened, and lacks the flag "decided". It
   * reads no block, so a name whose hash looks like that of such a register passes too.
   */
  isOldVote(name: string): boolean {
    const [latest] = this.#parts.keydir.find(name);
    return latest !== undefined && !latest.isDecided && latest.commit <= this.#commitsAtOpen;
  }

  find(names: readonly string[]): ReadonlyMap<string, RegisterState> | undefined {
    return this.#isUsable && !this.#commits.mayFind(names) ? NOTHING : undefined;
  }

  load(names: readonly string[], onProgress?: () => void): Promise<ReadonlyMap<string, RegisterState>> {
    return this.#load(names, 'ends the store', onProgress);
  }

  loadForCopy(names: readonly string[], onProgress?: () => void): Promise<ReadonlyMap<string, RegisterState>> {
    return this.#load(names, 'fails the call', onProgress);
  }

  async #load(names: readonly string[], damage: DamageEffect, onProgress: (() => void) | undefined) {
    this.#requireUsable();
    const wanted = this.#commits.search(names);
    if (wanted.length === 0) return NOTHING;
    return await this.#read(damage, async () => {
      // A crash could lose a state that is not on disk yet, after an answer that depends on it.
      const isWritten = wanted.every(({ locations }) => locations.every(({ commit }) => commit <= this.commits));
      if (!isWritten) await this.#writeQueue.idle();
      if (this.#writeQueue.failure !== undefined) throw this.#writeQueue.failure;
      return await this.#commits.readStates(wanted, onProgress);
    });
  }

  async savedAfter(commit: number, last = this.commits): Promise<JournalPage> {
    this.#requireUsable();
    const end = Math.min(this.commits, last);
    return await this.#read('fails the call', () => pageAfter(this.#parts.journal, commit, end));
  }

  async namesAfter(range: NameRange): Promise<NamePage> {
    this.#requireUsable();
    const page = await this.#read('fails the call', () => this.#names.page(range));
    this.#indexer.wake();
    return page;
  }

  async listUndecided(): Promise<readonly string[]> {
    this.#requireUsable();
    const commits = this.#parts.keydir.undecidedCommits();
    return await this.#read('ends the store', async () => {
      await this.#writeQueue.idle();
      if (this.#writeQueue.failure !== undefined) throw this.#writeQueue.failure;
      return await undecidedIn(commits, this.#parts, this);
    });
  }

  get followed(): ReadonlyMap<MemberId, Followed> {
    return this.#followed;
  }

  noteFollowed(member: MemberId, followed: Followed): void {
    if (!this.#isUsable) return;
    this.#followed.set(member, followed);
    const { indexFile, file } = this.#parts;
    const writing = indexFile.writeFollowed(member, followed, this.commits, this.retired);
    this.#loads.add(writing);
    writing
      .catch((error: unknown) => this.#writeQueue.fail(indexFailure(error, file)))
      .finally(() => this.#loads.delete(writing));
  }

  async save(all: readonly Change[]): Promise<void> {
    this.#requireUsable();
    const changes = this.retired.size === 0 ? all : all.filter(({ name }) => !this.retired.covers(name));
    // A new schema version reaches the disk first. If that fails, so does the save.
    if (!this.#ledger.isBegun && changes.some(({ name }) => isRetirementEntry(name))) this.#ledger.begin();
    if (changes.some(({ name }) => isFloorRegister(name))) {
      this.#writeQueue.run(() => setFloorVersion(this.#parts.database, true)).catch(() => undefined);
    }
    const before = this.#commits.begun.commit;
    const saving = this.#commits.save(changes);
    const valueBytes = changes.reduce((sum, { after }) => sum + (after.accepted?.proposal.value.length ?? 0), 0);
    this.#snapshots.count(changes.length, this.#commits.begun.commit - before, valueBytes);
    await saving;
    if (decidesEntry(changes)) await this.applyRules();
    this.#indexer.wake();
  }

  /**
   * Applies the rules of retirement that are on disk, and begins to erase.
   * @throws StoreCorruptError if registers were erased by a rule that is missing.
   */
  async applyRules(): Promise<void> {
    await applySaved(this.retired, (names) => this.load(names));
    requireRules(this.#ledger.progress, this.retired.entries, this.#parts.file);
    if (!this.#isUsable) return;
    if (this.retired.hadStrictMark && !this.#hasStrictVersion) {
      this.#hasStrictVersion = true;
      this.#writeQueue.run(() => setStrictVersion(this.#parts.database)).catch(() => undefined);
    }
    if (this.retired.isSnapshotDue) this.#saveRules();
    this.#pace.wake(this.#eraser);
  }

  /** Saves a snapshot of the rules. A failure is reported by the next call. */
  #saveRules(): void {
    const sql = this.retired.takeSnapshot();
    this.#writeQueue.run(() => this.#parts.database.exec(sql), sql.length).catch(() => undefined);
  }

  markDecided(names: readonly string[]): void {
    for (const name of names) {
      // A crash may lose the flag "decided", so no rule of retirement may rest on it.
      if (!this.retired.covers(name) && !isRetirementEntry(name)) this.#parts.keydir.markDecided(name);
    }
    if (names.length > 0) this.#snapshots.noteUncounted();
  }

  async savePeer(member: MemberId, record: PeerRecord): Promise<void> {
    this.#requireUsable();
    await this.#commits.savePeers(new Map([[member, record]]));
  }

  notePeerCommits(member: MemberId, commits: number): void {
    this.#commits.peers.note(member, commits);
  }

  async flushPeers(): Promise<void> {
    this.#requireUsable();
    await this.#commits.flushPeers();
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  get #isUsable(): boolean {
    return this.#closed === undefined && this.#writeQueue.failure === undefined;
  }

  #requireUsable(): void {
    if (this.#isUsable) return;
    const closed = `The store ${this.#parts.file} is closed. Nothing was read or written. Open it again to use it.`;
    throw this.#closed === undefined ? this.#writeQueue.failure : new StoreFailedError(closed);
  }

  /** Reads the journal, and makes `close` wait for that. Any failure other than a damaged block is final. */
  async #read<Result>(damage: DamageEffect, read: () => Promise<Result>): Promise<Result> {
    const reading = read();
    this.#loads.add(reading);
    try {
      return await reading;
    } catch (error) {
      if (error instanceof DamagedBlockError) this.#scanner.note(error);
      if (error instanceof DamagedBlockError && damage === 'fails the call') throw error;
      throw this.#writeQueue.fail(loadFailure(error, this.#parts.file));
    } finally {
      this.#loads.delete(reading);
    }
  }

  async #close(): Promise<void> {
    await this.#pace.stop();
    if (this.retired.isSnapshotDueAtClose) this.#saveRules();
    await this.#writeQueue.idle();
    await Promise.allSettled(this.#loads);
    await this.#scanPosition.idle();
    await this.#names.close();
    await this.#snapshots.end();
    const { database, scrubber, guard, watermark, lock, indexFile } = this.#parts;
    try {
      if (this.#writeQueue.failure === undefined) await this.#commits.flushPeers();
      // The failure may have come from a log that was cut short.
      else if (guard.loss === undefined && guard.isLogCut()) await guard.inspect();
      if (this.#writeQueue.failure === undefined) {
        // This saves work at the next start. A failure loses nothing.
        const saving = this.#writeIdentity({}).then(() => this.#snapshots.saveRest());
        await saving.then(() => this.#eraser.leave()).catch(() => undefined);
      }
    } catch (error) {
      // A program may delete the directory just before it stops its member.
      if (!(error instanceof NoStoreError)) throw error;
    } finally {
      guard.close();
      watermark.close();
      // Each part is closed even if another fails. The lock comes last, when nothing of the store is open.
      await indexFile
        .close()
        .finally(() => database.close())
        .finally(() => scrubber.close())
        .finally(() => lock.release(guard.loss instanceof StoreCorruptError));
    }
  }

  async #writeIdentity(changed: Partial<IdentityRow>): Promise<void> {
    await this.#showIdentity(await this.#putIdentity(changed));
  }

  async #putIdentity(changed: Partial<IdentityRow>): Promise<IdentityRow> {
    const identity = { ...this.#identity, ...changed, commits: this.commits };
    await writeIdentity(this.#parts.database, identity);
    return identity;
  }

  /** Takes on an identity that is on disk. */
  async #showIdentity(identity: IdentityRow): Promise<void> {
    await this.#parts.watermark.afterIdentity(identity);
    this.#identity = identity;
    this.#shown = shown(identity);
    this.retired.epoch = identity.epoch;
  }
}

function shown({ cluster, member, members, storeId, incarnation, epoch }: IdentityRow): Identity {
  return { cluster, member, members: epoch === 0 ? succession(members) : members, storeId, incarnation, epoch };
}
