import { higherBallot } from '../../protocol/ballot.ts';
import type { Decision, Proposal } from '../../protocol/register.ts';
import type { MemberContext } from '../context.ts';
import { Deadlines } from '../flow/deadlines.ts';
import { PacedRounds } from './paced-rounds.ts';
import { Task, type TaskResult, type Undecided, type Waiter } from './task.ts';

/** How long a task is paced. It goes on without readers meanwhile, so that the next ones find its register decided. */
const PACED_TASK_MS = 60_000;

/** Gets the registers of tasks decided: see `Proposer`. */
export interface Proposing {
  open(task: Task): void;
  propose(task: Task): void;
}

/**
 * The undecided registers that this member works on. Each has one task, which all of its waiters share. A
 * task that is beaten starts another round after a pause.
 */
export class Tasks {
  readonly #context: MemberContext;
  readonly #proposer: Proposing;
  readonly #tasks = new Map<string, Task>();
  readonly #deadlines: Deadlines<Waiter>;
  readonly #paced: PacedRounds;

  constructor(context: MemberContext, proposer: Proposing) {
    this.#context = context;
    this.#proposer = proposer;
    this.#paced = new PacedRounds(context, (task) => proposer.propose(task));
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
    if (task !== undefined) this.#proposer.open(task);
    // A writer does not wait for a turn.
    else this.#stopPacing(this.#tasks.get(name));
  }

  /** Runs a round for a register about which a read got conflicting answers. It proposes no value of its own. */
  finish(name: string, settle: (result: TaskResult) => void): void {
    const task = this.#join(name, null, settle);
    if (task !== undefined) this.#proposer.propose(task);
  }

  /** Like `finish`, but the rounds take turns with those of other registers, and outlast the reader. */
  finishInTurn(name: string, settle: (result: TaskResult) => void): void {
    const task = this.#join(name, null, settle);
    if (task === undefined) return;
    const { clock } = this.#context;
    const timer = clock.setTimeout(() => this.#stopPacing(task), PACED_TASK_MS);
    task.keeper = { task, proposal: null, joinedAt: task.rounds, settle: () => clock.clearTimeout(timer) };
    task.waiters.add(task.keeper);
    this.#paced.add(task);
  }

  isPaced(name: string): boolean {
    return this.#tasks.get(name)?.keeper !== undefined;
  }

  /** Makes a task an ordinary one, which ends with its last waiter. */
  #stopPacing(task: Task | undefined): void {
    if (task?.keeper === undefined) return;
    const { keeper } = task;
    task.keeper = undefined;
    const wasWaiting = this.#paced.remove(task);
    this.#settle(keeper, { type: 'timeout', isProposed: task.isProposed });
    if (wasWaiting) this.#proposer.propose(task);
  }

  /** Returns all waiters to their callers without an outcome, because the epoch or the member ends. */
  handBack(): void {
    for (const { waiters } of [...this.#tasks.values()]) {
      for (const waiter of waiters) this.#settle(waiter, { type: 'moved' });
    }
    this.#paced.reset();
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
      if (task.keeper !== undefined) this.#paced.remove(task);
      task.onDone?.(result.type === 'decided');
    }
    waiter.settle(result);
  }

  readonly #onUndecided = (task: Task, outcome: Undecided): void => {
    if (outcome.phase === 'retired') {
      for (const waiter of task.waiters) this.#settle(waiter, { type: 'retired', isProposed: task.isProposed });
    } else if (outcome.phase === 'empty') {
      this.#answerEmpty(task);
      this.#proposer.propose(task);
    } else {
      task.highestBallot = higherBallot(
        task.highestBallot,
        outcome.phase === 'beaten' ? outcome.highest : outcome.ballot,
      );
      if (task.keeper === undefined) this.#retryAfterPause(task);
      else this.#paced.add(task);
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
