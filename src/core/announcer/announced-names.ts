import { RecentNames } from '../../contract/recent-names.ts';

/** No name contains it. */
const SEPARATOR = '\n';

/**
 * Remembers at least the latest `kept` names that were announced. Every member adds every decision, but without faults or
 * regions none looks one up. So each batch stays a single string, which costs the garbage collector little, until the
 * next lookup.
 */
export class AnnouncedNames {
  readonly #kept: number;
  readonly #indexed: RecentNames;
  #older: string[] = [];
  #newer: string[] = [];
  #newerNames = 0;

  constructor(kept: number) {
    this.#kept = kept;
    this.#indexed = new RecentNames(kept);
  }

  add(names: readonly string[]): void {
    if (names.length === 0) return;
    if (this.#newerNames >= this.#kept) this.#beginAfter(this.#newer);
    this.#newer.push(names.join(SEPARATOR));
    this.#newerNames += names.length;
  }

  has(name: string): boolean {
    if (this.#newerNames > 0) {
      for (const batch of [...this.#older, ...this.#newer]) {
        for (const one of batch.split(SEPARATOR)) this.#indexed.add(one);
      }
      this.#beginAfter([]);
    }
    return this.#indexed.has(name);
  }

  clear(): void {
    this.#indexed.clear();
    this.#beginAfter([]);
  }

  #beginAfter(older: string[]): void {
    this.#older = older;
    this.#newer = [];
    this.#newerNames = 0;
  }
}
