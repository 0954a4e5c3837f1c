import { backoffMs } from '../../../common/timing/pauses.ts';
import { higherBallot } from '../../../protocol/ballot.ts';
import type { Decision, Proposal } from '../../../protocol/register.ts';
import type { MemberContext } from '../context.ts';
import { Deadlines } from '../flow/deadlines.ts';
import { type OnOver, Task, type TaskOwner, type TaskResult, type Undecided, type Waiter } from './task.ts';

/** The longest pause after a slow round that was beaten: as a multiple of that round, and in all. */
const BACKOFF_ROUNDS_MAX = 4;
const SLOW_BACKOFF_MS_MAX = 5_000;

/** Gets the registers of tasks decided: see `Proposer`. */
export interface Proposing {
  fastPropose(task: Task): void;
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
  readonly #owner: TaskOwner = {
    onUndecided: (task, outcome) => this.#onUndecided(task, outcome),
    onProposed: (task) => this.#restartDeadlines(task),
    onDone: ({ name }) => this.#tasks.delete(name),
  };

  constructor(context: MemberContext, proposer: Proposing) {
    this.#context = context;
    this.#proposer = proposer;
    this.#deadlines = new Deadlines(context.clock, context.settings.operationTimeoutMs, (waiter) => {
      this.#settle(waiter, { type: 'timeout', isProposed: waiter.task.isProposed });
    });
  }

  has(name: string): boolean {
    return this.#tasks.has(name);
  }

  /** Returns whether the task of a register has sent a proposal. */
  hasProposed(name: string): boolean {
    return this.#tasks.get(name)?.isProposed === true;
  }

  /**
   * Gets a register decided. Its writers share one task, which proposes the value of the one that has
   * waited longest.
   * @param onOver only for a register without a task.
   */
  write(name: string, proposal: Proposal, settle: (result: TaskResult) => void, onOver?: OnOver): void {
    const task = this.#join(name, proposal, settle, onOver);
    if (task !== undefined) this.#proposer.fastPropose(task);
  }

  /** Runs a round for a register about which a read got conflicting answers. It proposes no value of its own. */
  finish(name: string, settle: (result: TaskResult) => void): void {
    const task = this.#join(name, null, settle);
    if (task !== undefined) this.#proposer.propose(task);
  }

  /** Returns all waiters to their callers without an outcome, because the epoch or the member ends. */
  handBack(): void {
    for (const task of [...this.#tasks.values()]) this.#settleAll(task, { type: 'moved', isProposed: task.isProposed });
  }

  /** Answers everybody who waits for this register. */
  onDecided(name: string, decision: Decision): void {
    const task = this.#tasks.get(name);
    if (task !== undefined) this.#settleAll(task, { type: 'decided', decision });
  }

  /**
   * Joins the task of a register.
   * @returns the task if it is new, so that the caller starts it.
   */
  #join(name: string, proposal: Proposal | null, settle: Waiter['settle'], onOver?: OnOver): Task | undefined {
    const existing = this.#tasks.get(name);
    const task = existing ?? new Task(name, this.#owner);
    const waiter: Waiter = { task, proposal, joinedAt: task.rounds, settle, onOver };
    task.waiters.add(waiter);
    waiter.deadline = this.#deadlines.add(waiter);
    if (existing !== undefined) return undefined;
    this.#tasks.set(name, task);
    return task;
  }

  /** Gives a proposal its whole time. Otherwise a write that has waited for a batch would be sent just too late. */
  #restartDeadlines({ waiters }: Task): void {
    for (const waiter of waiters) {
      if (waiter.proposal === null || waiter.deadline === undefined) continue;
      this.#deadlines.remove(waiter.deadline);
      waiter.deadline = this.#deadlines.add(waiter);
    }
  }

  #settle(waiter: Waiter, result: TaskResult): void {
    const { task } = waiter;
    if (!task.waiters.delete(waiter)) return;
    if (waiter.deadline !== undefined) this.#deadlines.remove(waiter.deadline);
    if (waiter.onOver !== undefined) task.afterAttempt(waiter.onOver, result.type === 'decided');
    task.endIfUnused(result.type === 'decided');
    waiter.settle(result);
  }

  #settleAll(task: Task, result: TaskResult): void {
    task.endAttempt(result.type === 'decided');
    for (const waiter of task.waiters) this.#settle(waiter, result);
  }

  #onUndecided(task: Task, outcome: Undecided): void {
    if (outcome.phase === 'retired') this.#settleAll(task, { type: 'retired', isProposed: task.isProposed });
    else if (outcome.phase === 'empty') {
      this.#answerEmpty(task);
      this.#retry(task);
    } else {
      const isBeaten = outcome.phase === 'beaten';
      task.highestBallot = higherBallot(task.highestBallot, isBeaten ? outcome.highest : outcome.ballot);
      this.#retryAfterPause(task, isBeaten);
    }
  }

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
   * each other make no progress. A rival needs about as long as the beaten round took, so slow rounds get long pauses.
   */
  #retryAfterPause(task: Task, isBeaten: boolean): void {
    const { clock, random, settings } = this.#context;
    const retries = Math.max(0, task.rounds - 1);
    const usualMs = backoffMs(retries, settings.backoffMinMs, settings.backoffMaxMs);
    const rivalMs = isBeaten ? Math.min(retries, BACKOFF_ROUNDS_MAX) * (clock.now() - task.roundStartedMs) : 0;
    const longestMs = Math.max(usualMs, Math.min(SLOW_BACKOFF_MS_MAX, rivalMs));
    clock.setTimeout(() => this.#retry(task), random() * longestMs);
  }

  #retry(task: Task): void {
    task.endAttempt();
    this.#proposer.propose(task);
  }
}
