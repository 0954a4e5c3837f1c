import { Dice } from '../../test/faults/simulation/dice.ts';

/**
 * Draws nothing extreme, so that a run can be followed by eye: what happens at least every other time happens always, the
 * rest never, and times are near the middle of what is possible.
 */
export class SteadyDice extends Dice {
  override fork(): SteadyDice {
    return new SteadyDice(Math.floor(this.next() * 2 ** 32));
  }

  override chance(probability: number): boolean {
    return probability >= 0.5;
  }

  override between(low: number, high: number): number {
    return low + (high - low) * (0.35 + 0.3 * this.next());
  }
}
