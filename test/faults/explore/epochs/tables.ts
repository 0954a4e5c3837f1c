import type { Epoch } from '../../../../src/protocol/epochs.ts';
import type { Inquiry } from '../../../../src/protocol/reader.ts';
import type { Accepted } from '../../../../src/protocol/register.ts';
import { Interner } from '../interner.ts';
import { keyOfProposal } from '../keys.ts';
import { type ModelConfig, NOWHERE, replicasOf, storesOf } from './config.ts';
import { type Plan, plansOf } from './plans.ts';
import type { StoreRecord } from './records.ts';
import type { Rules } from './rules.ts';
import { Stores } from './stores.ts';

/** The choice of an epoch, with the transferred state itself in place of the registers that hold it. */
export interface Chosen extends Epoch {
  readonly seals: readonly string[];
  readonly transferredState: Accepted | null;
}

/** A read that nobody has told of anything yet. */
export interface Read {
  readonly epoch: number;
  readonly inquiry: Inquiry;
}

/** A plan that nothing has come of yet, and one that nothing can come of any more. */
export const UNPROPOSED = 0;
export const OVER = -1;

/**
 * A state as numbers: one for each store's record, then for each plan what it proposed, for each epoch its choice, for the
 * register what was told of it, and for a reader what it has heard. Those behind the stores count from 1; 0 is nothing.
 */
export class Tables {
  readonly stores: Stores;
  readonly names: readonly string[];
  readonly plans: readonly Plan[];
  readonly choices = new Interner<Chosen>(keyOfChosen);
  readonly decisions = new Interner<Accepted>(({ proposal }) => keyOfProposal(proposal));
  readonly reads = new Interner<Read>(({ epoch, inquiry }) => {
    const from = inquiry.answers.map((answer) => answer.from);
    return `${epoch} ${from.sort().join()}`;
  });
  /** The places in a state. */
  readonly atPlans: number;
  readonly atChoices: number;
  readonly atTold: number;
  readonly atRead: number;
  readonly width: number;

  constructor(config: ModelConfig, rules: Rules) {
    this.stores = new Stores(rules);
    this.names = storesOf(config);
    this.plans = plansOf(config, rules);
    this.atPlans = this.names.length;
    this.atChoices = this.atPlans + this.plans.length;
    this.atTold = this.atChoices + config.epochs.length;
    this.atRead = this.atTold + 1;
    this.width = this.atRead + 1;
  }

  initial(config: ModelConfig): Int32Array {
    const state = new Int32Array(this.width);
    const replicas = replicasOf(config.epochs[0]?.wanted[0] ?? []);
    state.set(this.stores.initial(config));
    state[this.atChoices] = 1 + this.choices.numberOf({ number: 0, replicas, seals: [], transferredState: null });
    return state;
  }

  placeOf(storeId: string): number {
    return this.names.indexOf(storeId);
  }

  recordIn(state: Int32Array, at: number): StoreRecord {
    return this.stores.records.get(state[at] ?? -1);
  }

  /** The record of a store. */
  storeIn(state: Int32Array, storeId: string): StoreRecord {
    return this.recordIn(state, this.placeOf(storeId));
  }

  /** Whether a store may still say something. */
  isThere(state: Int32Array, storeId: string): boolean {
    const { isLost, hasLeft } = this.storeIn(state, storeId);
    return !isLost && !hasLeft;
  }

  /** The epoch with this number; undefined while it is not chosen. */
  chosenIn(state: Int32Array, epoch: number): Chosen | undefined {
    const number = epoch === NOWHERE ? 0 : (state[this.atChoices + epoch] ?? 0);
    return number === 0 ? undefined : this.choices.get(number - 1);
  }

  /** The decision that somebody was told, or could have been. */
  toldIn(state: Int32Array): Accepted | undefined {
    const number = state[this.atTold] ?? 0;
    return number === 0 ? undefined : this.decisions.get(number - 1);
  }

  readIn(state: Int32Array): Read | undefined {
    const number = state[this.atRead] ?? 0;
    return number === 0 ? undefined : this.reads.get(number - 1);
  }
}

function keyOfChosen({ number, replicas, seals, transferredState }: Chosen): string {
  const members = replicas.map(({ storeId }) => storeId).join(' ');
  return `${number}: ${members}; ${seals.join(' ')}; ${transferredState === null ? '' : keyOfProposal(transferredState.proposal)}`;
}
