import type { Decide } from '../../protocol/messages.ts';

const SAMPLES_MAX = 32;

/**
 * Keeps a few recent decisions whose names differ in more than an id, so that most patterns match one of them. A watcher
 * whose pattern matches none gets its gap later, with its next decision.
 */
export class Samples {
  readonly #byShape = new Map<string, Decide>();

  add(decide: Decide): void {
    const shape = decide.name.replaceAll(/\.[^.\d]*\d[^.]*/g, '.*');
    this.#byShape.delete(shape);
    this.#byShape.set(shape, decide);
    const [oldest = ''] = this.#byShape.keys();
    if (this.#byShape.size > SAMPLES_MAX) this.#byShape.delete(oldest);
  }

  remove(matches: (name: string) => boolean): void {
    for (const [shape, { name }] of this.#byShape) if (matches(name)) this.#byShape.delete(shape);
  }

  /** The latest come first. */
  get all(): Decide[] {
    return [...this.#byShape.values()].reverse();
  }
}
