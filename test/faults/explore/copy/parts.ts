import { Interner } from '../interner.ts';
import type { Disk, Truth } from './config.ts';
import type { Copy } from './procedures.ts';

/** A state of the search. Equal parts are the same object: see `Parts`. */
export interface State {
  readonly disks: readonly Disk[];
  /** The copy that each store is making. */
  readonly copies: readonly (Copy | null)[];
  readonly truth: Truth;
}

/** Numbers the parts of states, and remembers what the procedures make of them. */
export class Parts {
  readonly #interner = new Interner<object | null>((part) => JSON.stringify(part));
  readonly #numbers = new WeakMap<object, number>();
  readonly #results = new Map<string, unknown>();

  numberOf(part: object | null): number {
    if (part === null) return this.#interner.numberOf(null);
    const number = this.#numbers.get(part) ?? this.#interner.numberOf(part);
    this.#numbers.set(part, number);
    return number;
  }

  pack({ disks, copies, truth }: State): Int32Array {
    return Int32Array.from([...disks, ...copies, truth].map((part) => this.numberOf(part)));
  }

  unpack(packed: Int32Array): State {
    const all = Array.from(packed, (number) => this.#interner.get(number));
    const stores = (all.length - 1) / 2;
    return {
      disks: all.slice(0, stores) as Disk[],
      copies: all.slice(stores, -1) as (Copy | null)[],
      truth: all.at(-1) as Truth,
    };
  }

  /** Runs a procedure once for the same parts. */
  once<Result>(name: string, parts: readonly object[], run: () => Promise<Result>): Promise<Result> {
    const key = `${name} ${parts.map((part) => this.numberOf(part))}`;
    if (!this.#results.has(key)) this.#results.set(key, run());
    return this.#results.get(key) as Promise<Result>;
  }
}
