import type { Timeline } from '../timeline.ts';

/** The true time at which every run starts. */
export const START_MS = Date.UTC(2030, 0);

/** The clock of one machine that tells the date. It can be set to any time. */
export class WallClock {
  readonly #timeline: Timeline;
  #errorMs = 0;
  #highestMs = 0;

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  readonly now = (): number => START_MS + Math.floor(this.#timeline.nowMs + this.#errorMs);

  /** The latest time that it has ever shown. */
  get highestMs(): number {
    return Math.max(this.#highestMs, this.now());
  }

  /** Sets it to the true time plus an error. */
  set(errorMs: number): void {
    this.#highestMs = this.highestMs;
    this.#errorMs = errorMs;
  }
}
