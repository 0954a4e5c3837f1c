import { HeldOpenings, type Learned, type OpeningLearner } from '../protocol/learner.ts';
import type { Decide, Opening, Reply } from '../protocol/messages.ts';
import type { Decision } from '../protocol/register.ts';
import type { MemberContext } from './context.ts';
import type { DecisionCache } from './decision-cache.ts';

type OnDecided = (name: string, decision: Decision) => void;

/**
 * The learner of a member (Paxos Made Simple §2.3). It passes decisions to the tasks that wait for them,
 * and marks registers as decided in the store.
 */
export class Learner {
  /** The openings whose decisions are all in this member's store. */
  readonly held = new HeldOpenings();
  readonly #context: MemberContext;
  readonly #decisions: DecisionCache;
  readonly #openings: OpeningLearner;
  readonly #onDecided: OnDecided;

  /** @param onDecided called for each decision that this member learns. */
  constructor(context: MemberContext, decisions: DecisionCache, onDecided: OnDecided) {
    this.#onDecided = onDecided;
    this.#context = context;
    this.#openings = context.rules.newLearner();
    this.#decisions = decisions;
  }

  /**
   * Learns decisions that any member has reached.
   * @throws InvariantError for a decision that contradicts another.
   */
  learn(decides: readonly Decide[]): void {
    for (const { name, decision } of decides) {
      this.#decisions.assertConsistent(name, decision);
      this.#onDecided(name, decision);
    }
  }

  onOpening(opening: Opening): void {
    this.#openings.onOpening(opening);
  }

  /**
   * Records that this member's acceptor has saved its votes on an opening.
   * @returns whether all writes of the opening are saved here, and known to be chosen.
   */
  onSaved(opening: Opening, replies: readonly Reply[]): boolean {
    const learned = this.#openings.onSaved(opening, replies);
    const isHeld = this.#context.rules.isHeld(opening.writes.length, learned.markDecided.length);
    if (isHeld) this.held.add(opening.ballot, opening.number);
    this.#apply(learned);
    return isHeld;
  }

  /** Learns from the sender of an opening which of its earlier openings were chosen. */
  onChosenNotice(opening: Opening): void {
    for (const number of opening.chosen) {
      const learned = this.#openings.onChosen(opening, number);
      const { decides, markDecided } = learned;
      if (this.#context.rules.isHeld(decides.length, markDecided.length)) this.held.add(opening.ballot, number);
      this.#apply(learned);
    }
  }

  /** Records that this member, as the proposer, got all writes of an opening chosen. */
  onOwnChosen({ ballot, number, writes }: Opening): void {
    const names = this.#openings.onOwnChosen({ ballot }, number);
    if (this.#context.rules.isHeld(writes.length, names.length)) this.held.add(ballot, number);
    this.#markDecided(names);
  }

  #markDecided(names: readonly string[]): void {
    this.#context.store.markDecided(names);
    this.#context.tracing?.onMarkedDecided(names);
  }

  #apply({ decides, markDecided }: Learned): void {
    if (decides.length > 0) this.learn(decides);
    this.#markDecided(markDecided);
  }
}
