import type { Clock } from '../ports.ts';

/**
 * Estimates a timeout as twice the slowest recent answer. An average would not do: answers range from bytes to megabytes,
 * and one that times out is repeated behind itself.
 */
export class RecentPeak {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #halfLifeMs: number;
  #peakMs = 0;
  #notedMs = 0;

  /** @param halfLifeMs the time after which an answer counts as half as slow as it was. */
  constructor(clock: Pick<Clock, 'now'>, halfLifeMs: number) {
    this.#clock = clock;
    this.#halfLifeMs = halfLifeMs;
  }

  /** Close to 0 unless an answer was slow recently. */
  get timeoutMs(): number {
    return 2 * this.#fadedMs;
  }

  note(tookMs: number): void {
    this.#peakMs = Math.max(this.#fadedMs, tookMs);
    this.#notedMs = this.#clock.now();
  }

  get #fadedMs(): number {
    return this.#peakMs / 2 ** (Math.max(0, this.#clock.now() - this.#notedMs) / this.#halfLifeMs);
  }
}
