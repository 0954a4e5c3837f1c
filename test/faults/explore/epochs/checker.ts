import type { Accepted } from '../../../../src/protocol/register.ts';
import { NAME } from '../config.ts';
import { Interner } from '../interner.ts';
import { keyOfAccepted } from '../keys.ts';
import { Memo } from '../memo.ts';
import type { Said } from './records.ts';
import type { Rules } from './rules.ts';
import type { Chosen, Tables } from './tables.ts';

/** A vote that others may have heard of. */
interface Vote {
  readonly said: Said;
  /** The same for all votes for one proposal at one ballot. */
  readonly number: number;
}

/**
 * Draws every conclusion that anybody can draw from what is on the network, as soon as it can be drawn. What was concluded once
 * may be told at any time, so a second conclusion must be the same.
 */
export class Checker {
  readonly #tables: Tables;
  readonly #rules: Rules;
  readonly #ballots = new Interner<Said['reply']>(({ name, accepted }) => `${name} ${keyOfAccepted(accepted)}`);
  readonly #votesOf = new Memo((store) => this.#votes(store));
  readonly #findings = new Map<number, Accepted | null>();

  constructor(tables: Tables, rules: Rules) {
    this.#tables = tables;
    this.#rules = rules;
  }

  /**
   * Notes in a state what can be concluded now that a store has changed.
   * @throws if that contradicts what was concluded before.
   */
  conclude(state: Int32Array, changed: number): void {
    const { stores, atChoices, atTold } = this.#tables;
    const reply = stores.answer(this.#tables.recordIn(state, changed), { type: 'query', name: NAME });
    if (reply?.type === 'decided') this.#tell(state, reply.decision);
    for (const vote of this.#votesOf.get(state[changed] ?? -1)) {
      for (let epoch = 0; epoch < atTold - atChoices; epoch += 1) {
        const chosen = this.#tables.chosenIn(state, epoch);
        const decision = chosen === undefined ? null : this.#count(state, chosen, vote);
        if (decision === null) continue;
        if (vote.said.reply.name === NAME) this.#tell(state, decision);
        else this.choose(state, Number(decision.proposal.opId));
      }
    }
  }

  /** Notes that the members of an epoch are chosen. */
  choose(state: Int32Array, choice: number): void {
    const { number } = this.#tables.choices.get(choice);
    const place = this.#tables.atChoices + number;
    if (state[place] !== 0 && state[place] !== 1 + choice) throw new Error(`Epoch ${number} is chosen twice.`);
    state[place] = 1 + choice;
  }

  #tell(state: Int32Array, decision: Accepted): void {
    const before = this.#tables.toldIn(state);
    const told = 1 + this.#tables.decisions.numberOf(decision);
    if (before !== undefined && state[this.#tables.atTold] !== told) {
      const [one, other] = [before, decision].map(({ proposal }) => `"${proposal.opId}"`);
      throw new Error(`Agreement is broken: ${one} is decided, and so is ${other}.`);
    }
    state[this.#tables.atTold] = told;
  }

  /** What a reader of an epoch makes of the votes for one proposal. */
  #count(state: Int32Array, { number, replicas }: Chosen, { said, number: ballot }: Vote): Accepted | null {
    const { isOfEpoch, startInquiry, onAnswer, findingOf } = this.#rules;
    if (!isOfEpoch(number, said)) return null;
    const voters = replicas.filter(({ storeId }) => {
      const votes = this.#votesOf.get(state[this.#tables.placeOf(storeId)] ?? -1);
      return votes.some((vote) => vote.number === ballot && isOfEpoch(number, vote.said));
    });
    const mask = voters.reduce((sum, replica) => sum + 2 ** replicas.indexOf(replica), 0);
    const key = ((state[this.#tables.atChoices + number] ?? 0) * 4_096 + ballot) * 4_096 + mask;
    const known = this.#findings.get(key);
    if (known !== undefined) return known;
    const answers = voters.reduce(
      (inquiry, { member }) => onAnswer(inquiry, member, said.reply),
      startInquiry(said.reply.name),
    );
    const finding = findingOf(answers, replicas.length);
    const decision = finding.type === 'decided' ? finding.decision : null;
    this.#findings.set(key, decision);
    return decision;
  }

  #votes(store: number): readonly Vote[] {
    const { said } = this.#tables.stores.records.get(store);
    return said.flatMap((one) =>
      one.reply.type === 'held' ? [{ said: one, number: this.#ballots.numberOf(one.reply) }] : [],
    );
  }
}
