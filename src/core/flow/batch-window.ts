import type { Clock } from '../../ports.ts';

/*
 * Sizes batches as TCP sizes its congestion window. It measures how long each batch takes, and limits the registers in
 * the next one: the limit doubles after a full batch that was quick, and halves after a slow one.
 *
 * A member that has just started is many times slower than it is a minute later. Batches of full size would outlast
 * their phase, and be proposed again while the first proposal is still in flight. A limit that is too low only costs
 * more messages and commits.
 */

/** The initial limit, and the lowest. */
const REGISTERS_MIN = 128;

/** Adapts the size of batches to the speed of the members. */
export class BatchWindow {
  readonly #clock: Clock;
  readonly #registersMax: number;
  readonly #slowMs: number;
  #limit: number;

  /**
   * @param registersMax the largest batch.
   * @param slowMs the duration from which a batch counts as slow. A batch that takes less than half of it is quick.
   */
  constructor(clock: Clock, registersMax: number, slowMs: number) {
    this.#clock = clock;
    this.#registersMax = registersMax;
    this.#slowMs = slowMs;
    this.#limit = Math.min(REGISTERS_MIN, registersMax);
  }

  /** The number of registers that the next batch may hold. */
  get batchRegistersMax(): number {
    return this.#limit;
  }

  /** Runs a batch, and learns from its duration. */
  async run(registers: number, batch: () => Promise<void>): Promise<void> {
    const startedMs = this.#clock.now();
    await batch();
    const tookMs = this.#clock.now() - startedMs;
    // Concurrent batches are slow for the same reason. Halving the limit for each of them would overreact.
    if (tookMs >= this.#slowMs) this.#limit = Math.min(this.#limit, Math.max(REGISTERS_MIN, registers / 2));
    else if (registers >= this.#limit && tookMs < this.#slowMs / 2)
      this.#limit = Math.min(this.#registersMax, 2 * this.#limit);
  }
}
