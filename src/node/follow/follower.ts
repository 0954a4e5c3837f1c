import { JOURNAL_START, type JournalPosition, type Pulled, type PulledRegister } from '../../common/formats/journal.ts';
import type { Rules } from '../../protocol/rules.ts';
import { copyByReads, copyFlagged, offerOf, type QuorumRead, type Target } from './copy.ts';
import type { ReadWindow } from './read-window.ts';
import { answersAt, GoneError, heldAt, offerOfMarks, type PageFilter, type Source } from './source.ts';

export interface FollowerOptions {
  /** The position to start after. The default is the start of the journal. */
  readonly after?: JournalPosition;
  /** The registers that were undecided at that position. */
  readonly undecided?: readonly string[];
  /** A commit before the votes on those registers. The default is the start of the journal. */
  readonly settledCommit?: number;
  /** Takes the decisions. A caller that copies votes too has no target, and takes whole pages. */
  readonly target?: Target;
  /** Settles the registers that the journal does not mark as decided. Without it, they stay undecided. */
  readonly read?: QuorumRead | undefined;
  /** Limits these reads. */
  readonly window?: ReadWindow | undefined;
  /** Whether all pages include the proposals. Otherwise they do while the target lacks most of them. */
  readonly withProposals?: boolean;
  readonly rules?: Pick<Rules, 'decisionIn'>;
}

/** The most undecided registers that are checked again at a time, if they are not read. */
const UNDECIDED_MAX = 1_024;

/** An undecided register is read at each of its first checks. */
const EAGER_CHECKS = 4;
/** After those, the interval between its reads doubles up to this many checks. */
const CHECKS_PER_READ_MAX = 32;

/** A register that was not decided when it was read. */
interface Undecided {
  /** The commit before its page. */
  readonly after: number;
  checks: number;
}

const NO_TARGET: Target = { lacking: () => [], take: () => undefined };

/**
 * Copies a journal from a source to a target. It keeps the position and the undecided registers, so after an error it
 * continues where it was.
 */
export class JournalFollower {
  readonly #source: Source;
  readonly #target: Target;
  readonly #options: FollowerOptions;
  #position: JournalPosition;
  /** The position after the present page, and its registers that are left to read. */
  #next: JournalPosition | undefined;
  #unread: readonly string[] = [];
  readonly #undecided: Map<string, Undecided>;
  #lackedShare = 0;

  constructor(source: Source, options: FollowerOptions = {}) {
    this.#source = source;
    this.#target = options.target ?? NO_TARGET;
    this.#options = options;
    this.#position = options.after ?? JOURNAL_START;
    this.#undecided = new Map(
      options.undecided?.map((name) => [name, { after: options.settledCommit ?? 0, checks: 0 }]),
    );
  }

  /** The commit up to which the target has every register, except the undecided ones. */
  get commit(): number {
    return this.#position.commit;
  }

  get undecided(): readonly string[] {
    return [...this.#undecided.keys()];
  }

  /** The commit up to which no register is undecided. A new follower that starts there misses nothing. */
  get settledCommit(): number {
    let { commit } = this.#position;
    for (const { after } of this.#undecided.values()) commit = Math.min(commit, after);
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
    // Stop at the end that the first page reports, because the journal keeps growing under load.
    for (let last = Number.POSITIVE_INFINITY; this.commit < last;) {
      const page = await this.#beginPage();
      last = Math.min(last, page.sender.commits);
      while (this.#unread.length > 0) {
        if (!(await this.#readSome())) throw new GoneError();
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

  /**
   * Checks some undecided registers again. Their decision takes no commit, so the journal does not show it. An abandoned
   * write stays undecided for good, and every read of it carries its value, so those reads become rare. If a further
   * vote decides it, the journal of that voter shows it.
   */
  async recheckUndecided(): Promise<void> {
    if (this.#undecided.size === 0) return;
    const { window, rules } = this.#options;
    const checked = [...this.#undecided].slice(0, window?.room ?? UNDECIDED_MAX);
    const offer = { names: checked.map(([name]) => name), statesOf: this.#marked.bind(this) };
    const unmarked = new Set((await copyFlagged(offer, this.#target, rules)).unmarked);
    const due: string[] = [];
    for (const [name, undecided] of checked) {
      // Registers that stay undecided move to the end, so that each has its turn.
      this.#undecided.delete(name);
      if (!unmarked.has(name)) continue;
      this.#undecided.set(name, undecided);
      undecided.checks += 1;
      if (isReadDue(undecided)) due.push(name);
    }
    await this.#settle(due);
  }

  /** Yields the states of the registers that the journal marks as decided. No other value is sent. */
  async *#marked(names: readonly string[], lacking: Target['lacking']): AsyncGenerator<readonly PulledRegister[]> {
    const marks = await heldAt(this.#source, names, false);
    const decided = names.filter((name) => marks.get(name)?.decided);
    yield* answersAt(this.#source, decided, lacking);
  }

  /** Pulls the next page, and copies the decisions that it marks. */
  async #beginPage(filter?: PageFilter): Promise<Pulled> {
    const { withProposals = this.isCopying, rules } = this.#options;
    const page = await this.#source({ type: 'pull', after: this.#position, withProposals }, filter);
    const offer = withProposals ? offerOf(page.registers) : offerOfMarks(this.#source, page.registers);
    const { lacking, unmarked } = await copyFlagged(offer, this.#target, rules);
    this.#lackedShare = lacking / Math.max(1, page.registers.length);
    this.#next = page.next;
    this.#unread = unmarked;
    return page;
  }

  async #readSome(): Promise<boolean> {
    const some = this.#unread.slice(0, this.#options.window?.room);
    if (!(await this.#settle(some))) return false;
    this.#unread = this.#unread.slice(some.length);
    return true;
  }

  /**
   * Reads registers from all members.
   * @returns whether the target has the decided ones, so that they need not be read again.
   */
  async #settle(names: readonly string[]): Promise<boolean> {
    if (names.length === 0) return true;
    const { read = (_, done) => done({ outcome: 'empty' }), window } = this.#options;
    const copy = () => copyByReads(names, this.#target, read);
    const { undecided, failed } = await (window?.run(names.length, copy, (some) => some.failed.size === 0) ?? copy());
    const stillUndecided = new Set(undecided);
    for (const name of names) {
      if (stillUndecided.has(name))
        this.#undecided.set(name, this.#undecided.get(name) ?? { after: this.commit, checks: 0 });
      else if (!failed.has(name)) this.#undecided.delete(name);
    }
    return failed.size === 0;
  }
}

function isReadDue({ checks }: Undecided): boolean {
  return checks <= EAGER_CHECKS || Number.isInteger(Math.log2(checks)) || checks % CHECKS_PER_READ_MAX === 0;
}
