import { StoreFailedError } from '../contract/errors.ts';
import type { Followed, Identity, JournalPage, Store } from '../ports.ts';
import { type MemberId, nextIncarnation } from '../protocol/ballot.ts';
import { type Epoch, NO_EPOCH, peersIn } from '../protocol/epochs.ts';
import type { PeerRecord } from '../protocol/membership.ts';
import type { Change, Decision, RegisterState } from '../protocol/register.ts';
import { succession } from '../protocol/round-zero.ts';
import { Commits, type StoreParts, Turns } from './commits.ts';
import { indexFailure, loadFailure } from './environment.ts';
import { Snapshots } from './index/saved-index.ts';
import { type IdentityRow, writeIdentity } from './sqlite/identity.ts';

/** The most commits in one page of the journal. A page also ends at this number of names, or bytes of blocks. */
const PAGE_COMMITS = 1_024;
const PAGE_NAMES = 4_096;
const PAGE_BYTES = 262_144;
/** The number of commits that are read at once. */
const PAGE_STEP = 8;

const NOTHING: ReadonlyMap<string, RegisterState> = new Map();

/**
 * The store on SQLite. Calls take effect in their order, so a load sees the saves before it. The first failure is
 * final: everything after it fails too.
 */
export class SqliteStore implements Store {
  readonly #followed: Map<MemberId, Followed>;
  readonly #parts: StoreParts;
  readonly #turns: Turns;
  readonly #commits: Commits;
  readonly #snapshots: Snapshots;
  readonly #loads = new Set<Promise<unknown>>();
  #identity: IdentityRow;
  #shown: Identity;
  #closed: Promise<void> | undefined;

