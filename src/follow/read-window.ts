import type { Clock } from '../ports.ts';
import { Window } from '../timing/window.ts';

/*
 * Limits how many registers a member reads from all members at once in the background: for its copies, its lists and the
 * stream of decisions together.
 *
 * Each answer carries the value that its member holds, and the reader cannot know that size. If the answers do not
 * cross a link within a phase, none of the reads succeeds, and their repetitions keep the link full for everybody. So
 * the window starts small, doubles after reads that succeed within a phase timeout, and halves after others. If it is
 * too small, the work takes more round trips.
 */

const SIZE_INITIAL = 4;
const SIZE_MAX = 2_048;

interface WindowContext {
  readonly clock: Pick<Clock, 'now'>;
  readonly settings: { readonly phaseTimeoutMs: number };
}

/** The budget of a member for background reads. */
export class ReadWindow {
  readonly #context: WindowContext;
  readonly #window = new Window({ initial: SIZE_INITIAL, max: SIZE_MAX });
  #inFlight = 0;

  constructor(context: WindowContext) {
    this.#context = context;
  }

  /** The number of reads that a step may begin now. It is at least 1, so that no reader waits for another. */
  get room(): number {
    return Math.max(1, this.#window.size - this.#inFlight);
  }

  /** Runs a step that makes some reads, and learns from its result and its duration. */
  async run<Result>(
    reads: number,
    step: () => Promise<Result>,
    hasSucceeded: (result: Result) => boolean,
  ): Promise<Result> {
    if (reads === 0) return await step();
    const { clock, settings } = this.#context;
    const startedMs = clock.now();
    this.#inFlight += reads;
    const used = this.#inFlight;
    try {
      const result = await step();
      if (hasSucceeded(result) && clock.now() - startedMs < settings.phaseTimeoutMs) this.#window.onQuick(used);
      else this.#window.onSlow(used);
      return result;
    } finally {
      this.#inFlight -= reads;
    }
  }
}
