import { JOURNAL_END, type JournalPosition, type Pulled } from '../contract/journal.ts';
import type { Clock, Follows, Store } from '../ports.ts';
import type { Replica } from '../protocol/epochs.ts';
import type { Decide } from '../protocol/messages.ts';
import type { Rules } from '../protocol/rules.ts';
import { copyByReads, copyMarked, type Offer, offerOf, type QuorumRead, type Target } from './copy.ts';
import { followedBy, offerAt, type Source } from './source.ts';

/** The dependencies of a follower, which the context of a member has. */
export interface FollowerContext {
  readonly store: Store;
  readonly clock: Clock;
  readonly rules: Rules;
  readonly settings: { readonly phaseTimeoutMs: number };
}

/** The store that follows a journal. */
export interface FollowingStore {
  /** Saves decisions. Resolves once they are on disk. */
  take(decides: readonly Decide[]): Promise<void>;
  /**
   * Reads a register from all members. Undefined for a store without a vote, which waits until the journal knows
   * more.
   */
  readonly read?: QuorumRead | undefined;
  /** Returns whether this member has all writes of some openings of the home as decided. */
  holds(incarnation: number, first: number, last: number): boolean;
}

type End = NonNullable<Pulled['end']>;

/**
 * The time for which this member may be unsure whether it lacks a decision. After it, the journal is read as if one
 * was missing: the longer that waits, the more is written meanwhile, and it would never end.
 */
const UNSURE_MS_MAX = 3_000;
/** The most open registers that are checked again at a time. */
const OPEN_MAX = 1_024;
/** The number of registers that are read together at first, and at most. */
const READS_INITIAL = 64;
const READS_MAX = 2_048;

/** Copies the journal of one store, step by step, until this member has everything that was decided in it. */
export class Follower {
  readonly replica: Replica;
  readonly #context: FollowerContext;
  readonly #source: Source;
  readonly #target: FollowingStore & Target;
  /** The position up to which this member has everything, except open registers. */
  #position: JournalPosition;
  /** The commit from which this member continues after a restart. */
  #noted: number;
  /**
   * The end of the journal at an earlier time, up to which this member has everything. Undefined until it reached
   * one.
   */
  #held: End | undefined;
  /** The time at which the journal ended there. */
  #heldMs: number | undefined;
  /** The end to reach next. */
  #next: End | undefined;
  #nextMs = 0;
  /** The position after the present page, and its registers that are left to read. */
  #page: { readonly next: JournalPosition; unread: readonly string[] } | undefined;
  /**
   * The number of registers that are read together: as many as can be read in time, whatever their size and the speed
   * of the machine.
   */
  #readsMax = READS_INITIAL;
  /** The share of the last page that this member lacked. */
  #lackedShare = 0;
  /** The registers that were not decided when they were read, each with the commit before its page. */
  readonly #open = new Map<string, number>();

  /** Creates a follower that continues at the last position, also after a restart. */
  constructor(context: FollowerContext, replica: Replica, source: Source, target: FollowingStore) {
    const { store, rules } = context;
    const commit = followedBy(store, replica);
    const lacking = async (names: readonly string[]) => {
      const own = await store.load(names);
      return names.filter((name) => rules.mustTake(own.get(name)));
    };
    this.#context = context;
    this.replica = replica;
    this.#source = source;
    this.#target = { ...target, lacking };
    this.#position = { commit, skip: 0 };
    this.#noted = commit;
  }

