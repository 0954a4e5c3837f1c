import type { DamagedStore } from '../../store/salvage/damaged-store.ts';
import { lossOf } from './loss.ts';

/** Tells what some damaged stores can testify to together. docs/internals/PROTOCOL.md has the argument. */
export class Witnesses {
  readonly stores: readonly DamagedStore[];
  /** The verdicts on the sets of stores that were asked about, by one digit for each store. */
  readonly #majorities = new Map<string, boolean>();

  constructor(stores: readonly DamagedStore[]) {
    this.stores = stores;
  }

  /** Returns whether the stores that fit a condition pass the check of `lossOf`: one of them is in every quorum. */
  areMajority(fits: (store: DamagedStore) => boolean): boolean {
    const digits = this.stores.map((store) => (fits(store) ? 1 : 0));
    const known = this.#majorities.get(digits.join(''));
    if (known !== undefined) return known;
    // The others count as no voters, but still show a later epoch or an old copy.
    const left = this.stores.flatMap(({ facts }, at) =>
      facts === undefined ? [] : [{ ...facts, enrolled: facts.enrolled && digits[at] === 1 }],
    );
    const isMajority = left.some(({ enrolled }) => enrolled) && lossOf(left).isNone;
    this.#majorities.set(digits.join(''), isMajority);
    return isMajority;
  }

  /** Returns whether the latest votes of a majority on a register can be read. Their merge is like phase 1. */
  knowVotesOn(name: string): boolean {
    return this.areMajority((store) => !isSilent(store, name));
  }

  /** Returns whether damage may hide the value of a register, unless some source has its decision. */
  mayHide(name: string): boolean {
    return this.stores.some((store) => isSilent(store, name)) && !this.knowVotesOn(name);
  }
}

/** Returns whether the latest state of a register in a store, or its proposal, may be unreadable. */
export function isSilent({ isEndCertain, states }: DamagedStore, name: string): boolean {
  return !isEndCertain || states.isSilentOn(name);
}
