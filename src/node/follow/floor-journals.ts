import type { Clock, Follows, Ports, Store } from '../../common/ports.ts';
import { pauseAfter } from '../../common/timing/pauses.ts';
import type { Ballot } from '../../protocol/ballot.ts';
import type { Replica } from '../../protocol/epochs.ts';
import type { Reserve } from '../../protocol/floor.ts';
import type { Decide } from '../../protocol/messages.ts';
import type { Rules } from '../../protocol/rules.ts';
import { copyFlagged, type Target } from './copy.ts';
import { unretired } from './retired-source.ts';
import { followedBy, isSetback, offerAt, type Source } from './source.ts';

/** The share of its time that a member spends on a journal that is mostly new to it. The rest is left to the writes. */
const BEHIND_PERCENT = 50;

interface FloorJournalsContext {
  readonly store: Store;
  readonly clock: Clock;
  readonly rules: Rules;
  readonly reach?: Ports['reach'];
}

export interface FloorJournalsParts {
  readonly sourceOf: (replica: Replica) => Source;
  /** Returns how far this member has caught up with its peers. */
  readonly follows: () => readonly Follows[];
  /** Each passes requests to this member's acceptor, and resolves once they are on disk. */
  readonly take: (decides: readonly Decide[]) => Promise<void>;
  readonly reserve: (requests: readonly Reserve[]) => Promise<void>;
}

/**
 * Reads the journals of peers for a floor. Every register that a peer has accepted anything for gets a state in this
 * member's store: the decision if the peer knows it, and a promise otherwise. States are never dropped within an epoch,
 * so a later floor continues where an earlier one ended.
 */
export class FloorJournals {
  readonly #context: FloorJournalsContext;
  readonly #parts: FloorJournalsParts;
  /** By store: the commit up to which its journal has been read. */
  readonly #positions = new Map<string, number>();
  /** The stores whose journals are being read. */
  readonly #reading = new Set<string>();

  constructor(context: FloorJournalsContext, parts: FloorJournalsParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /**
   * Reads a journal up to a commit.
   * @param floor the ballot that registers without a decision are promised to.
   * @param isNeeded checked before each page.
   * @returns whether it got there. If not, the peer did not answer, a block is damaged, or an earlier call is still at work.
   */
  async readUpTo(replica: Replica, commit: number, floor: Ballot, isNeeded: () => boolean): Promise<boolean> {
    const { storeId } = replica;
    if (storeId === this.#context.store.identity.storeId) return true;
    if (this.#reading.has(storeId)) return false;
    this.#reading.add(storeId);
    try {
      return await this.#read(replica, commit, floor, isNeeded);
    } catch (cause) {
      if (isSetback(cause)) return false;
      throw cause;
    } finally {
      this.#reading.delete(storeId);
    }
  }

  async #read(replica: Replica, end: number, floor: Ballot, isNeeded: () => boolean): Promise<boolean> {
    const { store, clock } = this.#context;
    const source = this.#parts.sourceOf(replica);
    const { storeId } = replica;
    // Catching up has saved the decisions of this part, except for the registers that it found empty.
    const { commit = 0, undecided = [] } = this.#parts.follows().find((one) => one.storeId === storeId) ?? {};
    await this.#giveStates(source, undecided, floor);
    let after = { commit: Math.max(commit, followedBy(store, replica), this.#positions.get(storeId) ?? 0), skip: 0 };
    while (isNeeded()) {
      if (after.commit >= end) return true;
      const startedMs = clock.now();
      const page = await source({ type: 'pull', after, withProposals: false });
      const names = page.registers.map(({ name }) => name);
      const lacking = await this.#giveStates(source, names, floor);
      after = page.next;
      this.#positions.set(storeId, after.commit);
      this.#context.reach?.('floor: page read');
      // The journal ends before the commit that its member reported.
      if (page.end !== undefined) return false;
      const pauseMs = pauseAfter(clock.now() - startedMs, BEHIND_PERCENT);
      if (2 * lacking > names.length) await new Promise((done) => clock.setTimeout(done, pauseMs));
    }
    return false;
  }

  /** @returns the number of registers that had no state. */
  async #giveStates(source: Source, names: readonly string[], floor: Ballot): Promise<number> {
    const { store, rules } = this.#context;
    const { take, reserve } = this.#parts;
    const target: Target = {
      lacking: async (some) => {
        const own = await store.loadForCopy(some);
        return unretired(store, some).filter((name) => !own.has(name));
      },
      take,
    };
    const { lacking, unmarked } = await copyFlagged(offerAt(source, names), target, rules);
    if (unmarked.length === 0) return lacking;
    await reserve(unmarked.map((name): Reserve => ({ type: 'reserve', name, ballot: floor })));
    this.#context.reach?.('floor: vote reserved');
    return lacking;
  }
}
