import type { Erasure } from '../../../../src/common/contract/status.ts';
import type { Retired } from '../../../../src/protocol/retirement.ts';
import type { Dice } from '../dice.ts';
import { type Disk, erase } from '../disk.ts';
import type { Life } from '../life.ts';

/** Erases the retired registers of a simulated store: at once or much later, and some at a time. */
export class Eraser {
  readonly #life: Life;
  readonly #disk: Disk;
  readonly #retired: Retired;
  readonly #dice: Dice;
  #erasedEntries = 0;
  #isPlanned = false;

  constructor(life: Life, disk: Disk, retired: Retired, dice: Dice) {
    this.#life = life;
    this.#disk = disk;
    this.#retired = retired;
    this.#dice = dice;
  }

  get erasure(): Erasure {
    const states = [...this.#disk.erased.values()];
    const freedBytes = states.reduce((sum, { accepted }) => sum + (accepted?.proposal.value.length ?? 0), 0);
    return { erasedEntries: this.#erasedEntries, erasedRegisters: states.length, freedBytes };
  }

  /** Call it whenever the store may have applied a rule. */
  wake(): void {
    if (this.#isPlanned || this.#erasedEntries === this.#retired.entries) return;
    this.#isPlanned = true;
    this.#life.plan(this.#dice.chance(0.5) ? 0 : 2_000 * this.#dice.next() ** 4, () => this.#eraseSome());
  }

  #eraseSome(): void {
    const covered = [...this.#disk.registers.keys()].filter((name) => this.#retired.covers(name));
    const some = covered.filter(() => this.#dice.chance(0.7));
    erase(this.#disk, some);
    if (some.length === covered.length) this.#erasedEntries = this.#retired.entries;
    this.#life.reach(some.length === covered.length ? 'erasing: complete' : 'erasing: partly done');
    this.#isPlanned = false;
    this.wake();
  }
}
