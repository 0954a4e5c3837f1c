import { after } from '../../timing/timers.ts';
import type { Extent } from '../journal/block.ts';

/*
 * Paces erasing. It measures how long each step takes, and how many registers the store gains meanwhile. The next step
 * begins when the first of these holds:
 *
 * - The pause has been 24 times as long as the step, so erasing takes 4 % of the time. A store without writes gives it
 *   half.
 * - Further rules wait for the next pass, and the store has gained a register for every four that the step has handled.
 *   A register in a moving window is handled about three times, so erasing keeps up with any rate of writes, at a fixed
 *   cost for each.
 *
 * If the pace is too slow, the store is larger for a while. It is never wrong.
 */

const BUSY_PAUSE_FACTOR = 24;
const HANDLED_PER_GAINED = 4;
/** The interval at which a pause checks whether it is over. */
const CHECK_MS = 5;

/** Work in steps. Each yields its cost, as a number of registers that would take as long to read. */
export type Work<Result = void> = AsyncGenerator<number, Result>;

/** Gives the same cost to all steps of some work. */
export async function* costing<Result>(cost: number, steps: AsyncGenerator<void, Result>): Work<Result> {
  for (let step = await steps.next(); ; step = await steps.next()) {
    if (step.done) return step.value;
    yield cost;
  }
}

/** Runs work in the background. Its timers keep no process alive. */
export class Pace {
  readonly #commits: { readonly finished: Extent };
  #isStopped = false;
  #endPause: (() => void) | undefined;

  constructor(commits: { readonly finished: Extent }) {
    this.#commits = commits;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Ends the work after its present step. */
  stop(): void {
    this.#isStopped = true;
    this.#endPause?.();
  }

  /** @param isBehind returns whether more work waits for this one to end. */
  async run(work: Work, isBehind: () => boolean): Promise<void> {
    while (!this.#isStopped) {
      const [beganMs, { commit, registers }] = [performance.now(), this.#commits.finished];
      // A timer cannot wait for less than a millisecond, so short steps share a pause.
      let cost = 0;
      do {
        const step = await work.next();
        if (step.done) return;
        cost += step.value;
      } while (!this.#isStopped && performance.now() - beganMs < 1);
      const tookMs = performance.now() - beganMs;
      const leftMs = () => {
        const now = this.#commits.finished;
        if (isBehind() && HANDLED_PER_GAINED * (now.registers - registers) > cost) return 0;
        return beganMs + tookMs * (1 + (now.commit === commit ? 1 : BUSY_PAUSE_FACTOR)) - performance.now();
      };
      do await this.pause(Math.min(CHECK_MS, leftMs()));
      while (!this.#isStopped && leftMs() > 0);
    }
  }

  /** Waits for a time, or until `stop`. */
  async pause(pauseMs: number): Promise<void> {
    if (this.#isStopped) return;
    await new Promise<void>((resolve) => {
      const cancel = after(Math.max(1, pauseMs), resolve, () => undefined);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }
}
