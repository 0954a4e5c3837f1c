import type { Searched, Visitor } from '../breadth-first.ts';
import { Changing } from './changing.ts';
import { Checker } from './checker.ts';
import type { ModelConfig } from './config.ts';
import { Forgetting } from './forgetting.ts';
import { Hearing } from './hearing.ts';
import { Losing } from './losing.ts';
import { type Rules, SHIPPED } from './rules.ts';
import type { Steps, Tell } from './steps.ts';
import { Tables } from './tables.ts';
import { Voting } from './voting.ts';
import { Words } from './words.ts';

/** A model configuration of several epochs, as numbers: see `Tables`. */
export class Model implements Searched<Tell>, Steps {
  readonly tables: Tables;
  readonly #config: ModelConfig;
  readonly #checker: Checker;
  readonly #forgetting: Forgetting;
  readonly #parts: readonly { expand(state: Int32Array, steps: Steps): void }[];
  readonly #next: Int32Array;
  #state: Int32Array;
  #visitor: Visitor<Tell> = { next: () => undefined, broken: () => undefined };
  #events = 0;

  constructor(config: ModelConfig, rules: Rules = SHIPPED) {
    this.#config = config;
    this.tables = new Tables(config, rules);
    this.#checker = new Checker(this.tables, rules);
    this.#forgetting = new Forgetting(this.tables);
    const words = new Words(this.tables);
    const changing = new Changing(config, this.tables, rules, words);
    this.#parts = [
      new Voting(this.tables, rules, changing, words),
      changing,
      new Losing(config, this.tables, rules),
      new Hearing(config, this.tables, rules),
    ];
    this.#state = this.initial();
    this.#next = this.initial();
  }

  get width(): number {
    return this.tables.width;
  }

  initial(): Int32Array {
    return this.tables.initial(this.#config);
  }

  /** Stores are told apart by their names, so there is nothing to put in order. */
  arrange(): void {}

  /** What breaks a promise is told as it happens: see `broken`. */
  violationIn(): undefined {}

  expand(state: Int32Array, visitor: Visitor<Tell>): number {
    this.#state = state;
    this.#visitor = visitor;
    this.#events = 0;
    for (const part of this.#parts) part.expand(state, this);
    return this.#events;
  }

  step(tell: Tell, ...changes: readonly (readonly [place: number, number: number])[]): void {
    this.#events += 1;
    if (changes.every(([place, number]) => this.#state[place] === number)) return;
    this.#next.set(this.#state);
    for (const [place, number] of changes) this.#next[place] = number;
    try {
      for (const [place] of changes) if (place < this.tables.atPlans) this.#checker.conclude(this.#next, place);
    } catch (cause) {
      this.broken(cause instanceof Error ? cause.message : String(cause), tell);
      return;
    }
    if (!this.#config.keepsAll) this.#forgetting.forget(this.#next);
    this.#visitor.next(this.#next, tell);
  }

  broken(what: string, tell: Tell): void {
    this.#visitor.broken(what, tell);
  }
}
