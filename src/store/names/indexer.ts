import type { Job, Work, Writes } from '../background/job.ts';
import type { Pace } from '../background/pace.ts';
import type { NameIndex } from './name-index.ts';

const BUSY_REGISTERS_PER_MS = 5;
/** A list takes a few seconds to index this many registers. */
export const BACKLOG_MAX = 1_000_000;
/** With this cost, an index that is behind adds two names for each register that the store gains. */
const COST_PER_NAME = 2;

/**
 * Builds the index of names in the background. It has no share of a busy store, so that a burst of writes pays nothing
 * until the backlog reaches its bound.
 */
export class Indexer implements Job {
  readonly gatherMs = 500;
  readonly percentUnderLoad = 0;
  hasWork = false;
  readonly #index: Pick<NameIndex, 'backlog' | 'build'>;
  readonly #pace: Pace;

  constructor(index: Pick<NameIndex, 'backlog' | 'build'>, pace: Pace) {
    this.#index = index;
    this.#pace = pace;
  }

  /** An index that is not open yet may lack everything. */
  get isBehind(): boolean {
    return (this.#index.backlog ?? Number.POSITIVE_INFINITY) > BACKLOG_MAX;
  }

  isLoad({ registersPerMs }: Writes): boolean {
    return registersPerMs > BUSY_REGISTERS_PER_MS;
  }

  /** Asks for a pass, because the store has changed or the index may have been dropped as damaged. */
  wake(): void {
    this.hasWork = true;
    this.#pace.wake(this);
  }

  async *pass(): Work {
    this.hasWork = false;
    for await (const names of this.#index.build()) yield COST_PER_NAME * names;
  }

  onFailure(): void {
    // The journal could not be read. The scan reports damage, and a list any other error.
  }
}
