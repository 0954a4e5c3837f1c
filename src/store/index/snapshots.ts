import type { Extent } from '../journal/block.ts';
import { type Keydir, SEGMENTS } from './keydir.ts';
import { GROUP_SEGMENTS, type IndexFile } from './saved-index.ts';

/** The most registers that a start replays in a small store. In a large one it is an eighth of all. */
const REPLAY_REGISTERS = 131_072;
const REPLAY_SHARE = 8;
/** The cost of replaying a commit besides its registers, in registers. */
const COMMIT_REGISTERS = 8;
/**
 * All groups are also saved once for this many bytes of values per register in the keydir, and at most once in 8 MiB. A
 * crash loses the flags "decided" that were set since, and it takes a round with the value to get one back.
 */
const VALUE_BYTES_PER_REGISTER = 64;
const GROUPS = SEGMENTS / GROUP_SEGMENTS;

/** The part of `Commits` that a snapshot depends on. */
interface IndexedCommits {
  readonly begun: Extent;
  settled(replayedFrom: number): Promise<void>;
}

/**
 * Saves the keydir in the background, one group of segments at a time, in step with the journal. So a start replays
 * only the commits after the oldest group, and the bytes written for each register do not depend on the size of the
 * store.
 */
export class Snapshots {
  readonly #keydir: Keydir;
  readonly #file: IndexFile;
  readonly #commits: IndexedCommits;
  readonly #registers: () => number;
  readonly #onFailed: (error: unknown) => void;
  /** The growth of the journal since the start, in registers, and its value when each group was last saved. */
  #grown = 0;
  readonly #grownAt = new Array<number>(GROUPS).fill(0);
  /** The commit up to which each group is complete in the file; 0 until this process has saved it. */
  readonly #lasts = new Array<number>(GROUPS).fill(0);
  /** The part of that growth for which no group was saved yet. */
  #owed = 0;
  #hasUncounted = false;
  #isEnding = false;
  #work: Promise<void> | undefined;

  /** @param registers returns the number of registers in the keydir. */
  constructor(
    keydir: Keydir,
    file: IndexFile,
    commits: IndexedCommits,
    registers: () => number,
    onFailed: (error: unknown) => void,
  ) {
    this.#registers = registers;
    this.#keydir = keydir;
    this.#file = file;
    this.#commits = commits;
    this.#onFailed = onFailed;
  }

  /** Counts registers whose commits have begun, and saves a group of segments when one is due. */
  count(registers: number, commits: number, valueBytes = 0): void {
    const share = valueBytes / (VALUE_BYTES_PER_REGISTER * Math.max(REPLAY_REGISTERS, this.#registers()));
    const growth = Math.max(registers + commits * COMMIT_REGISTERS, share * this.#replayRegisters);
    this.#grown += growth;
    // One pass over the groups saves everything.
    this.#owed = Math.min(this.#owed + growth, this.#replayRegisters);
    if (this.#work === undefined && !this.#isEnding && this.#owed >= this.#stepRegisters) {
      this.#work = this.#run().catch(this.#onFailed);
    }
  }

  /** The most commits that a start replays. */
  get replayCommits(): number {
    return this.#replayRegisters / COMMIT_REGISTERS;
  }

  /** Notes that entries were marked or removed without a commit. */
  noteUncounted(): void {
    this.#hasUncounted = true;
  }

  /** Saves all segments for good. Pauses after each group. */
  async *saveAll(): AsyncGenerator<void, void> {
    for (let group = 0; group < GROUPS; group += 1) {
      await this.#save(group);
      yield;
    }
    await this.#file.sync();
  }

  /** Stops after the group that is being saved. */
  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#work;
  }

  /** Saves all changes after `end`, so that the next start has nothing to replay. */
  async saveRest(): Promise<void> {
    for (let group = 0; group < GROUPS; group += 1) {
      if (this.#hasUncounted || this.#grownAt[group] !== this.#grown) await this.#save(group);
    }
  }

  get #replayRegisters(): number {
    return Math.max(REPLAY_REGISTERS, this.#registers() / REPLAY_SHARE);
  }

  get #stepRegisters(): number {
    return this.#replayRegisters / GROUPS;
  }

  async #run(): Promise<void> {
    while (!this.#isEnding && this.#owed >= this.#stepRegisters) {
      this.#owed -= this.#stepRegisters;
      await this.#save(this.#grownAt.indexOf(Math.min(...this.#grownAt)));
    }
    this.#work = undefined;
  }

  /**
   * Copies a group of segments, and writes it once the commits that it refers to are on disk: a crash can lose them
   * before.
   */
  async #save(group: number): Promise<void> {
    const from = group * GROUP_SEGMENTS;
    const copies = Array.from({ length: GROUP_SEGMENTS }, (_, at) => this.#keydir.segment(from + at).copy());
    const last = this.#commits.begun;
    this.#grownAt[group] = this.#grown;
    this.#lasts[group] = last.commit;
    await this.#commits.settled(Math.min(...this.#lasts));
    await this.#file.write(from, last, copies);
  }
}
