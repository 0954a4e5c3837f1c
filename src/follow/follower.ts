import { JOURNAL_START, type JournalPosition, PULLED_REGISTERS_MAX, type Pulled } from '../contract/journal.ts';
import type { Clock } from '../ports.ts';
import type { Rules } from '../protocol/rules.ts';
import { copyByReads, copyMarked, offerOf, type QuorumRead, type Target } from './copy.ts';
import { GoneError, offerAt, type PageFilter, type Source } from './source.ts';

export interface FollowerOptions {
  /** The position to start after. The default is the start of the journal. */
  readonly after?: JournalPosition;
  /** The registers that were open at that position. */
  readonly open?: readonly string[];
  /** Takes the decisions. A caller that copies votes too has no target, and takes whole pages. */
  readonly target?: Target;
  /** Settles the registers that the journal does not mark as decided. Without it, they stay open. */
  readonly read?: QuorumRead | undefined;
  /** Whether all pages include the proposals. Otherwise they do while the target lacks most of them. */
  readonly withProposals?: boolean;
  /** The number of reads in the first step. The default is a whole page. */
  readonly reads?: number;
  /** The time that the reads of a step should take. Their number adapts to it. */
  readonly pace?: { readonly clock: Clock; readonly stepMs: () => number };
  readonly rules?: Pick<Rules, 'decisionIn'>;
}

/** The most open registers that are checked again at a time, if they are not read. */
const OPEN_MAX = 1_024;
/** The most reads in a step that a pace leads to. */
const READS_MAX = 2_048;

const NO_TARGET: Target = { lacking: () => [], take: () => undefined };

/**
 * Copies a journal from a source to a target. It keeps the position, the registers that were still open, and the size
 * of a step. After an error it continues where it was.
 */
export class Follower {
  readonly #source: Source;
  readonly #target: Target;
  readonly #options: FollowerOptions;
  #position: JournalPosition;
  /** The position after the present page, and its registers that are left to read. */
  #next: JournalPosition | undefined;
  #unread: readonly string[] = [];
  /** The registers that were not decided when they were read, each with the commit before its page. */
  readonly #open: Map<string, number>;
  #readsMax: number;
  #lackedShare = 0;

  constructor(source: Source, options: FollowerOptions = {}) {
    this.#source = source;
    this.#target = options.target ?? NO_TARGET;
    this.#options = options;
    this.#position = options.after ?? JOURNAL_START;
    this.#open = new Map(options.open?.map((name) => [name, 0]));
    this.#readsMax = options.reads ?? PULLED_REGISTERS_MAX;
  }

  /** The commit up to which the target has every register, except the open ones. */
  get commit(): number {
    return this.#position.commit;
  }

  get open(): readonly string[] {
    return [...this.#open.keys()];
  }

  /** The commit up to which no register is open. A new follower that starts there misses nothing. */
  get settledCommit(): number {
    let { commit } = this.#position;
    for (const before of this.#open.values()) commit = Math.min(commit, before);
    return commit;
  }

  /** Whether a page is partly copied. */
  get isInPage(): boolean {
    return this.#next !== undefined;
  }

  /** Whether no commit is partly copied. A large one takes several pages. */
  get isBetweenCommits(): boolean {
    return !this.isInPage && this.#position.skip === 0;
  }

  /** The share of the last page that the target lacked. */
  get lackedShare(): number {
    return this.#lackedShare;
  }

  /** Whether the target lacked most of the last page. */
  get isCopying(): boolean {
    return this.#lackedShare > 0.5;
  }

  /**
   * Copies the journal up to its end at the start of the call, and yields each page once it is copied. The position
   * passes a page when the caller is done with it. Some registers come more than once, each time with the latest state.
   * @throws GoneError if a register cannot be read.
   */
  async *pages(): AsyncGenerator<Pulled> {
    // Under load the journal grows endlessly.
    for (let last = Number.POSITIVE_INFINITY; this.commit < last; ) {
      const page = await this.#beginPage();
      last = Math.min(last, page.sender.commits);
      while (this.#unread.length > 0) {
        if (!(await this.#readSome())) throw new GoneError('No majority answered for some registers of the journal.');
      }
      yield page;
      this.moveTo(page.next);
      if (page.end !== undefined) return;
    }
  }

  /**
   * Copies the next page, or as much of it as one step reads.
   * @returns whether all reads were answered.
   */
  async step(filter?: PageFilter): Promise<boolean> {
    const next = this.#next ?? (await this.#beginPage(filter)).next;
    if (!(await this.#readSome())) return false;
    if (this.#unread.length === 0) this.moveTo(next);
    return true;
  }

  /** Continues at a position up to which the target has every register. */
  moveTo(position: JournalPosition): void {
    this.#position = position;
    this.#next = undefined;
  }

  /** Checks some open registers again. Their decision takes no commit, so the journal does not show it. */
  async lookAtOpen(): Promise<void> {
    if (this.#open.size === 0) return;
    const { read, rules } = this.#options;
    const since = new Map([...this.#open].slice(0, read === undefined ? OPEN_MAX : this.#readsMax));
    const { unmarked } = await copyMarked(offerAt(this.#source, [...since.keys()]), this.#target, rules);
    // Registers that stay open move to the end, so that each has its turn.
    for (const name of since.keys()) this.#open.delete(name);
    for (const name of unmarked) this.#open.set(name, since.get(name) ?? 0);
    await this.#settle(unmarked);
  }

  /** Pulls the next page, and copies the decisions that it marks. */
  async #beginPage(filter?: PageFilter): Promise<Pulled> {
    const { withProposals = this.isCopying, rules } = this.#options;
    const page = await this.#source({ type: 'pull', after: this.#position, withProposals }, filter);
    const names = page.registers.map(({ name }) => name);
    const offer = withProposals ? offerOf(page.registers) : offerAt(this.#source, names);
    const { lacking, unmarked } = await copyMarked(offer, this.#target, rules);
    this.#lackedShare = lacking / Math.max(1, names.length);
    this.#next = page.next;
    this.#unread = unmarked;
    return page;
  }

  async #readSome(): Promise<boolean> {
    const some = this.#unread.slice(0, this.#readsMax);
    if (!(await this.#settle(some))) return false;
    this.#unread = this.#unread.slice(some.length);
    return true;
  }

  /**
   * Reads registers from all members: fewer of them next time if a read failed, and more if they were quick.
   * @returns whether the target has the decided ones, so that they need not be read again.
   */
  async #settle(names: readonly string[]): Promise<boolean> {
    if (names.length === 0) return true;
    const { read = (_, done) => done({ outcome: 'empty' }), pace } = this.#options;
    const startedMs = pace?.clock.now() ?? 0;
    const { open, failed } = await copyByReads(names, this.#target, read);
    const stillOpen = new Set(open);
    for (const name of names) {
      if (stillOpen.has(name)) this.#open.set(name, this.#open.get(name) ?? this.commit);
      else if (!failed.has(name)) this.#open.delete(name);
    }
    if (failed.size > 0) this.#readsMax = Math.max(1, this.#readsMax >> 1);
    else if (pace !== undefined && pace.clock.now() - startedMs < pace.stepMs()) {
      this.#readsMax = Math.min(READS_MAX, this.#readsMax + (this.#readsMax >> 3) + 1);
    }
    return failed.size === 0;
  }
}
