import type { Followed } from '../common/ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type { PeerRecord } from '../protocol/membership.ts';
import {
  type Accepted,
  type Change,
  type Decision,
  type Proposal,
  type RegisterState,
  sameProposal,
} from '../protocol/register.ts';
import type { AppliedRules } from './erase/applied-rules.ts';
import type { Progress } from './erase/progress.ts';
import type { SavedZone } from './erase/zones.ts';
import type { Keydir, Location } from './index/keydir.ts';
import type { IndexFile } from './index/saved-index.ts';
import { type Block, blockOf, bytesOf, type Extent, isNew, type Saved, type Written } from './journal/block.ts';
import type { Journal } from './journal/journal.ts';
import { splitIntoCommits } from './journal/split.ts';
import type { StoreLock } from './lock/store-lock.ts';
import { PeerBook } from './peer-book.ts';
import type { Database } from './sqlite/database.ts';
import type { IdentityRow } from './sqlite/identity.ts';
import { writePeers } from './sqlite/peers.ts';
import type { Scrubber } from './sqlite/scrubber.ts';
import type { FileGuard } from './wal/file-guard.ts';
import type { WatermarkWriter } from './wal/watermark.ts';
import type { WriteQueue } from './write-queue.ts';

/** The parts of an open store: its files are locked and checked, and its incarnation is saved. */
export interface StoreParts {
  readonly file: string;
  readonly lock: StoreLock;
  readonly database: Database;
  /** The scrubber of the journal. If that is clean at the start, so are both indexes. */
  readonly scrubber: Scrubber;
  readonly guard: FileGuard;
  readonly watermark: WatermarkWriter;
  readonly journal: Journal;
  readonly keydir: Keydir;
  readonly indexFile: IndexFile;
  readonly identity: IdentityRow;
  readonly peers: ReadonlyMap<MemberId, PeerRecord>;
  readonly followed: ReadonlyMap<MemberId, Followed>;
  readonly last: Extent;
  /** The rules of the latest snapshot. Later entries of the log are still to be applied. */
  readonly rules: AppliedRules;
  /** Undefined for a store that has never saved anything about retirement. */
  readonly progress: Progress | undefined;
  readonly zones: readonly SavedZone[];
  /** The part of the journal that the start replayed, because the index file lacked it. */
  readonly replayed: { readonly registers: number; readonly commits: number };
  /** See `Checked.missingLog`. */
  readonly missingLog: string | undefined;
}

/** A register that may have a state, with the commits that may have it, the latest first. */
interface Wanted {
  readonly name: string;
  readonly locations: readonly Location[];
}

/** A state in its block. It has its proposal unless an earlier block has that. */
interface Found extends Saved {
  readonly proposal: Proposal | undefined;
}

const NO_BLOCKS: ReadonlyMap<number, Block> = new Map();

/**
 * Writes the commits of a store, with the notes about peers, and finds the states of registers in them: first their
 * commits in the keydir, then their blocks in memory or in the journal.
 */
export class Commits {
  readonly peers: PeerBook;
  readonly #database: Database;
  readonly #journal: Journal;
  readonly #keydir: Keydir;
  readonly #writeQueue: WriteQueue;
  readonly #rules: AppliedRules;
  readonly #watermark: WatermarkWriter;
  /**
   * The places of the proposals of loaded states. The next state of a register refers to its proposal there instead
   * of repeating it.
   */
  readonly #written = new WeakMap<Accepted, Written>();
  #finished: Extent;
  #begun: Extent;
  /** The last commit whose notes of peers are in the table of peers. */
  #peersFlushed = 0;

  constructor(parts: StoreParts, writeQueue: WriteQueue) {
    this.peers = new PeerBook(parts.peers);
    this.#database = parts.database;
    this.#journal = parts.journal;
    this.#keydir = parts.keydir;
    this.#writeQueue = writeQueue;
    this.#rules = parts.rules;
    this.#watermark = parts.watermark;
    this.#finished = parts.last;
    this.#begun = parts.last;
  }

  /** The last commit on disk. */
  get finished(): Extent {
    return this.#finished;
  }

  /** The last commit whose registers can be found, on disk or not yet. */
  get begun(): Extent {
    return this.#begun;
  }

