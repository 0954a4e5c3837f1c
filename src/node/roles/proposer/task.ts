import { type Ballot, NO_BALLOT } from '../../../protocol/ballot.ts';
import type { Chosen, Round } from '../../../protocol/proposer.ts';
import type { Decision, Proposal } from '../../../protocol/register.ts';
import type { Deadline } from '../flow/deadlines.ts';
import { ENTRY_OVERHEAD_BYTES } from '../message-limits.ts';

/** The result of a task for one of its waiters. */
export type TaskResult =
  | { readonly type: 'decided'; readonly decision: Decision }
  | { readonly type: 'empty' }
  /** The member has entered another epoch, where the request is made again. */
  | Unsettled<'moved'>
  | Unsettled<'timeout' | 'retired'>;

interface Unsettled<Type> {
  readonly type: Type;
  /** Whether anything was proposed by then. If not, nothing ever will be. */
  readonly isProposed: boolean;
}

/** Hears that a write is no work any more: it has been answered, and no attempt is in flight. */
export type OnOver = (isDecided: boolean) => void;

/** A writer with a proposal, or a reader that needs the register finished. */
export interface Waiter {
  readonly task: Task;
  readonly proposal: Proposal | null;
  /** The number of rounds of the task that had begun when this waiter joined. */
  readonly joinedAt: number;
  readonly settle: (result: TaskResult) => void;
  readonly onOver?: OnOver | undefined;
  deadline?: Deadline<Waiter>;
}

/** The outcome of a round that left its register undecided. */
export type Undecided = Exclude<Round, Chosen>;

/** Keeps the tasks of a member: see `Tasks`. */
export interface TaskOwner {
  /** Continues a task after a round that left it undecided. */
  onUndecided(task: Task, outcome: Undecided): void;
  onDone(task: Task): void;
  /** Hears that the first proposal is sent. */
  onProposed(task: Task): void;
}

/** The work of this member on one undecided register. */
export class Task {
  readonly name: string;
  readonly waiters = new Set<Waiter>();
  /** The highest ballot that beat the task. */
  highestBallot: Ballot = NO_BALLOT;
  /** The number of rounds that have begun. */
  rounds = 0;
  /** When the latest round began. */
  roundStartedMs = 0;
  /** Set when the register is decided, or nobody waits and nothing is in flight. Queues and batches then skip the task. */
  isDone = false;
  /** Set before the first proposal is sent. */
  isProposed = false;
  /** Called when the task is done: see `Forwarder`. */
  onDone: ((isDecided: boolean) => void) | undefined;
  readonly #owner: TaskOwner;
  #isInFlight = false;
  #onAttemptEnd: OnOver | undefined;

  constructor(name: string, owner: TaskOwner) {
    this.name = name;
    this.#owner = owner;
  }

  /** Records that a proposal is sent. The task now outlasts its waiters, so that a retry joins it instead of outbidding it. */
  beginAttempt(): void {
    if (!this.isProposed) this.#owner.onProposed(this);
    this.isProposed = true;
    this.#isInFlight = true;
  }

  /** Records that no answer is awaited any more. */
  endAttempt(isDecided = false): void {
    this.#isInFlight = false;
    this.#onAttemptEnd?.(isDecided);
    this.#onAttemptEnd = undefined;
    this.endIfUnused(isDecided);
  }

  /** Calls back now, or at the end of the attempt in flight. Only the first writer of a task may ask. */
  afterAttempt(onOver: OnOver, isDecided: boolean): void {
    if (this.#isInFlight) this.#onAttemptEnd = onOver;
    else onOver(isDecided);
  }

  endIfUnused(isDecided: boolean): void {
    if (this.isDone || this.#isInFlight || this.waiters.size > 0) return;
    this.isDone = true;
    this.#owner.onDone(this);
    this.onDone?.(isDecided);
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
    if (!this.isDone) this.#owner.onUndecided(this, outcome);
  }
}
