import type { MemberContext } from '../context.ts';
import { batchBytesMaxOf, ENTRY_OVERHEAD_BYTES } from '../message-limits.ts';

/*
 * By Little's law, the work under way is the rate times the time that an operation takes. So the window is the measured
 * rate times a target time. Work counts in full batches, which weighs the number of operations against their bytes.
 *
 * Each operation measures the rate by what was finished while it ran. One that met the target can only raise the
 * window, since it may have had few others to measure. Members finish their work in steps, a commit or a batch at a
 * time. The target spans several of those, so slow disks get a larger window, as far members do. Two bounds grow with
 * the target: the number of operations, and in a flood the batches that may be in flight. Further work would only burden
 * the garbage collector.
 */

/** The smallest window. */
const BATCHES_MIN = 1 / 16;
/** The most operations of a quick member. With twice as many, a flood of small writes wins about a third less. */
const OPERATIONS_MAX = 4_096;
/** The target in steps. An operation has its own, and may first wait for a batch and for a commit in progress. */
const TARGET_STEPS = 3;
/** The longest target, as a multiple of `operationTimeoutMs`. A longer step was a stall. */
const TARGET_TIMEOUTS_MAX = 1.25;
/** The time over which steps are averaged. */
const STEPS_MS = 3_000;
/** The most by which the window exceeds the work that was finished during one operation. */
const GROWTH_MAX = 8;

/** An operation under way. */
export interface Begun {
  readonly batches: number;
  readonly sinceMs: number;
  readonly finishedBefore: number;
}

/** What waits for room. */
type Backlog = 'none' | 'burst' | 'flood';

export type WindowContext = Pick<MemberContext, 'clock' | 'settings' | 'transport' | 'timeouts'>;

/** Limits the operations under way to those that the member finishes in time. */
export class RateWindow {
  /** When an operation was last finished. */
  finishedMs = Number.NEGATIVE_INFINITY;
  readonly #context: WindowContext;
  /** What may be in flight at once. The window starts with it, and returns to it when the load has passed. */
  readonly #initial: number;
  #size: number;
  #begun = 0;
  #operations = 0;
  /** The target, as a multiple of that of a quick member. */
  #scale = 1;
  #finished = 0;
  /** The mean step, weighted by time: the operations of one batch end together, and must not count as quick steps. */
  #stepMs = 0;
  #averagedMs = 0;

  constructor(context: WindowContext) {
    const { fullBatchesInFlightMax, batchesInFlightMax, openingsInFlightMax } = context.settings;
    this.#context = context;
    this.#initial = Math.max(fullBatchesInFlightMax, batchesInFlightMax, openingsInFlightMax + 1);
    this.#size = this.#initial;
  }

  get hasRoom(): boolean {
    return this.#begun < this.#size && this.#operations < OPERATIONS_MAX * this.#scale;
  }

  begin(bytes: number): Begun {
    const { clock, settings, transport } = this.#context;
    const share =
      1 / settings.batchRegistersMax + (bytes + ENTRY_OVERHEAD_BYTES) / batchBytesMaxOf(settings, transport);
    // A value that is larger than a batch travels alone.
    const batches = Math.min(1, share);
    this.#begun += batches;
    this.#operations += 1;
    return { batches, sinceMs: clock.now(), finishedBefore: this.#finished };
  }

  end({ batches, sinceMs, finishedBefore }: Begun, isFinished: boolean, backlog: Backlog): void {
    const nowMs = this.#context.clock.now();
    this.#begun -= batches;
    this.#operations -= 1;
    if (isFinished) {
      this.#noteStep(nowMs - Math.max(sinceMs, this.finishedMs));
      this.#finished += batches;
      this.finishedMs = nowMs;
    }
    const targetMs = this.#targetMs;
    const growth = Math.min(GROWTH_MAX, targetMs / (nowMs - sinceMs));
    const isIdle = backlog === 'none' && this.#begun < BATCHES_MIN;
    const least = Math.max(growth < 1 ? BATCHES_MIN : this.#size, isIdle ? this.#initial : 0);
    this.#size = Math.max(least, (this.#finished - finishedBefore) * growth);
    this.#scale = Math.max(1, targetMs / this.#context.settings.phaseTimeoutMs);
    if (backlog === 'flood') this.#size = Math.min(this.#size, this.#initial * this.#scale);
  }

  #noteStep(tookMs: number): void {
    if (tookMs <= 0) return;
    this.#averagedMs = Math.min(this.#averagedMs, STEPS_MS) + tookMs;
    this.#stepMs += ((tookMs - this.#stepMs) * tookMs) / this.#averagedMs;
  }

  get #targetMs(): number {
    const { settings, timeouts } = this.#context;
    const neededMs = Math.max(timeouts.phaseMs, TARGET_STEPS * this.#stepMs);
    return Math.min(neededMs, TARGET_TIMEOUTS_MAX * settings.operationTimeoutMs);
  }
}
