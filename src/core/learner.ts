import { assertSameDecision } from '../protocol/acceptor.ts';
import type { Ballot } from '../protocol/ballot.ts';
import { HeldOpenings, type Learned, type OpeningLearner } from '../protocol/learner.ts';
import type { Decide, Opening, Reply } from '../protocol/messages.ts';
import { type Decision, isOfEpochs } from '../protocol/register.ts';
import type { MemberContext } from './context.ts';

/** The approximate size of an entry, without its name and value. */
const ENTRY_OVERHEAD_BYTES = 200;

/**
 * Caches the decisions that clients asked for. Entries never go out of date, because a decided value never
 * changes. Only requested decisions are cached, since the store finds the others as well: keeping every decision
 * was a third of the cost of a write. The cache has two generations, and forgets the older one as a whole.
 */
export class DecisionCache {
  readonly #generationBytesMax: number;
  #young = new Map<string, Decision>();
  #old = new Map<string, Decision>();
  #youngBytes = 0;

  constructor(bytesMax: number) {
    this.#generationBytesMax = bytesMax / 2;
  }

  get(name: string): Decision | undefined {
    const young = this.#young.get(name);
    if (young !== undefined) return young;
    const old = this.#old.get(name);
    if (old !== undefined) this.#insert(name, old);
    return old;
  }

  /** Adds a decision that a client was answered with. */
  add(name: string, decision: Decision): void {
    if (this.get(name) === undefined) this.#insert(name, decision);
  }

  /** Asserts that a decision agrees with the cached one. */
  assertConsistent(name: string, decision: Decision): void {
    const known = this.#young.get(name) ?? this.#old.get(name);
    if (known !== undefined) assertSameDecision(name, known, decision);
  }

  #insert(name: string, decision: Decision): void {
    if (this.#youngBytes >= this.#generationBytesMax) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngBytes = 0;
    }
    this.#young.set(name, decision);
    this.#youngBytes += ENTRY_OVERHEAD_BYTES + name.length + decision.proposal.value.length;
  }
}

/**
 * The learner of a member (Paxos Made Simple §2.3). It passes decisions to the tasks that wait for them,
 * and marks registers as decided in the store.
 */
export class Learner {
  /** The openings of which this member holds every decision. */
  readonly held = new HeldOpenings();
  readonly #store: MemberContext['store'];
  readonly #decisions: DecisionCache;
  readonly #learner: OpeningLearner;
  /** Called for each decision that it learns. */
  onDecided: (name: string, decision: Decision) => void = () => undefined;
  /** Called after that, if the register is about epochs. */
  onEpochDecided = this.onDecided;

  constructor({ store, rules }: MemberContext, decisions: DecisionCache) {
    this.#store = store;
    this.#learner = rules.newLearner();
    this.#decisions = decisions;
  }

  /**
   * Takes in decisions of any member.
   * @throws InvariantError for a decision that contradicts another.
   */
  learn(decides: readonly Decide[]): void {
    for (const { name, decision } of decides) {
      this.#decisions.assertConsistent(name, decision);
      this.onDecided(name, decision);
      if (isOfEpochs(name)) this.onEpochDecided(name, decision);
    }
  }

  onOpening(opening: Opening): void {
    this.#learner.onOpening(opening);
  }

  /** @returns whether all writes of the opening are saved here, and known to be chosen. */
  onSaved(opening: Opening, replies: readonly Reply[]): boolean {
    const learned = this.#learner.onSaved(opening, replies);
    const isHeld = learned.markDecided.length === opening.writes.length;
    if (isHeld) this.held.add(opening.ballot, opening.number);
    this.#apply(learned);
    return isHeld;
  }

  /** Learns from the home which of its earlier openings were chosen. */
  onChosenNotice(opening: Opening): void {
    for (const number of opening.chosen) {
      const learned = this.#learner.onChosen(opening, number);
      const { decides, markDecided } = learned;
      if (decides.length > 0 && markDecided.length === decides.length) this.held.add(opening.ballot, number);
      this.#apply(learned);
    }
  }

  /** Records that this member, as the home, got all writes of an opening chosen. */
  onOwnChosen(ballot: Ballot, number: number): void {
    const names = this.#learner.onOwnChosen({ ballot }, number);
    if (names.length > 0) this.held.add(ballot, number);
    this.#store.markDecided(names);
  }

  #apply({ decides, markDecided }: Learned): void {
    if (decides.length > 0) this.learn(decides);
    this.#store.markDecided(markDecided);
  }
}
