import type { Acceptor } from '../core/acceptor.ts';
import type { MemberContext } from '../core/context.ts';
import { Follower } from '../follow/follower.ts';
import { unretired } from '../follow/retired-source.ts';
import { SavedPosition } from '../follow/saved-position.ts';
import { heldAt, type Source } from '../follow/source.ts';
import { decodeChoice } from '../formats/epoch.ts';
import { JOURNAL_END, type JournalPosition } from '../formats/journal.ts';
import { type Adopt, type Choice, NO_EPOCH, type Replica } from '../protocol/epochs.ts';
import type { Decide } from '../protocol/messages.ts';
import { isOfEpochs, registerOfEpoch } from '../protocol/register.ts';
import type { Donor, Donors } from './donors.ts';

interface TransferParts {
  readonly acceptor: Pick<Acceptor, 'take'>;
  readonly sourceOf: (replica: Replica) => Source;
  readonly donors: Pick<Donors, 'whileFast'>;
}

/** The most registers that are adopted together. */
const ADOPTED_MAX = 256;

/**
 * Brings this sealed store to where one member of a later epoch is, before it votes there itself. It reads only the
 * parts of the two journals that the other store has not followed:
 *
 * 1. Each undecided vote in its own journal is replaced by what the donor holds.
 * 2. Each register in the donor's journal is copied, unless its decision is known here.
 */
export class StateTransfer {
  readonly #context: MemberContext;
  readonly #acceptor: TransferParts['acceptor'];
  readonly #donor: Donor;
  readonly #source: Source;
  readonly #ownSource: Source;
  readonly #theirs: Follower;
  readonly #saved: SavedPosition;
  /** The next position in this store's journal, and the ends of both journals when the transfer began. */
  #plan: { own: JournalPosition; readonly ownEnd: number; readonly theirEnd: number } | undefined;
  /** The commit before which this store has no vote: a learner has only those of an interrupted transfer. */
  readonly #votesAfter: number;

  /** @param before the transfer from another donor that this one replaces. */
  constructor(
    context: MemberContext,
    { acceptor, sourceOf, donors }: TransferParts,
    donor: Donor,
    before?: StateTransfer,
  ) {
    const { store, rules } = context;
    this.#context = context;
    this.#acceptor = acceptor;
    this.#donor = donor;
    this.#source = donors.whileFast(donor, sourceOf(donor));
    this.#ownSource = sourceOf(store.identity);
    const firstVote = store.identity.epoch === NO_EPOCH ? store.commits : 0;
    this.#votesAfter = before === undefined ? firstVote : before.#votesAfter;
    const target = {
      lacking: (names: readonly string[]) => this.#undecided(names),
      take: (decides: readonly Decide[]) => acceptor.take(decides),
    };
    this.#saved = new SavedPosition(store, donor);
    this.#theirs = new Follower(this.#source, { ...this.#saved.start, target, rules });
  }

  isFrom({ storeId, epoch }: Donor): boolean {
    return storeId === this.#donor.storeId && epoch.number === this.#donor.epoch.number;
  }

  /** The number of commits of the donor that are left to read. */
  get commitsLeft(): number {
    return Math.max(0, (this.#plan?.theirEnd ?? this.#donor.commit) - this.#theirs.commit);
  }

  /**
   * Handles one more page. After a failure, the next call continues at the same position.
   * @returns whether the transfer is complete.
   * @throws GoneError if the donor does not answer, and OvertakenError if another one is much faster.
   */
  async step(): Promise<boolean> {
    this.#plan ??= await this.#makePlan();
    const plan = this.#plan;
    if (plan.own.commit < plan.ownEnd) {
      const { registers, next } = await this.#ownSource({ type: 'pull', after: plan.own, withProposals: false });
      await this.#adopt(registers.flatMap(({ name, decided }) => (decided ? [] : [name])));
      plan.own = next;
      return false;
    }
    if (this.#theirs.commit < plan.theirEnd) {
      await this.#theirs.step();
      // A restart, or a return to this donor, continues here.
      this.#saved.save(this.#theirs);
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

  async #makePlan() {
    const { store, rules } = this.#context;
    const followed = store.identity.storeId;
    const pull = { type: 'pull', after: JOURNAL_END, withProposals: false, followed } as const;
    const { end, sender, registers } = await this.#source(pull);
    // The donor has followed this journal past these votes, without finding a decision.
    await this.#adopt(registers.map(({ name }) => name));
    const commit = rules.votesToReplaceAfter(end?.followed, this.#votesAfter);
    return { own: { commit, skip: 0 }, ownEnd: store.commits, theirEnd: sender.commits };
  }

  async #undecided(names: readonly string[]): Promise<readonly string[]> {
    const own = await this.#context.store.load(names);
    return unretired(this.#context.store, names).filter((name) => !own.get(name)?.decided && !isOfEpochs(name));
  }

  /** Takes over what the donor holds of some registers, in place of this store's votes. */
  async #adopt(all: readonly string[]): Promise<void> {
    for (let from = 0; from < all.length; from += ADOPTED_MAX) {
      const names = await this.#undecided(all.slice(from, from + ADOPTED_MAX));
      if (names.length === 0) continue;
      const held = await heldAt(this.#source, names);
      await this.#acceptor.take(names.map((name): Adopt => ({ type: 'adopt', name, held: held.get(name) })));
    }
  }
}
