import type { Clock } from '../../common/ports.ts';
import type { Extent } from '../journal/block.ts';
import type { Writes } from './job.ts';

/** The shortest time over which a rate is measured. A shorter one could fall between two commits of a burst. */
export const RATE_MS = 100;

/** Measures the writes of a store from the end of its journal, so that a write does nothing for it. */
export class WriteMeter {
  readonly #commits: { readonly finished: Extent };
  readonly #clock: Clock;
  #start: Extent;
  #sample: { readonly atMs: number; readonly registers: number };
  #registersPerMs = 0;

  constructor(commits: { readonly finished: Extent }, clock: Clock) {
    this.#commits = commits;
    this.#clock = clock;
    this.#start = commits.finished;
    this.#sample = { atMs: clock.now(), registers: commits.finished.registers };
  }

  /** Counts commits and registers from now on. */
  restart(): void {
    this.#start = this.#commits.finished;
  }

  read(): Writes {
    const { commit, registers } = this.#commits.finished;
    const atMs = this.#clock.now();
    if (atMs - this.#sample.atMs >= RATE_MS) {
      this.#registersPerMs = (registers - this.#sample.registers) / (atMs - this.#sample.atMs);
      this.#sample = { atMs, registers };
    }
    const start = this.#start;
    return {
      commits: commit - start.commit,
      registers: registers - start.registers,
      registersPerMs: this.#registersPerMs,
    };
  }
}
