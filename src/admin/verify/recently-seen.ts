/** The number of names in each of the two generations. */
const GENERATION_NAMES = 65_536;

/** Remembers the latest names that it has seen, and forgets earlier ones. */
export class RecentlySeen {
  #newer = new Set<string>();
  #older = new Set<string>();

  /** Adds names. Returns those that it did not remember. */
  add(names: readonly string[]): string[] {
    if (this.#newer.size >= GENERATION_NAMES) [this.#older, this.#newer] = [this.#newer, new Set()];
    const unseen = names.filter((name) => !this.#newer.has(name) && !this.#older.has(name));
    for (const name of unseen) this.#newer.add(name);
    return unseen;
  }
}
