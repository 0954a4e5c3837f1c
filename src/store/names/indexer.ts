import { after } from '../../timing/timers.ts';
import type { Extent } from '../journal/block.ts';
import type { NameIndex } from './name-index.ts';

/*
 * Paces the building of the index of names. It measures how fast the store gains registers, and limits the time that
 * the index takes from writes:
 *
 * - A store that is not busy gives the index up to half of its time.
 * - A busy store puts the work off, so that a burst of writes pays nothing. Beyond a bound on the backlog, it does
 *   just enough to keep the backlog from growing.
 *
 * If the pace is too slow, the next list builds the rest and takes longer. It is never wrong.
 */

/** The pause between two spells of work, and the longest spell. */
const SPELL_MS = 100;
/** The pause before the first spell, and before one that follows a time with nothing to do. */
const IDLE_MS = 500;
const BUSY_REGISTERS_PER_MS = 5;
/** A list takes a few seconds to index this many registers. */
export const BACKLOG_MAX = 1_000_000;

/** Builds the index of names in the background. */
export class Indexer {
  readonly #index: Pick<NameIndex, 'backlog' | 'work'>;
  readonly #commits: { readonly finished: Extent };
  #cancel: () => void = () => undefined;
  #isStopped = false;
  /** Whether the index is complete, so that no timer runs. */
  #isAsleep = false;

  constructor(index: Pick<NameIndex, 'backlog' | 'work'>, commits: { readonly finished: Extent }) {
    this.#index = index;
    this.#commits = commits;
  }

  start(): void {
    this.#continueAfter(IDLE_MS);
  }

  /** Resumes the work, because the store has changed or the index may have been dropped as damaged. */
  wake(): void {
    if (!this.#isAsleep) return;
    this.#isAsleep = false;
    this.#continueAfter(IDLE_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #continueAfter(pauseMs: number): void {
    if (this.#isStopped) return;
    const [pausedMs, { registers }] = [performance.now(), this.#commits.finished];
    const spell = () => this.#spell(this.#commits.finished.registers - registers, performance.now() - pausedMs);
    // A journal that cannot be read ends the background work. Whoever needs that part of it reports the error.
    this.#cancel = after(pauseMs, spell, () => undefined);
  }

  /** @param gained the number of registers that the store gained during the pause. */
  async #spell(gained: number, pauseMs: number): Promise<void> {
    const index = this.#index;
    const { finished } = this.#commits;
    const isBusy = gained > BUSY_REGISTERS_PER_MS * pauseMs;
    const backlogMax = Math.max(BACKLOG_MAX, (index.backlog ?? 0) - gained);
    const endMs = performance.now() + SPELL_MS;
    const isDue = () => !isBusy || (index.backlog ?? Number.POSITIVE_INFINITY) > backlogMax;
    let hasMore = true;
    while (hasMore && !this.#isStopped && performance.now() < endMs && isDue()) hasMore = await index.work();
    this.#isAsleep = !hasMore && this.#commits.finished === finished;
    if (!this.#isAsleep) this.#continueAfter(hasMore ? SPELL_MS : IDLE_MS);
  }
}
