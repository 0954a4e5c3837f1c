import type { Dice } from '../../dice.ts';
import { ulidOf } from '../../history/retirement.ts';

/** One pick in so many is of a register that nobody has asked for yet. */
const PICKS_A_REGISTER = 9;
/** A hot register stays hot for so many picks. */
const PICKS_A_HOT_ONE = 150;
const RECENT = 24;

/** Which register a client asks for: one that is hot now, one of the recent ones, or any there ever was. */
export class Registers {
  readonly names: string[] = [];
  readonly prefix: string;
  readonly #dice: Dice;
  #picks = 0;
  #hot = '';

  constructor(prefix: string, dice: Dice) {
    this.prefix = prefix;
    this.#dice = dice;
  }

  pick(): string {
    if (this.#picks % PICKS_A_HOT_ONE === 0) this.#hot = this.#open('hot');
    this.#picks += 1;
    if (this.#picks % PICKS_A_REGISTER === 0) return this.#open(this.#picks % 4 === 0 ? 'timed' : 'plain');
    const kind = this.#dice.next();
    if (kind < 0.2) return this.#hot;
    if (kind < 0.85) return this.#dice.pick(this.names.slice(-RECENT));
    return this.#dice.pick(this.names);
  }

  /** One that nobody has asked for yet. */
  fresh(kind = 'fresh'): string {
    return this.#open(kind);
  }

  /** Several at once, each once. */
  pickMany(count: number): string[] {
    return [...new Set(Array.from({ length: count }, () => this.pick()))];
  }

  #open(kind: string): string {
    const serial = this.names.length;
    const name = `${this.prefix}.${kind}.${kind === 'timed' ? ulidOf(Date.now(), serial) : serial}`;
    this.names.push(name);
    return name;
  }
}
