import { type Ballot, type MemberId, sameBallot } from '../../protocol/ballot.ts';
import { type FastAcceptLearner, HeldFastAccepts, type Learned } from '../../protocol/learner.ts';
import type { Decide, FastAccept, FastAccepted, Reply } from '../../protocol/messages.ts';
import { type Decision, isOfEpochs } from '../../protocol/register.ts';
import type { MemberContext } from './context.ts';
import type { DecisionCache } from './decision-cache.ts';
import type { Tasks } from './proposer/tasks.ts';

/** Far more fast accepts than are ever in flight. */
const COUNTED_MAX = 128;

/** The parts of a member that wait for decisions. */
export interface Awaiting {
  /** Answers the writers and readers of a register. */
  readonly tasks: Pick<Tasks, 'onDecided'>;
  /** Gets only the registers of epochs: see `node/cluster/change/reconfiguration.ts`. */
  readonly reconfiguration: { onDecided(name: string, decision: Decision): void };
}

/**
 * The learner of a member (Paxos Made Simple §2.3). It passes decisions to the tasks that wait for them,
 * and marks registers as decided in the store.
 */
export class Learner {
  /** The fast accepts whose decisions are all in this member's store. */
  readonly held = new HeldFastAccepts();
  readonly #context: MemberContext;
  readonly #decisions: DecisionCache;
  readonly #fastAccepts: FastAcceptLearner;
  /** The fast accepts whose votes this member has counted, until their sender reports them as chosen. */
  readonly #counted: (Pick<FastAccept, 'ballot' | 'number'> & Pick<Learned, 'decides'>)[] = [];
  #awaiting: Awaiting | undefined;

  constructor(context: MemberContext, decisions: DecisionCache) {
    this.#context = context;
    this.#fastAccepts = context.rules.newLearner();
    this.#decisions = decisions;
  }

  /** Adds the parts that wait for decisions, which need this object to be built. Called once, before the member starts. */
  deliverTo(awaiting: Awaiting): void {
    this.#awaiting = awaiting;
  }

  /**
   * Learns decisions that any member has reached.
   * @throws InvariantError for a decision that contradicts another.
   */
  learn(decides: readonly Decide[]): void {
    for (const { name, decision } of decides) {
      this.#decisions.assertConsistent(name, decision);
      this.#awaiting?.tasks.onDecided(name, decision);
      if (isOfEpochs(name)) this.#awaiting?.reconfiguration.onDecided(name, decision);
    }
  }

  onFastAccept(fastAccept: FastAccept): void {
    this.#fastAccepts.onFastAccept(fastAccept);
  }

  /**
   * Records that this member's acceptor has saved its votes on a fast accept.
   * @returns whether all writes of the fast accept are saved here, and known to be chosen.
   */
  onSaved(fastAccept: FastAccept, replies: readonly Reply[]): boolean {
    const learned = this.#fastAccepts.onSaved(fastAccept, replies);
    const isHeld = this.#context.rules.isHeld(fastAccept.writes.length, learned.markDecided.length);
    if (isHeld) this.held.add(fastAccept.ballot, fastAccept.number);
    this.#apply(learned);
    return isHeld;
  }

  /** Learns from the sender of a fast accept which of its earlier fast accepts were chosen. */
  onChosenNotice(fastAccept: FastAccept): void {
    for (const number of fastAccept.chosen) {
      const learned = this.#fastAccepts.onChosen(fastAccept, number);
      const at = this.#counted.findIndex((one) => one.number === number && sameBallot(one.ballot, fastAccept.ballot));
      const [counted] = at < 0 ? [] : this.#counted.splice(at, 1);
      this.#context.announcer?.onTold(learned.decides.length > 0 ? learned.decides : (counted?.decides ?? []));
      this.#onChosen(fastAccept.ballot, number, learned);
    }
  }

  /** Counts the saved vote of a member, which may be this one, on a fast accept that carries writes of this member. */
  onVote(ballot: Ballot, from: MemberId, fastAccepted: FastAccepted): void {
    const { number } = fastAccepted;
    const learned = this.#fastAccepts.onVote({ ballot }, from, fastAccepted, this.#context.members);
    const { decides } = learned;
    if (decides.length > 0 && this.#counted.push({ ballot, number, decides }) > COUNTED_MAX) this.#counted.shift();
    this.#context.announcer?.onFound(decides);
    this.#onChosen(ballot, number, learned);
  }

  #onChosen(ballot: Ballot, number: number, learned: Learned): void {
    if (this.#context.rules.isHeld(learned.decides.length, learned.markDecided.length)) this.held.add(ballot, number);
    this.#apply(learned);
  }

  /** Records that this member, as the proposer, got all writes of a fast accept chosen. */
  onOwnChosen({ ballot, number, writes }: FastAccept): void {
    const names = this.#fastAccepts.onOwnChosen({ ballot }, number);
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
