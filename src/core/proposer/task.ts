import { type Ballot, NO_BALLOT } from '../../protocol/ballot.ts';
import type { Chosen, Round } from '../../protocol/proposer.ts';
import type { Decision, Proposal } from '../../protocol/register.ts';
import type { Deadline } from '../flow/deadlines.ts';
import { ENTRY_OVERHEAD_BYTES } from '../message-limits.ts';

/** The result of a task for one of its waiters. */
export type TaskResult =
  | { readonly type: 'decided'; readonly decision: Decision }
  | { readonly type: 'empty' }
  /** The member has entered another epoch, where the request is made again. */
  | { readonly type: 'moved' }
  | {
      readonly type: 'timeout' | 'retired';
      /** Whether anything was proposed by then. If not, nothing ever will be. */
      readonly isProposed: boolean;
    };

/** A writer with a proposal, or a reader that needs the register finished. */
export interface Waiter {
  readonly task: Task;
  readonly proposal: Proposal | null;
  /** The number of rounds of the task that had begun when this waiter joined. */
  readonly joinedAt: number;
  readonly settle: (result: TaskResult) => void;
  deadline?: Deadline<Waiter>;
}

/** The outcome of a round that left its register undecided. */
export type Undecided = Exclude<Round, Chosen>;

/** The work of this member on one undecided register. */
export class Task {
  readonly name: string;
  readonly waiters = new Set<Waiter>();
  /** The highest ballot that beat the task. */
  highestBallot: Ballot = NO_BALLOT;
  /** The number of rounds that have begun. */
  rounds = 0;
  /** Set when the register is decided or nobody waits any more. Queues and batches then skip the task. */
  isDone = false;
  /** Set before the first proposal is sent. */
  isProposed = false;
  /** Set while its rounds take turns: see `PacedRounds`. This waiter keeps the task going after its readers have given up. */
  keeper: Waiter | undefined;
  /** Called when the task is done: see `Passer`. */
  onDone: ((isDecided: boolean) => void) | undefined;
  readonly #onUndecided: (task: Task, outcome: Undecided) => void;

  /** @param onUndecided continues the task after a round that left it undecided. */
  constructor(name: string, onUndecided: (task: Task, outcome: Undecided) => void) {
    this.name = name;
    this.#onUndecided = onUndecided;
  }

  /** The proposal of the writer that has waited longest; null if only readers wait. */
  get proposal(): Proposal | null {
    for (const { proposal } of this.waiters) if (proposal !== null) return proposal;
    return null;
  }

  /** The approximate size of the proposal in a message. */
  get bytes(): number {
    const { name, proposal } = this;
    return name.length + (proposal === null ? 0 : proposal.opId.length + proposal.value.length) + ENTRY_OVERHEAD_BYTES;
  }

  /** Called after a round that left the register undecided. */
  onUndecided(outcome: Undecided): void {
    if (!this.isDone) this.#onUndecided(this, outcome);
  }
}
