import type { Cancel } from '../../timing/lifetime.ts';
import { Window } from '../../timing/window.ts';
import type { MemberContext } from '../context.ts';
import type { Task } from './task.ts';

/*
 * Paces the rounds that finish large, undecided registers while a link is slow.
 *
 * Each phase of such a round carries the value. Lists and the catch-up of all members ask for the same registers in the
 * same order, so their rounds would fill the link and beat each other. Instead, a member runs one round at a time, for a
 * random register, and then leaves the link to others for a random time. That pause grows while its rounds fail. After a
 * quick turn, twice as many rounds run at once, so a link that is not slow after all costs only a few round trips.
 */

/** The longest pause after a slow turn, as a multiple of its duration: after a success, and after many failures. */
const PAUSE_FACTOR_MIN = 2;
const PAUSE_FACTOR_MAX = 8;
const PAUSE_MS_MAX = 5_000;

type PacingContext = Pick<MemberContext, 'clock' | 'lifetime' | 'random' | 'settings'>;

/** The tasks that wait for their turn to run a round. */
export class PacedRounds {
  readonly #context: PacingContext;
  readonly #propose: (task: Task) => void;
  readonly #waiting = new Set<Task>();
  readonly #running = new Set<Task>();
  #turn = { startedMs: 0, rounds: 0, hasFailed: false };
  /** The number of rounds in a turn. */
  #window = new Window();
  #pauseFactor = PAUSE_FACTOR_MIN;
  #isIdle = true;
  #cancelPause: Cancel | undefined;

  constructor(context: PacingContext, propose: (task: Task) => void) {
    this.#context = context;
    this.#propose = propose;
  }

  /** Queues a task for a round. If it is in one now, that has failed. */
  add(task: Task): void {
    this.#waiting.add(task);
    if (this.#isIdle) {
      this.#isIdle = false;
      this.#window = new Window();
      this.#pauseFactor = PAUSE_FACTOR_MIN;
      this.#beginTurnAfter(0);
    } else if (this.#running.has(task)) {
      this.#turn.hasFailed = true;
      this.#endRound(task);
    }
  }

  /**
   * Takes a task out, because it is done or must not wait.
   * @returns whether it was waiting for its turn.
   */
  remove(task: Task): boolean {
    if (this.#running.has(task)) this.#endRound(task);
    return this.#waiting.delete(task);
  }

  /** Ends the pause after the last turn. All tasks must have been removed. */
  reset(): void {
    this.#cancelPause?.();
    this.#isIdle = true;
  }

  #beginTurnAfter(pauseMs: number): void {
    this.#cancelPause = this.#context.lifetime.after(pauseMs, () => this.#beginTurn());
  }

  #beginTurn(): void {
    const { clock, random } = this.#context;
    const all = [...this.#waiting];
    const from = Math.floor(random() * all.length);
    const tasks = [...all.slice(from), ...all.slice(0, from)].slice(0, this.#window.size);
    this.#isIdle = tasks.length === 0;
    this.#turn = { startedMs: clock.now(), rounds: tasks.length, hasFailed: false };
    for (const task of tasks) {
      this.#waiting.delete(task);
      this.#running.add(task);
      this.#propose(task);
    }
  }

  #endRound(task: Task): void {
    this.#running.delete(task);
    if (this.#running.size > 0) return;
    const { clock, random, settings } = this.#context;
    const { startedMs, rounds, hasFailed } = this.#turn;
    const tookMs = clock.now() - startedMs;
    // The longest backoff grows with the distance of the members, but not with the load on their links.
    const isQuick = !hasFailed && tookMs < settings.backoffMaxMs;
    if (isQuick) this.#window.onQuick(rounds);
    else this.#window.onSlow(rounds);
    this.#pauseFactor = hasFailed ? Math.min(PAUSE_FACTOR_MAX, 2 * this.#pauseFactor) : PAUSE_FACTOR_MIN;
    const longestMs = isQuick ? 0 : Math.min(PAUSE_MS_MAX, this.#pauseFactor * tookMs);
    this.#beginTurnAfter(random() * longestMs);
  }
}