  /**
   * The number of commits left to read, and of registers that the peer has and this member does not until then.
   * Registers that only the peer still has afterwards were never decided.
   */
  get behind(): { readonly commits: number; readonly registers: number } {
    const { commit = 0, registers = 0 } = this.#next ?? {};
    const mayLack = this.#page !== undefined || this.#held === undefined;
    return {
      commits: mayLack ? Math.max(0, commit - this.#position.commit) : 0,
      registers: mayLack ? Math.max(0, registers - this.#context.store.registers) : 0,
    };
  }

  /**
   * The time at which this member last had everything that was decided in the journal. Undefined before the first
   * time.
   */
  get heldMs(): number | undefined {
    return this.#heldMs;
  }

  /** The position up to which this member has everything that was decided in the journal. */
  get follows(): Follows {
    return { storeId: this.replica.storeId, commit: this.#position.commit, open: [...this.#open.keys()] };
  }

  /** Whether this member lacked most of the last page. */
  get isCopying(): boolean {
    return this.#lackedShare > 0.5;
  }

  /** Returns whether this member most likely lacks a decision, or could not rule that out for a long time. */
  isLikelyBehind(commits: number): boolean {
    const { clock } = this.#context;
    const isUnsureForLong = this.#heldMs === undefined || clock.now() - this.#heldMs > UNSURE_MS_MAX;
    return isUnsureForLong || this.#lackedShare > 0 || this.#next?.commit === commits;
  }

  /**
   * Takes one step towards the end of the journal.
   * @param commits the last reported number of commits of the store.
   * @returns whether there is more to read.
   * @throws GoneError if the peer does not answer.
   */
  async follow(commits: number): Promise<boolean> {
    if (this.#next === undefined) {
      await this.#lookAtOpen();
      this.#nextMs = this.#context.clock.now();
      if (this.#held !== undefined && this.#held.commit >= commits) {
        this.#heldMs = this.#nextMs;
        return false;
      }
      this.#next = (await this.#source({ type: 'pull', after: JOURNAL_END, withProposals: false })).end;
      // Until the next heartbeat, this member learns that the latest openings were chosen.
      if (this.#held !== undefined && this.#target.read !== undefined) return false;
    }
    const next = this.#next;
    if (next === undefined) return false;
    const { rules } = this.#context;
    const { holds } = this.#target;
    if (this.#held !== undefined && this.#page === undefined && rules.mayPassOver(this.#held, next, holds)) {
      this.#moveTo({ commit: next.commit, skip: 0 });
    } else if (this.#position.commit < next.commit && !(await this.#goThrough())) return false;
    if (this.#position.commit < next.commit) return true;
    this.#held = next;
    this.#heldMs = this.#nextMs;
    this.#next = undefined;
    return false;
  }

  #moveTo(position: JournalPosition): void {
    this.#position = position;
    this.#page = undefined;
    this.#note();
  }

  /** Saves the position from which this member continues after a restart. */
  #note(): void {
    let { commit } = this.#position;
    for (const before of this.#open.values()) commit = Math.min(commit, before);
    if (commit === this.#noted) return;
    this.#noted = commit;
    this.#context.store.noteFollowed(this.replica.member, { storeId: this.replica.storeId, commit });
  }

  /**
   * Takes one step in the next page.
   * @returns whether the member can continue at once.
   */
  async #goThrough(): Promise<boolean> {
    const after = this.#position;
    if (this.#page === undefined) {
      const withProposals = this.isCopying;
      const { next, registers } = await this.#source({ type: 'pull', after, withProposals });
      const names = registers.map(({ name }) => name);
      const { lacking, unmarked } = await this.#copy(withProposals ? offerOf(registers) : offerAt(this.#source, names));
      this.#lackedShare = lacking / Math.max(1, names.length);
      this.#page = { next, unread: unmarked };
    }
    const page = this.#page;
    const some = page.unread.slice(0, this.#readsMax);
    if (!(await this.#settle(some, () => after.commit))) return false;
    page.unread = page.unread.slice(some.length);
    if (page.unread.length === 0) this.#moveTo(page.next);
    return true;
  }

  /** Checks open registers again. Their decision takes no commit, so the journal does not show it. */
  async #lookAtOpen(): Promise<void> {
    if (this.#open.size === 0) return;
    const since = new Map([...this.#open].slice(0, this.#target.read === undefined ? OPEN_MAX : this.#readsMax));
    const { unmarked: open } = await this.#copy(offerAt(this.#source, [...since.keys()]));
    // Registers that stay open move to the end, so that each has its turn.
    for (const name of since.keys()) this.#open.delete(name);
    for (const name of open) this.#open.set(name, since.get(name) ?? 0);
    await this.#settle(open, (name) => since.get(name) ?? 0);
    this.#note();
  }

  #copy(offer: Offer): ReturnType<typeof copyMarked> {
    return copyMarked(offer, this.#target, this.#context.rules);
  }

  /**
   * Reads registers from all members, and fewer of them next time if this took too long. Without a vote it leaves
   * them open.
   * @param since returns the commit before the page of a register.
   * @returns whether the own store has the decided ones, so that they need not be read again.
   */
  async #settle(names: readonly string[], since: (name: string) => number): Promise<boolean> {
    if (names.length === 0) return true;
    const { read = (_, done) => done({ outcome: 'empty' }) } = this.#target;
    const { clock, settings } = this.#context;
    const startedMs = clock.now();
    const { open, failed } = await copyByReads(names, this.#target, read);
    const stillOpen = new Set(open);
    for (const name of names) {
      if (stillOpen.has(name)) this.#open.set(name, this.#open.get(name) ?? since(name));
      else if (!failed.has(name)) this.#open.delete(name);
    }
    const isWhole = failed.size === 0;
    if (!isWhole) this.#readsMax = Math.max(1, this.#readsMax >> 1);
    else if (clock.now() - startedMs < settings.phaseTimeoutMs / 4) {
      this.#readsMax = Math.min(READS_MAX, this.#readsMax + (this.#readsMax >> 3) + 1);
    }
    return isWhole;
  }
}
