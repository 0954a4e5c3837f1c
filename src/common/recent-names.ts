/** A set of bounded size. It remembers at least the latest `kept` names, and at most twice as many. */
export class RecentNames {
  readonly #kept: number;
  #newer = new Set<string>();
  #older: ReadonlySet<string> = new Set();

  constructor(kept = 256) {
    this.#kept = kept;
  }

  has(name: string): boolean {
    return this.#newer.has(name) || this.#older.has(name);
  }

  /** Adds a name, and returns whether it is new. */
  add(name: string): boolean {
    if (this.has(name)) return false;
    if (this.#newer.size >= this.#kept) {
      this.#older = this.#newer;
      this.#newer = new Set();
    }
    this.#newer.add(name);
    return true;
  }

  clear(): void {
    this.#newer = new Set();
    this.#older = new Set();
  }
}
