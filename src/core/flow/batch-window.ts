import type { Clock } from '../../ports.ts';
import type { Settings } from '../../settings.ts';
import { Window } from '../../timing/window.ts';

/*
 * Limits the writes in a pass by how long the last ones took. A pass is quick if it takes less than a quarter of the phase
 * timeout, and slow from half of it.
 *
 * A passer that waits for too long runs rounds of its own, which add to the load of the very link that delayed it. A limit
 * that is too low only costs more messages.
 */

/** The initial limit, and the lowest. */
const REGISTERS_MIN = 128;

interface BatchWindowContext {
  readonly clock: Pick<Clock, 'now'>;
  readonly settings: Pick<Settings, 'batchRegistersMax' | 'phaseTimeoutMs'>;
}

/** Adapts the size of batches to the speed of the members. */
export class BatchWindow {
  readonly #context: BatchWindowContext;
  readonly #window: Window;

  constructor(context: BatchWindowContext) {
    this.#context = context;
    this.#window = new Window({ min: REGISTERS_MIN, max: context.settings.batchRegistersMax });
  }

  /** The number of registers that the next batch may hold. */
  get batchRegistersMax(): number {
    return this.#window.size;
  }

  /** Runs a batch, and learns from its duration. */
  async run(registers: number, batch: () => Promise<void>): Promise<void> {
    const { clock, settings } = this.#context;
    const startedMs = clock.now();
    await batch();
    const tookMs = clock.now() - startedMs;
    if (tookMs >= settings.phaseTimeoutMs / 2) this.#window.onSlow(registers);
    else if (tookMs < settings.phaseTimeoutMs / 4) this.#window.onQuick(registers);
  }
}