  /**
   * Writes one or more commits, all or none, and resolves once they are on disk. The blocks are built before this
   * returns, so the caller may then change the values, and a look-up knows that it has to wait.
   */
  save(changes: readonly Change[]): Promise<void> {
    const blocks = splitIntoCommits(changes, (change) => this.#writtenBefore(change) !== undefined).map((some) =>
      this.#begin(some),
    );
    const extent = this.#begun;
    return this.#writeQueue.run(async () => {
      if (blocks.length > 0) await this.#journal.append(blocks);
      const raising = blocks.length === 0 ? undefined : this.#watermark.afterCommit(extent.commit);
      if (raising !== undefined) await raising;
      this.#finished = extent;
    }, bytesOf(blocks));
  }

  savePeers(records: ReadonlyMap<MemberId, PeerRecord>): Promise<void> {
    for (const [member, record] of records) this.peers.set(member, record);
    return this.#writeQueue.run(() => writePeers(this.#database, records, this.#finished.commit));
  }

  /** Writes the notes about peers to their table. */
  flushPeers(): Promise<void> {
    return this.#writeQueue.run(async () => {
      const { commit } = this.#finished;
      const records = this.peers.takeForTable();
      if (records !== undefined) await writePeers(this.#database, records, commit);
      this.#peersFlushed = commit;
    });
  }

  /**
   * Resolves once all commits so far are on disk, and the table of peers has the notes of the blocks up to
   * `replayedFrom`, which the next start does not read. Rejects if a commit failed.
   */
  async settled(replayedFrom: number): Promise<void> {
    await (replayedFrom > this.#peersFlushed ? this.flushPeers() : this.#writeQueue.run(async () => undefined));
  }

  /** Builds the next block. Its registers are found from now on, before it is written. */
  #begin(changes: readonly Change[]): Block {
    const block = blockOf(this.#begun, this.peers.takeNoted(), changes, (one) => this.#writtenBefore(one));
    this.#begun = block;
    this.#journal.keepInMemory(block);
    for (const { name, before } of changes) this.#keydir.set(name, block.commit, isNew(before), this.#journal);
    // Only once all have their entries: two of them may look alike.
    for (const { name, after } of changes) if (after.decided) this.#keydir.markDecided(name);
    return block;
  }

  /**
   * Finds the place of the accepted proposal of a change, if it is already written: a promise or a decision does not
   * change it.
   */
  #writtenBefore({ before, after }: Change): Written | undefined {
    if (before.accepted === null || after.accepted === null) return undefined;
    const isSame = sameProposal(before.accepted.proposal, after.accepted.proposal);
    return isSame ? this.#written.get(before.accepted) : undefined;
  }

  /** Returns whether one of these registers may have a state. `false` is certain, and the common case of a write. */
  mayFind(names: readonly string[]): boolean {
    return names.some((name) => this.#keydir.mayHave(name));
  }

  /** Returns the decision of a register, if a finished commit has it and is in memory. */
  recall(name: string): Decision | undefined {
    for (const { commit, isDecided } of this.#keydir.find(name)) {
      const block = commit <= this.#finished.commit ? this.#journal.inMemory(commit) : undefined;
      const index = block?.find(name);
      if (block === undefined || index === undefined) continue;
      if (this.#rules.isErasable(name)) return undefined;
      const { decided, accepted } = block.saved(index);
      if (accepted === null || !(decided || isDecided)) return undefined;
      const holder = accepted.at.commit === commit ? block : this.#journal.inMemory(accepted.at.commit);
      return holder && { ballot: accepted.ballot, proposal: holder.proposal(accepted.at.index) };
    }
    return undefined;
  }

  /** Lists the registers among these that may have a state. */
  search(names: readonly string[]): Wanted[] {
    const wanted: Wanted[] = [];
    for (const name of names) {
      const locations = this.#keydir.find(name);
      if (locations.length > 0 && !this.#rules.isErasable(name)) wanted.push({ name, locations });
    }
    return wanted;
  }

  /**
   * Reads the states of registers.
   * @throws StoreCorruptError if a block is missing or damaged.
   */
  async readStates(wanted: readonly Wanted[], onProgress?: () => void): Promise<Map<string, RegisterState>> {
    const found = await this.#findSaved(wanted, onProgress);
    const earlier: number[] = [];
    for (const { accepted, proposal } of found.values()) {
      if (accepted !== null && proposal === undefined) earlier.push(accepted.at.commit);
    }
    const blocks = earlier.length === 0 ? NO_BLOCKS : await this.#journal.read(earlier, onProgress);
    const states = new Map<string, RegisterState>();
    for (const [name, { promised, decided, accepted: held, proposal: own }] of found) {
      // A rule may have come during the reads, and the proposal may be erased by now.
      if (this.#rules.isErasable(name)) continue;
      if (held === null) {
        states.set(name, { promised, accepted: null, decided: false });
        continue;
      }
      const proposal = own ?? (blocks.get(held.at.commit) as Block).proposal(held.at.index);
      const accepted = { ballot: held.ballot, proposal };
      // The state of a decided register no longer changes.
      if (!decided) this.#written.set(accepted, held.at);
      states.set(name, { promised, accepted, decided });
    }
    return states;
  }

  /** Finds each register in the latest block that names it. If all its blocks name other registers, it has no state. */
  async #findSaved(wanted: readonly Wanted[], onProgress?: () => void): Promise<Map<string, Found>> {
    const found = new Map<string, Found>();
    let open = wanted;
    for (let attempt = 0; open.length > 0; attempt += 1) {
      open = open.filter(({ locations }) => locations.length > attempt);
      const commitOf = ({ locations }: Wanted) => (locations[attempt] as Location).commit;
      const blocks = await this.#journal.read(open.map(commitOf), onProgress);
      open = open.filter((one) => {
        const block = blocks.get(commitOf(one)) as Block;
        const index = block.find(one.name);
        if (index === undefined) return true;
        const { promised, decided, accepted } = block.saved(index);
        const proposal = accepted?.at.commit === block.commit ? block.proposal(accepted.at.index) : undefined;
        const { isDecided } = one.locations[attempt] as Location;
        found.set(one.name, { promised, decided: decided || isDecided, accepted, proposal });
        return false;
      });
    }
    return found;
  }
}
