import { decodeChoice } from '../../../common/formats/epoch.ts';
import type { Adopt, Choice } from '../../../protocol/epochs.ts';
import type { Decide } from '../../../protocol/messages.ts';
import { isOfEpochs, registerOfEpoch } from '../../../protocol/register.ts';
import { JournalFollower } from '../../follow/follower.ts';
import { unretired } from '../../follow/retired-source.ts';
import { SavedPosition } from '../../follow/saved-position.ts';
import { heldAt, type Source, since } from '../../follow/source.ts';
import type { Acceptor } from '../../roles/acceptor/acceptor.ts';
import type { MemberContext } from '../../roles/context.ts';
import type { Donor } from './donors.ts';

type TransferContext = Pick<MemberContext, 'store' | 'rules' | 'reach'>;

/** The most registers that are adopted together. */
const ADOPTED_MAX = 256;

/**
 * Brings this sealed store to where one member of a later epoch is, before it votes there itself.
 *
 * 1. Each undecided vote on its own disk is replaced by what the donor holds. Ballots of different epochs do not
 *    compare, so a single vote that is left over could outrank a chosen value.
 * 2. Each register in the donor's journal is copied, from where this store has followed that journal.
 */
export class StateTransfer {
  readonly #context: TransferContext;
  readonly #acceptor: Pick<Acceptor, 'take'>;
  readonly #donor: Donor;
  readonly #source: Source;
  readonly #theirs: JournalFollower;
  readonly #saved: SavedPosition;
  /** The registers that were undecided in this store when the transfer began, and how many of them are replaced. */
  #votes: readonly string[] | undefined;
  #replaced = 0;

  /** @param source the journal of the donor. */
  constructor(context: TransferContext, acceptor: Pick<Acceptor, 'take'>, donor: Donor, source: Source) {
    const { store, rules } = context;
    this.#context = context;
    this.#acceptor = acceptor;
    this.#donor = donor;
    this.#source = since(donor, source, rules);
    const target = {
      lacking: (names: readonly string[]) => this.#undecided(names),
      take: (decides: readonly Decide[]) => acceptor.take(decides),
    };
    this.#saved = new SavedPosition(store, donor);
    this.#theirs = new JournalFollower(this.#source, { ...this.#saved.start, target, rules });
  }

  isFrom({ storeId, epoch }: Donor): boolean {
    return storeId === this.#donor.storeId && epoch.number === this.#donor.epoch.number;
  }

  /** The number of commits of the donor that are left to read. */
  get commitsLeft(): number {
    return Math.max(0, this.#donor.commit - this.#theirs.commit);
  }

  /**
   * Handles one more page. After a failure, the next call continues at the same position.
   * @returns whether the transfer is complete.
   * @throws what the source throws, and a DamagedBlockError for a block of this store.
   */
  async step(): Promise<boolean> {
    const { store, reach } = this.#context;
    if (this.#votes === undefined) {
      this.#votes = await store.listUndecided();
      reach?.('copying: votes listed');
    }
    if (this.#replaced < this.#votes.length) {
      await this.#adopt(this.#votes.slice(this.#replaced, this.#replaced + ADOPTED_MAX));
      this.#replaced += ADOPTED_MAX;
      reach?.('copying: votes replaced');
      return false;
    }
    if (this.commitsLeft > 0) {
      await this.#theirs.step();
      // A restart, or a return to this donor, continues here.
      this.#saved.save(this.#theirs);
      reach?.('copying: page copied');
      return false;
    }
    await this.#adopt(this.#theirs.undecided);
    return true;
  }

  /** Asks the donor how its epoch was chosen. Returns undefined if it does not know for certain. */
  async choice(): Promise<Choice | undefined> {
    const name = registerOfEpoch(this.#donor.epoch.number);
    const held = (await heldAt(this.#source, [name])).get(name);
    return held?.decided && held.accepted !== null ? decodeChoice(held.accepted.proposal.value) : undefined;
  }

  async #undecided(names: readonly string[]): Promise<readonly string[]> {
    const own = await this.#context.store.loadForCopy(names);
    return unretired(this.#context.store, names).filter((name) => !own.get(name)?.decided && !isOfEpochs(name));
  }

  /** Replaces this store's votes on some registers by what the donor holds. */
  async #adopt(all: readonly string[]): Promise<void> {
    for (let from = 0; from < all.length; from += ADOPTED_MAX) {
      const names = await this.#undecided(all.slice(from, from + ADOPTED_MAX));
      if (names.length === 0) continue;
      const held = await heldAt(this.#source, names);
      await this.#acceptor.take(names.map((name): Adopt => ({ type: 'adopt', name, held: held.get(name) })));
      if (held.size < names.length) this.#context.reach?.('copying: vote dropped');
      if ([...held.values()].some((one) => !one?.decided)) this.#context.reach?.('copying: vote adopted');
    }
  }
}
