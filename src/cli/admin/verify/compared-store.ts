import { UnavailableError } from '../../../common/contract/errors.ts';
import type { Retirements } from '../../../common/contract/retirement.ts';
import { JOURNAL_END, JOURNAL_START } from '../../../common/formats/journal.ts';
import { countsIn, heldAt } from '../../../node/follow/source.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { type Held, NO_EPOCH, type Replica } from '../../../protocol/epochs.ts';
import { withRules } from '../journal/entries.ts';
import type { MemberSource } from '../journal/pull.ts';
import { Tally } from './tally.ts';

const CHANGED = 'the members changed meanwhile';

/**
 * The store of a member or an observer, as a comparison asks it. It drops out at its first failure: from then on, every
 * question returns undefined.
 */
export class ComparedStore {
  readonly member: MemberId;
  readonly observes: boolean;
  /** The decisions of other stores that it does not hold. */
  readonly lacking = new Tally<null>();
  /** Why it has dropped out. */
  problem: string | undefined;
  /** Its last commit, and its number of registers, when the comparison began. */
  end = { commit: 0, registers: 0 };
  readonly #epoch: number;
  readonly #source: MemberSource;
  #after = JOURNAL_START;

  /** @param epoch the epoch in which the store votes; `NO_EPOCH` for an observer. */
  constructor({ member, storeId }: Replica, epoch: number, source: MemberSource) {
    this.member = member;
    this.observes = epoch === NO_EPOCH;
    this.#epoch = epoch;
    this.#source = async (pull) => {
      const page = await source(pull);
      // Votes of two epochs cannot be counted together, and a new member would not be compared.
      if (page.sender.epoch !== epoch) this.#dropOut(CHANGED);
      if (page.sender.storeId !== storeId) this.#dropOut('another store answers under its id');
      return page;
    };
  }

  async findEnd(): Promise<void> {
    const page = await this.#ask(() => this.#source({ type: 'pull', after: JOURNAL_END, withProposals: false }));
    if (page !== undefined) this.end = { commit: page.sender.commits, registers: page.end?.registers ?? 0 };
  }

  /** The part of its journal that is read, from 0 to 1. */
  get share(): number {
    return this.#after.commit < this.end.commit ? this.#after.commit / this.end.commit : 1;
  }

  /** Returns the names in the next page of its journal. Undefined once it is read up to `end`. */
  async nextNames(): Promise<string[] | undefined> {
    if (this.share === 1) return undefined;
    const page = await this.#ask(() => this.#source({ type: 'pull', after: this.#after, withProposals: false }));
    this.#after = page?.next ?? JOURNAL_END;
    return page?.registers.map(({ name }) => name);
  }

  /** Returns the digest of some registers. Null if they exceed a page, so that it would not cover all of them. */
  digestOf(names: readonly string[]): Promise<string | null | undefined> {
    return this.#ask(async () => {
      const pull = { type: 'pull', after: JOURNAL_END, names, withProposals: true, wantsDigest: true } as const;
      const { next, digest = null } = await this.#source(pull);
      return next.skip < names.length ? null : digest;
    });
  }

  /** Returns the states of some registers, and adds the rules of retirement of this store to `rules`. */
  statesOf(names: readonly string[], rules: Retirements): Promise<ReadonlyMap<string, Held> | undefined> {
    return this.#ask(() => heldAt(withRules(this.#source, rules), names));
  }

  /** Drops out if it has voted on the next members, who may have decided registers without it. */
  async confirmEpoch(): Promise<void> {
    if (this.observes) return;
    await this.#ask(async () => (await countsIn(this.#epoch, this.#source)) || this.#dropOut(CHANGED));
  }

  #dropOut(problem: string): never {
    this.problem ??= problem;
    throw new UnavailableError(problem);
  }

  async #ask<Result>(question: () => Promise<Result>): Promise<Result | undefined> {
    if (this.problem !== undefined) return undefined;
    try {
      return await question();
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      this.problem ??= 'it did not send its journal: it is down, or too slow for --timeout';
      return undefined;
    }
  }
}
