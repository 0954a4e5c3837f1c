/**
 * The amount of work for one step, sized like TCP's congestion window: it doubles after a quick step that used all of it,
 * and halves after a slow one. If it is too small, the work takes more round trips.
 */
export class Window {
  readonly #min: number;
  readonly #max: number;
  #size: number;

  constructor({ min = 1, max = Number.POSITIVE_INFINITY, initial = min }: WindowLimits = {}) {
    this.#min = Math.min(min, max);
    this.#max = max;
    this.#size = Math.min(initial, max);
  }

  get size(): number {
    return this.#size;
  }

  /** Records a step, which was quick if it took less than `quickMs`. */
  note(used: number, tookMs: number, quickMs: number): void {
    if (tookMs < quickMs) this.onQuick(used);
    else this.onSlow(used);
  }

  /** @param used the amount of work in that step. */
  onQuick(used: number): void {
    if (used >= this.#size) this.#size = Math.min(this.#max, 2 * this.#size);
  }

  /** Halves what the step used, not the present size: concurrent steps are slow for one reason, and count once. */
  onSlow(used: number): void {
    this.#size = Math.min(this.#size, Math.max(this.#min, Math.ceil(used / 2)));
  }
}

interface WindowLimits {
  readonly min?: number;
  readonly max?: number;
  readonly initial?: number;
}
