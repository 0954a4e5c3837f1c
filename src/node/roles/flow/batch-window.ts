import type { Clock } from '../../../common/ports.ts';
import type { Settings } from '../../../common/settings.ts';
import { Window } from '../../../common/timing/window.ts';
import type { Timeouts } from './timeouts.ts';

/*
 * Limits the registers in a batch by how long the last ones took. A batch is quick if it takes less than a
 * quarter of the phase timeout, and slow from half of it. The syncs of a slow disk do not count, since a smaller batch needs
 * them too.
 *
 * Only regions need it. On a thin link, large batches delay everything behind them, until forwarders run rounds of their own
 * and add to the load. Elsewhere, batches are slow because a member is busy, and smaller ones would get less done.
 */

/** The initial limit, and the lowest. */
const REGISTERS_MIN = 128;

interface BatchWindowContext {
  readonly clock: Pick<Clock, 'now'>;
  readonly settings: Pick<Settings, 'batchRegistersMax'>;
  readonly timeouts: Pick<Timeouts, 'phaseMs' | 'batchSavingMs'>;
}

/** Adapts the size of batches to the speed of the members. */
export class BatchWindow {
  readonly #context: BatchWindowContext;
  readonly #window: Window;
  readonly #isSpread: () => boolean;

  /** @param isSpread returns whether the members are in several regions. */
  constructor(context: BatchWindowContext, isSpread = () => true) {
    this.#isSpread = isSpread;
    this.#context = context;
    this.#window = new Window({ min: REGISTERS_MIN, max: context.settings.batchRegistersMax });
  }

  /** The number of registers that the next batch may hold. */
  get batchRegistersMax(): number {
    return this.#isSpread() ? this.#window.size : this.#context.settings.batchRegistersMax;
  }

  /** Runs a batch, and learns from its duration. */
  async run(registers: number, batch: () => Promise<void>): Promise<void> {
    const { clock, timeouts } = this.#context;
    const startedMs = clock.now();
    await batch();
    const tookMs = clock.now() - startedMs - timeouts.batchSavingMs;
    if (tookMs >= timeouts.phaseMs / 2) this.#window.onSlow(registers);
    else if (tookMs < timeouts.phaseMs / 4) this.#window.onQuick(registers);
  }
}
