import type { Decide } from '../../../protocol/messages.ts';

const SAMPLES_MAX = 32;

/**
 * Keeps a few of the decisions that were left out, whose names differ in more than an id, so that most patterns match one
 * of them. A watcher whose pattern matches none gets its gap later, with its next decision.
 */
export class Samples {
  readonly #byShape = new Map<string, Decide>();

  get isEmpty(): boolean {
    return this.#byShape.size === 0;
  }

  add(decide: Decide): void {
    const shape = decide.name.replaceAll(/\.[^.\d]*\d[^.]*/g, '.*');
    this.#byShape.delete(shape);
    this.#byShape.set(shape, decide);
    const [oldest = ''] = this.#byShape.keys();
    if (this.#byShape.size > SAMPLES_MAX) this.#byShape.delete(oldest);
  }

  /** Removes and returns the samples, the latest first. */
  take(): Decide[] {
    const all = [...this.#byShape.values()].reverse();
    this.#byShape.clear();
    return all;
  }
}
