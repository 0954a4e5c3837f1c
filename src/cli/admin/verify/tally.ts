import { crc32 } from 'node:zlib';

/** The most registers that a tally keeps. */
export const KEPT_MAX = 100_000;

/** A number of registers. */
export interface Count {
  readonly count: number;
  /** Set if there were more than a tally keeps. The count is then typically off by less than one percent. */
  readonly isEstimate: boolean;
}

/**
 * Collects registers in bounded memory, each once however often it is added. When it is full, it keeps only the half
 * that the hashes of the names select, and estimates the count from that sample.
 */
export class Tally<Item> {
  readonly #kept = new Map<string, Item>();
  /** The number of registers that each kept one stands for: a power of two. */
  #weight = 1;

  add(name: string, item: Item): void {
    if (!this.#keeps(name)) return;
    this.#kept.set(name, item);
    if (this.#kept.size <= KEPT_MAX) return;
    this.#weight *= 2;
    for (const kept of this.#kept.keys()) if (!this.#keeps(kept)) this.#kept.delete(kept);
  }

  get count(): Count {
    return { count: this.#kept.size * this.#weight, isEstimate: this.#weight > 1 };
  }

  /** The items of the kept registers, in the order of their names. */
  get items(): Item[] {
    return [...this.#kept].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, item]) => item);
  }

  #keeps(name: string): boolean {
    return this.#weight === 1 || crc32(Buffer.from(name)) % this.#weight === 0;
  }
}
