/** Counts the requests in progress. */
export class UnderWay {
  #count = 0;
  #onNone: (() => void)[] = [];

  begin(): void {
    this.#count += 1;
  }

  end(): void {
    this.#count -= 1;
    if (this.#count > 0 || this.#onNone.length === 0) return;
    for (const resolve of this.#onNone.splice(0)) resolve();
  }

  /** Resolves when no request is in progress. */
  none(): Promise<void> {
    return this.#count === 0 ? Promise.resolve() : new Promise((resolve) => this.#onNone.push(resolve));
  }
}
