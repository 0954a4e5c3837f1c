import { JOURNAL_END, type Pulled } from '../../common/formats/journal.ts';
import type { Clock, Follows, Ports, Store } from '../../common/ports.ts';
import type { Replica } from '../../protocol/epochs.ts';
import type { Decide } from '../../protocol/messages.ts';
import type { Rules } from '../../protocol/rules.ts';
import type { QuorumRead } from './copy.ts';
import { JournalFollower } from './follower.ts';
import type { ReadWindow } from './read-window.ts';
import { unretired } from './retired-source.ts';
import { SavedPosition } from './saved-position.ts';
import type { Source } from './source.ts';

/** The part of the context of a member that it needs to follow journals. */
export interface FollowerContext {
  readonly store: Store;
  readonly clock: Clock;
  readonly rules: Rules;
  readonly reach?: Ports['reach'];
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
  /** Limits these reads. */
  readonly window?: ReadWindow;
  /** Returns whether this member has all writes of some fast accepts of the home as decided. */
  holds(incarnation: number, first: number, last: number): boolean;
}

type End = NonNullable<Pulled['end']>;

/**
 * The longest time without reaching the end of the journal before this member counts as behind, and reads faster.
 * Otherwise the journal could grow faster than it is read.
 */
const UNSURE_MS_MAX = 3_000;

/** Decides which parts of a peer's journal this member has to follow, to have every decision in it. */
export class PeerJournal {
  readonly replica: Replica;
  readonly #context: FollowerContext;
  readonly #source: Source;
  readonly #target: FollowingStore;
  readonly #follower: JournalFollower;
  readonly #saved: SavedPosition;
  /**
   * The end of the journal at an earlier time, up to which this member has everything. Undefined until it reached
   * one.
   */
  #held: End | undefined;
  /** The time at which `#held` was the end of the journal. */
  #heldMs: number | undefined;
  /** The end to reach next. */
  #next: End | undefined;
  #nextMs = 0;

  /** Continues at the last position, also after a restart. */
  constructor(context: FollowerContext, replica: Replica, source: Source, target: FollowingStore) {
    const { store, rules } = context;
    this.#saved = new SavedPosition(store, replica);
    const lacking = async (names: readonly string[]) => {
      const own = await store.loadForCopy(names);
      return unretired(store, names).filter((name) => rules.mustTake(own.get(name)));
    };
    const { take, read, window } = target;
    this.#context = context;
    this.replica = replica;
    this.#source = source;
    this.#target = target;
    this.#follower = new JournalFollower(source, {
      ...this.#saved.start,
      target: { lacking, take },
      read,
      window,
      rules,
    });
  }

  /**
   * The number of commits left to read, and of registers that the peer has and this member does not until then.
   * Registers that only the peer still has afterwards were never decided. Undefined until the peer has said where its
   * journal ends.
   */
  get behind(): { readonly commits: number; readonly registers: number } | undefined {
    if (this.#next === undefined && this.#held === undefined) return undefined;
    const { commit = 0, registers = 0 } = this.#next ?? {};
    const mayLack = this.#follower.isInPage || this.#follower.lackedShare > 0 || this.#held === undefined;
    return {
      commits: mayLack ? Math.max(0, commit - this.#follower.commit) : 0,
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
    return this.#saved.of(this.#follower);
  }

  /** Whether this member lacked most of the last page. */
  get isCopying(): boolean {
    return this.#follower.isCopying;
  }

  /** Saves no further position. */
  abandon(): void {
    this.#saved.close();
  }

  /** Returns whether this member most likely lacks a decision, or could not rule that out for a long time. */
  isLikelyBehind(commits: number): boolean {
    const { clock } = this.#context;
    const isUnsureForLong = this.#heldMs === undefined || clock.now() - this.#heldMs > UNSURE_MS_MAX;
    return isUnsureForLong || this.#follower.lackedShare > 0 || this.#next?.commit === commits;
  }

  /**
   * Takes one step towards the end of the journal.
   * @param commits the last reported number of commits of the store.
   * @returns whether there is more to read.
   * @throws GoneError if the peer does not answer.
   * @throws DamagedBlockError if this member cannot tell whether it has a register.
   */
  async follow(commits: number): Promise<boolean> {
    if (this.#next === undefined) {
      await this.#follower.recheckUndecided();
      this.#saved.save(this.#follower);
      this.#nextMs = this.#context.clock.now();
      if (this.#held !== undefined && this.#held.commit >= commits) {
        this.#heldMs = this.#nextMs;
        return false;
      }
      this.#next = (await this.#source({ type: 'pull', after: JOURNAL_END, withProposals: false })).end;
      // Wait one heartbeat. By then the latest fast accepts are known to be chosen, so that this part can be skipped.
      if (this.#held !== undefined && this.#target.read !== undefined) return false;
    }
    const next = this.#next;
    if (next === undefined) return false;
    const { rules } = this.#context;
    const { holds } = this.#target;
    if (this.#held !== undefined && !this.#follower.isInPage && rules.mayPassOver(this.#held, next, holds)) {
      this.#context.reach?.('following: fast accepts passed over');
      this.#follower.moveTo({ commit: next.commit, skip: 0 });
    } else if (this.#follower.commit < next.commit && !(await this.#follower.step())) return false;
    this.#saved.save(this.#follower);
    if (this.#follower.commit < next.commit) return true;
    this.#held = next;
    this.#heldMs = this.#nextMs;
    this.#next = undefined;
    return false;
  }
}
