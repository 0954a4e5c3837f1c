import type { Clock } from '../../common/ports.ts';
import { Window } from '../../common/timing/window.ts';

/*
 * Limits how many registers a member reads from all members at once in the background: for its copies, its lists and the
 * stream of decisions together.
 *
 * Each answer carries the value that its member holds, and the reader cannot know that size. If the answers do not
 * cross a link within a phase, none of the reads succeeds, and their repetitions keep the link full for everybody. So
 * the window starts small, doubles after reads that succeed within a phase timeout, and halves after others. If it is
 * too small, the work takes more round trips.
 *
 * If even a single read is slow, as with slow disks, a step that takes little longer than that one counts as quick.
 */

const SIZE_INITIAL = 4;
const SIZE_MAX = 2_048;
/** Below 2, so that two reads are slow on a link that one of them fills. */
const SINGLE_READ_FACTOR = 1.5;

interface WindowContext {
  readonly clock: Pick<Clock, 'now'>;
  readonly timeouts: { readonly phaseMs: number };
}

/** The budget of a member for background reads. */
export class ReadWindow {
  readonly #context: WindowContext;
  readonly #window = new Window({ initial: SIZE_INITIAL, max: SIZE_MAX });
  #inFlight = 0;
  /** The time of the latest single read, or of a quicker step since. */
  #singleMs = 0;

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
    const { clock } = this.#context;
    const startedMs = clock.now();
    this.#inFlight += reads;
    const used = this.#inFlight;
    try {
      const result = await step();
      if (hasSucceeded(result)) this.#onSuccess(used, clock.now() - startedMs);
      else this.#window.onSlow(used);
      return result;
    } finally {
      this.#inFlight -= reads;
    }
  }

  #onSuccess(used: number, tookMs: number): void {
    if (used === 1 || tookMs < this.#singleMs) this.#singleMs = tookMs;
    const quickMs = Math.max(this.#context.timeouts.phaseMs, SINGLE_READ_FACTOR * this.#singleMs);
    this.#window.note(used, tookMs, quickMs);
  }
}
