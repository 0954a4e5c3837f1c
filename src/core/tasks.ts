import type { Clock } from '../ports.ts';
import { type Ballot, higherBallot, NO_BALLOT } from '../protocol/ballot.ts';
import type { Chosen, Round } from '../protocol/proposer.ts';
import { type Decision, isOfEpochs, type Proposal } from '../protocol/register.ts';
import type { MemberContext } from './context.ts';
import { ENTRY_OVERHEAD_BYTES } from './messenger.ts';

/** The longest that an item may expire late. One timer serves all items that are due within this time. */
const RESOLUTION_MS = 10;

/** An item in the list of those that have not expired. */
export interface Deadline<Item> {
  readonly item: Item;
  readonly dueMs: number;
  isRemoved: boolean;
  previous: Deadline<Item> | undefined;
  next: Deadline<Item> | undefined;
}

/**
 * Expires items after a fixed time, with one timer for all. They expire in the order in which they were
 * added, so a linked list makes adding and removing one cheap, however many there are.
 */
export class Deadlines<Item> {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #onExpired: (item: Item) => void;
  #first: Deadline<Item> | undefined;
  #last: Deadline<Item> | undefined;
  #armed = false;

  constructor(clock: Clock, timeoutMs: number, onExpired: (item: Item) => void) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#onExpired = onExpired;
  }

  /**
   * Adds an item.
   * @returns the deadline to remove it by.
   */
  add(item: Item): Deadline<Item> {
    const dueMs = this.#clock.now() + this.#timeoutMs;
    const deadline: Deadline<Item> = { item, dueMs, isRemoved: false, previous: this.#last, next: undefined };
    if (this.#last === undefined) this.#first = deadline;
    else this.#last.next = deadline;
    this.#last = deadline;
    if (!this.#armed) this.#arm(this.#timeoutMs);
    return deadline;
  }

  /** Removes an item, so that it does not expire. Does nothing if it has expired or was removed before. */
  remove(deadline: Deadline<Item>): void {
    if (deadline.isRemoved) return;
    deadline.isRemoved = true;
    const { previous, next } = deadline;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
  }

  #arm(delayMs: number): void {
    this.#armed = true;
    this.#clock.setTimeout(() => this.#sweep(), delayMs);
  }

  #sweep(): void {
    this.#armed = false;
    const nowMs = this.#clock.now();
    const expired: Item[] = [];
    let first = this.#first;
    for (; first !== undefined && first.dueMs <= nowMs; first = first.next) {
      first.isRemoved = true;
      expired.push(first.item);
    }
    this.#first = first;
    if (first === undefined) this.#last = undefined;
    else {
      first.previous = undefined;
      this.#arm(Math.max(RESOLUTION_MS, first.dueMs - nowMs));
    }
    for (const item of expired) this.#onExpired(item);
  }
}

/** The result of a task for one waiter. */
export type TaskResult =
  | { readonly type: 'decided'; readonly decision: Decision }
  | { readonly type: 'empty' }
  /** The member goes on in another epoch. */
  | { readonly type: 'moved' }
  | {
      readonly type: 'timeout';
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

/** Gets the registers of tasks decided: see `Proposer`. */
interface Proposing {
  open(task: Task): void;
  propose(task: Task): void;
}

/**
 * The undecided registers that this member works on. Each has one task, which all of its waiters share. The
 * home starts a task in round 0, other members in a round with both phases. A task that is beaten starts
 * another round after a pause.
 */
export class Tasks {
  readonly #context: MemberContext;
  readonly #proposer: Proposing;
  readonly #isHome: boolean;
  readonly #tasks = new Map<string, Task>();
  readonly #deadlines: Deadlines<Waiter>;

  constructor(context: MemberContext, proposer: Proposing, isHome: boolean) {
    this.#context = context;
    this.#proposer = proposer;
    this.#isHome = isHome;
    this.#deadlines = new Deadlines(context.clock, context.settings.operationTimeoutMs, (waiter) => {
      this.#settle(waiter, { type: 'timeout', isProposed: waiter.task.isProposed });
    });
  }

  /**
   * Gets a register decided. Its writers share one task, which proposes the value of the one that has
   * waited longest.
   */
  write(name: string, proposal: Proposal, settle: (result: TaskResult) => void): void {
    const task = this.#join(name, proposal, settle);
    if (task === undefined) return;
    // Round 0 ends with its epoch, and these registers outlast it.
    if (this.#isHome && !isOfEpochs(name)) this.#proposer.open(task);
    else this.#proposer.propose(task);
  }

  /** Finishes a register on which a read found a majority divided. It proposes no value of its own. */
  finish(name: string, settle: (result: TaskResult) => void): void {
    const task = this.#join(name, null, settle);
    if (task !== undefined) this.#proposer.propose(task);
  }

  /** Hands all tasks back, because the member goes on in another epoch. */
  handBack(): void {
    for (const { waiters } of [...this.#tasks.values()]) {
      for (const waiter of waiters) this.#settle(waiter, { type: 'moved' });
    }
  }

  /** Answers everybody who waits for this register. */
  onDecided(name: string, decision: Decision): void {
    const task = this.#tasks.get(name);
    if (task === undefined) return;
    for (const waiter of task.waiters) this.#settle(waiter, { type: 'decided', decision });
  }

  /**
   * Joins the task of a register.
   * @returns the task if it is new, so that the caller starts it.
   */
  #join(name: string, proposal: Proposal | null, settle: (result: TaskResult) => void): Task | undefined {
    const existing = this.#tasks.get(name);
    const task = existing ?? new Task(name, this.#onUndecided);
    const waiter: Waiter = { task, proposal, joinedAt: task.rounds, settle };
    task.waiters.add(waiter);
    waiter.deadline = this.#deadlines.add(waiter);
    if (existing !== undefined) return undefined;
    this.#tasks.set(name, task);
    return task;
  }

  #settle(waiter: Waiter, result: TaskResult): void {
    const { task } = waiter;
    if (!task.waiters.delete(waiter)) return;
    if (waiter.deadline !== undefined) this.#deadlines.remove(waiter.deadline);
    if (task.waiters.size === 0) {
      task.isDone = true;
      this.#tasks.delete(task.name);
    }
    waiter.settle(result);
  }

  readonly #onUndecided = (task: Task, outcome: Undecided): void => {
    if (outcome.phase === 'empty') {
      this.#answerEmpty(task);
      this.#proposer.propose(task);
    } else {
      task.highestBallot = higherBallot(
        task.highestBallot,
        outcome.phase === 'beaten' ? outcome.highest : outcome.ballot,
      );
      this.#retryAfterPause(task);
    }
  };

  /** Answers "empty" to the readers that joined before the last round began. Writers never get this answer. */
  #answerEmpty(task: Task): void {
    const { mayAnswerEmpty } = this.#context.rules;
    for (const waiter of task.waiters) {
      if (waiter.proposal === null && mayAnswerEmpty(waiter.joinedAt, task.rounds)) {
        this.#settle(waiter, { type: 'empty' });
      }
    }
  }

  /**
   * Waits for a random time before the next round. Paxos Made Simple §2.4: proposers that keep beating
   * each other make no progress.
   */
  #retryAfterPause(task: Task): void {
    const { clock, random, settings } = this.#context;
    const longestMs = Math.min(settings.backoffMaxMs, settings.backoffMinMs * 2 ** Math.max(0, task.rounds - 1));
    clock.setTimeout(() => this.#proposer.propose(task), random() * longestMs);
  }
}
