/** Requests whose answers are still heard, however late. Past a limit, the oldest one is given up. */
export class OpenRequests {
  readonly #max: number;
  readonly #stops: (() => void)[] = [];

  constructor(max: number) {
    this.#max = max;
  }

  /** @param stop stops listening for the answers to the request. */
  add(stop: () => void): void {
    if (this.#stops.push(stop) > this.#max) this.#stops.shift()?.();
  }

  /** Gives up all requests so far. */
  clear(): void {
    for (const stop of this.#stops.splice(0)) stop();
  }
}
