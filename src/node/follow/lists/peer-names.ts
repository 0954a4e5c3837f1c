import { JOURNAL_START, type JournalPosition } from '../../../common/formats/journal.ts';
import type { Follows } from '../../../common/ports.ts';
import { hasReadJournal } from '../../../protocol/catch-up.ts';
import type { QuorumRead, Target } from '../copy.ts';
import { JournalFollower } from '../follower.ts';
import type { FollowerContext } from '../peer-journal.ts';
import type { ReadWindow } from '../read-window.ts';
import { unretired } from '../retired-source.ts';
import { countsIn, isSetback, type Source } from '../source.ts';

export interface PeerNamesParts extends Pick<Target, 'take'> {
  readonly source: Source;
  readonly read: QuorumRead;
  readonly window: ReadWindow;
  /** Returns how far the member has followed the same journal in the background. */
  readonly follows: () => Follows | undefined;
  /** Returns whether anybody still asks for lists. */
  readonly isWanted: () => boolean;
}

/**
 * Makes sure that this member knows every name in the journal of one peer. A name is known if this member's own journal
 * has it, or if it is in `undecided`. Each pass continues where the last one ended, even if that one failed.
 */
export class PeerNames {
  /** The time at which a pass last got further in the journal. */
  advancedMs = Number.NEGATIVE_INFINITY;
  readonly #context: FollowerContext;
  readonly #parts: PeerNamesParts;
  #position: JournalPosition = JOURNAL_START;
  #undecided: readonly string[] = [];
  /** The last pass, and the one that waits for its end. */
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<boolean> | undefined;

  constructor(context: FollowerContext, parts: PeerNamesParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /**
   * The registers that the peer has a vote for and this member does not, and that were undecided when they were read.
   * That vote may still become part of a decision, and the peer's journal would not show it again.
   */
  get undecided(): readonly string[] {
    return this.#undecided;
  }

  /**
   * Reads the journal up to its present end. Calls during a pass share the next one, because the journal may have grown.
   * @returns whether that was possible, and the journal counts towards the majority of the epoch.
   */
  readToEnd(epoch: number): Promise<boolean> {
    const begin = () => {
      this.#next = undefined;
      return this.#pass(epoch).catch((cause: unknown) => (isSetback(cause) ? false : Promise.reject(cause)));
    };
    this.#next ??= this.#last.then(begin, begin);
    this.#last = this.#next;
    return this.#next;
  }

  async #pass(epoch: number): Promise<boolean> {
    const { rules, clock } = this.#context;
    const { source, take, read, window, isWanted } = this.#parts;
    if (!isWanted()) return false;
    await this.#skipFollowed();
    let commits = 0;
    const noting: Source = async (pull) => {
      const page = await source(pull);
      commits = page.sender.commits;
      return page;
    };
    // One round trip is enough if the journal has not grown.
    if (!(await countsIn(epoch, noting, rules))) return false;
    const isRead = hasReadJournal(this.#position.commit, commits);
    if (isRead !== 'no') return isRead === 'yes';
    // The catch-up copies the same page from its start. In the same order, both would fetch each value at once.
    const target = { lacking: (names: readonly string[]) => this.#lacking(names.toReversed()), take };
    const follower = new JournalFollower(source, { after: this.#position, target, read, window, rules });
    for await (const { next } of follower.pages()) {
      this.#moveTo(next, follower.undecided);
      this.advancedMs = clock.now();
      if (!isWanted()) return false;
    }
    // A peer that has entered another epoch meanwhile may have dropped votes from its pages.
    return await countsIn(epoch, source, rules);
  }

  /** Skips the part of the journal that was followed in the background, and forgets names that were decided since. */
  async #skipFollowed(): Promise<void> {
    const { commit = 0, undecided = [] } = this.#parts.follows() ?? {};
    if (commit > this.#position.commit) this.#moveTo({ commit, skip: 0 }, undecided);
    if (this.#undecided.length > 0) this.#undecided = await this.#lacking(this.#undecided);
  }

  #moveTo(position: JournalPosition, undecided: readonly string[]): void {
    this.#position = position;
    if (undecided.length > 0) this.#undecided = [...new Set([...this.#undecided, ...undecided])];
  }

  /** A vote is enough to put a name into the index for good. The list reads the register, if it matches. */
  async #lacking(names: readonly string[]): Promise<readonly string[]> {
    const own = await this.#context.store.loadForCopy(names);
    return unretired(this.#context.store, names).filter((name) => (own.get(name)?.accepted ?? null) === null);
  }
}
