import type { Clock } from '../ports.ts';

/*
 * Limits how many registers a copy or a list reads from all members at once.
 *
 * Each answer carries the value that its member holds, and the reader cannot know that size. If the answers do not
 * cross a link within a phase, none of the reads succeeds, and their repetitions keep the link full for everybody. So
 * the window starts small, like that of TCP. It doubles up to its usual size, halves after a failure, and grows by an
 * eighth after quick reads. It must outlive a failed attempt, or the next one repeats the mistake. If it is too small,
 * the work takes more round trips.
 */

const SIZE_INITIAL = 4;
const SIZE_USUAL = 64;
const SIZE_MAX = 2_048;

interface WindowContext {
  readonly clock: Pick<Clock, 'now'>;
  readonly settings: { readonly phaseTimeoutMs: number };
}

/** The number of reads in one step. */
export class ReadWindow {
  readonly #context: WindowContext | undefined;
  #size: number;
  #hasFailed = false;

  /** @param context without it, the window starts at its usual size, and never grows. */
  constructor(context?: WindowContext) {
    this.#context = context;
    this.#size = context === undefined ? SIZE_USUAL : SIZE_INITIAL;
  }

  get size(): number {
    return this.#size;
  }

  /** Notes that some reads begin. The caller reports to the returned function whether all of them succeeded. */
  begin(reads: number): (hasSucceeded: boolean) => void {
    const context = this.#context;
    const startedMs = context?.clock.now() ?? 0;
    return (hasSucceeded) => {
      this.#hasFailed ||= !hasSucceeded;
      if (!hasSucceeded) this.#size = Math.max(1, Math.min(this.#size, reads) >> 1);
      else if (!this.#hasFailed && this.#size < SIZE_USUAL) this.#size *= 2;
      else if (context !== undefined && context.clock.now() - startedMs < context.settings.phaseTimeoutMs / 4) {
        this.#size = Math.min(SIZE_MAX, this.#size + (this.#size >> 3) + 1);
      }
    };
  }
}