  constructor(parts: StoreParts) {
    const { file, keydir, indexFile, replayed } = parts;
    this.#identity = parts.identity;
    this.#shown = shown(parts.identity);
    this.#followed = new Map(parts.followed);
    this.#parts = parts;
    this.#turns = new Turns(file);
    this.#commits = new Commits(parts, this.#turns);
    this.#snapshots = new Snapshots(keydir, indexFile, this.#commits, (error) => {
      this.#turns.fail(indexFailure(error, file));
    });
    this.#snapshots.count(replayed.registers, replayed.commits);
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
    return this.#commits.finished.registers;
  }

  get enrolled(): boolean {
    return this.#identity.enrolled;
  }

  async enrol(): Promise<void> {
    this.#requireUsable();
    await this.#turns.run(() => this.#writeIdentity({ enrolled: true }));
  }

  get isSealed(): boolean {
    return this.#identity.sealed;
  }

  async seal(): Promise<void> {
    this.#requireUsable();
    await this.#turns.run(() => this.#writeIdentity({ sealed: true }));
  }

  async enter({ number, replicas }: Epoch): Promise<void> {
    this.#requireUsable();
    const members = replicas.map(({ member }) => member);
    await this.#turns.run(async () => {
      const incarnation = nextIncarnation(this.#identity.incarnation);
      await this.#writeIdentity({
        epoch: number,
        members,
        replicas,
        incarnation,
        enrolled: true,
        sealed: number === NO_EPOCH,
      });
    });
    const peers = peersIn({ replicas }, this.#identity.member, this.peers);
    // All are saved together, so that notes that arrive meanwhile are not lost.
    await Promise.all(Array.from(peers, ([member, record]) => this.savePeer(member, record)));
  }

  recall(name: string): Decision | undefined {
    return this.#isUsable ? this.#commits.recall(name) : undefined;
  }

  find(names: readonly string[]): ReadonlyMap<string, RegisterState> | undefined {
    return this.#isUsable && !this.#commits.mayFind(names) ? NOTHING : undefined;
  }

  async load(names: readonly string[]): Promise<ReadonlyMap<string, RegisterState>> {
    this.#requireUsable();
    const wanted = this.#commits.search(names);
    if (wanted.length === 0) return NOTHING;
    return await this.#read(async () => {
      // A crash could lose a state that is not on disk yet, after an answer that depends on it.
      const isWritten = wanted.every(({ locations }) => locations.every(({ commit }) => commit <= this.commits));
      if (!isWritten) await this.#turns.idle();
      if (this.#turns.failure !== undefined) throw this.#turns.failure;
      return await this.#commits.readStates(wanted);
    });
  }

  async savedAfter(commit: number, last = this.commits): Promise<JournalPage> {
    this.#requireUsable();
    const end = Math.min(this.commits, last, commit + PAGE_COMMITS);
    return await this.#read(async () => {
      const names: string[] = [];
      let upTo = commit;
      for (let bytes = 0; upTo < end && names.length < PAGE_NAMES && bytes < PAGE_BYTES; ) {
        const step = Array.from({ length: Math.min(PAGE_STEP, end - upTo) }, (_, index) => upTo + 1 + index);
        // This fills the cache of blocks, because the caller loads the states of these names next.
        for (const block of (await this.#parts.journal.read(step)).values()) {
          names.push(...block.names);
          bytes += block.bytes.length;
        }
        upTo += step.length;
      }
      return { upTo, names };
    });
  }

  get followed(): ReadonlyMap<MemberId, Followed> {
    return this.#followed;
  }

  noteFollowed(member: MemberId, followed: Followed): void {
    if (!this.#isUsable) return;
    this.#followed.set(member, followed);
    const { indexFile, file } = this.#parts;
    const writing = indexFile.writeFollowed(member, followed, this.commits);
    this.#loads.add(writing);
    writing
      .catch((error: unknown) => this.#turns.fail(indexFailure(error, file)))
      .finally(() => this.#loads.delete(writing));
  }

  async save(changes: readonly Change[]): Promise<void> {
    this.#requireUsable();
    const saving = this.#commits.save(changes);
    this.#snapshots.count(changes.length);
    await saving;
  }

  markDecided(names: readonly string[]): void {
    for (const name of names) this.#parts.keydir.markDecided(name);
    if (names.length > 0) this.#snapshots.noteMarks();
  }

  async savePeer(member: MemberId, record: PeerRecord): Promise<void> {
    this.#requireUsable();
    await this.#commits.savePeer(member, record);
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
    return this.#closed === undefined && this.#turns.failure === undefined;
  }

  #requireUsable(): void {
    if (this.#isUsable) return;
    const closed = `The store ${this.#parts.file} is closed. Nothing was read or written. Open it again to use it.`;
    throw this.#closed === undefined ? this.#turns.failure : new StoreFailedError(closed);
  }

  /** Reads the journal, and makes `close` wait for that. A failure is final. */
  async #read<Result>(read: () => Promise<Result>): Promise<Result> {
    const reading = read();
    this.#loads.add(reading);
    try {
      return await reading;
    } catch (error) {
      throw this.#turns.fail(loadFailure(error, this.#parts.file));
    } finally {
      this.#loads.delete(reading);
    }
  }

  async #close(): Promise<void> {
    await this.#turns.idle();
    await Promise.allSettled(this.#loads);
    await this.#snapshots.end();
    const { database, lock, indexFile } = this.#parts;
    try {
      if (this.#turns.failure === undefined) await this.#commits.flushPeers();
      if (this.#turns.failure === undefined) {
        // This saves work at the next start. A failure loses nothing.
        const saving = this.#writeIdentity({}).then(() => this.#snapshots.saveRest());
        await saving.catch(() => undefined);
      }
    } finally {
      // Each part is closed even if another fails. The lock comes last, when nothing of the store is open.
      await indexFile
        .close()
        .finally(() => database.close())
        .finally(() => lock.release());
    }
  }

  async #writeIdentity(changed: Partial<IdentityRow>): Promise<void> {
    const identity = { ...this.#identity, ...changed, commits: this.commits };
    await writeIdentity(this.#parts.database, identity);
    this.#identity = identity;
    this.#shown = shown(identity);
  }
}

function shown({ cluster, member, members, storeId, incarnation, epoch }: IdentityRow): Identity {
  return { cluster, member, members: epoch === 0 ? succession(members) : members, storeId, incarnation, epoch };
}
