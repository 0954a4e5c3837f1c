import { sameBallot } from '../../../../src/protocol/ballot.ts';
import { sameProposal } from '../../../../src/protocol/register.ts';
import { NAME } from '../config.ts';
import type { Said } from './records.ts';
import { OVER, type Tables, UNPROPOSED } from './tables.ts';

/**
 * Takes from the network what can have no effect any more: promises to a round that has proposed, votes for what was told,
 * messages of an epoch in which nobody can vote, and the election of members that are chosen.
 */
export class Forgetting {
  readonly #tables: Tables;
  /** What is left of each store's record, by what was told and by which plans are open. */
  readonly #known = new Map<string, Map<number, number>>();

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  forget(state: Int32Array): void {
    const { names, plans, atPlans, atChoices, atTold, atRead } = this.#tables;
    let key = `${state[atTold]}`;
    for (let epoch = 0; epoch < atTold - atChoices; epoch += 1) key += this.#isOver(state, epoch) ? '-' : '+';
    for (const [at, { epoch, name }] of plans.entries()) {
      if (!this.#isOpen(state, epoch, name)) state[atPlans + at] = OVER;
      key += state[atPlans + at] === UNPROPOSED ? '?' : '.';
    }
    const read = this.#tables.readIn(state);
    if (read !== undefined && this.#isOver(state, read.epoch)) state[atRead] = 0;
    const known = this.#known.get(key) ?? new Map<number, number>();
    this.#known.set(key, known);
    for (const at of names.keys()) {
      const store = state[at] ?? -1;
      const after = known.get(store) ?? this.#without(state, at);
      known.set(store, after);
      state[at] = after;
    }
  }

  /** Whether votes on a register can still count in an epoch. */
  #isOpen(state: Int32Array, epoch: number, name: string): boolean {
    return !this.#isOver(state, epoch) && (name === NAME || this.#tables.chosenIn(state, epoch + 1) === undefined);
  }

  /** Whether the next epoch is chosen, and every store of this one is sealed or has left it. */
  #isOver(state: Int32Array, epoch: number): boolean {
    const { atChoices, atTold } = this.#tables;
    if (atChoices + epoch + 1 >= atTold || state[atChoices + epoch + 1] === 0) return false;
    const replicas = this.#tables.chosenIn(state, epoch)?.replicas ?? [];
    return replicas.every(({ storeId }) => {
      const record = this.#tables.storeIn(state, storeId);
      return record.epoch > epoch || (record.epoch === epoch && record.isSealed);
    });
  }

  #without(state: Int32Array, at: number): number {
    const record = this.#tables.recordIn(state, at);
    const said = record.said.filter((one) => this.#counts(state, one));
    if (said.length === record.said.length) return state[at] ?? -1;
    return this.#tables.stores.records.numberOf({ ...record, said });
  }

  #counts(state: Int32Array, { epoch, reply }: Said): boolean {
    const { plans, atPlans } = this.#tables;
    if (!this.#isOpen(state, epoch, reply.name)) return false;
    if (reply.type === 'promised') {
      return plans.some(
        (plan, at) =>
          state[atPlans + at] === UNPROPOSED &&
          plan.type === 'round' &&
          plan.epoch === epoch &&
          plan.name === reply.name &&
          sameBallot(plan.ballot, reply.ballot),
      );
    }
    const told = reply.name === NAME ? this.#tables.toldIn(state) : undefined;
    return told === undefined || reply.accepted === null || !sameProposal(reply.accepted.proposal, told.proposal);
  }
}
