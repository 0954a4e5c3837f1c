import { RecentNames } from './recent-names.ts';

/** The number of names that are joined to one text. */
const NAMES_PER_TEXT = 250;

/**
 * Like `RecentNames`, for names without line breaks that are often added and seldom looked up. It only collects them
 * in long texts, and hashes them at the next lookup. So adding a name needs no hashing, and leaves no object that
 * the garbage collector must keep.
 */
export class SeldomSearchedNames {
  readonly #textsMax: number;
  readonly #hashed: RecentNames;
  /** The names since the last lookup, from the oldest: first those in full texts, then the rest. */
  readonly #texts: string[] = [];
  readonly #latest: string[] = [];

  /** @param kept the number of the latest names that it remembers at least. */
  constructor(kept: number) {
    this.#textsMax = Math.ceil(kept / NAMES_PER_TEXT);
    this.#hashed = new RecentNames(kept);
  }

  add(name: string): void {
    if (this.#latest.push(name) < NAMES_PER_TEXT) return;
    this.#texts.push(this.#latest.splice(0).join('\n'));
    if (this.#texts.length > this.#textsMax) this.#texts.shift();
  }

  has(name: string): boolean {
    if (this.#texts.length + this.#latest.length === 0) return this.#hashed.has(name);
    const joined = this.#texts.splice(0).flatMap((text) => text.split('\n'));
    for (const added of [...joined, ...this.#latest.splice(0)]) this.#hashed.add(added);
    return this.#hashed.has(name);
  }
}
