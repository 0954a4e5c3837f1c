import type { Store } from '../../../../src/common/ports.ts';
import type { Change, RegisterState } from '../../../../src/protocol/register.ts';
import { Retirements } from '../../../../src/protocol/retirement.ts';
import { applyAmong } from '../../../../src/protocol/retirement-log.ts';
import { isErasable } from '../../../../src/testing/erasable.ts';
import type { Dice } from '../../simulation/dice.ts';
import type { Bench } from './benches.ts';

export type Ending = 'an orderly restart' | 'a crash';

/** A store under test, and what it has been given. */
export class Trial {
  readonly bench: Bench;
  readonly dice: Dice;
  store: Store;
  /** The answers that the port allows and does not demand, as far as this store has given them. */
  readonly liberties: Set<string>;
  /** The last saved state of each register, without marks. */
  readonly saved = new Map<string, RegisterState>();
  /** The names of all saves, in order. */
  readonly journal: string[] = [];
  readonly marked = new Set<string>();
  readonly retired = new Retirements();

  constructor(bench: Bench, store: Store, dice: Dice, liberties: Set<string>) {
    this.bench = bench;
    this.store = store;
    this.dice = dice;
    this.liberties = liberties;
  }

  note(liberty: string, isTaken: boolean): void {
    if (isTaken) this.liberties.add(liberty);
  }

  load(names: readonly string[]): Promise<ReadonlyMap<string, RegisterState>> {
    return this.bench.settle(this.store.load(names));
  }

  /** Records a save that is on disk. */
  onSaved(changes: readonly Change[]): void {
    for (const { name, after } of changes) {
      this.saved.set(name, after);
      this.journal.push(name);
    }
    applyAmong(this.retired, this.saved);
  }

  /** Returns whether the store may have erased a register: a retired one, or a state transfer that has served. */
  mayLack(name: string): boolean {
    return isErasable(name, this.retired, this.store.identity.epoch);
  }

  mayBeDecided(name: string): boolean {
    return this.saved.get(name)?.decided === true || this.marked.has(name);
  }
}
