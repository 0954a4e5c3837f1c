import { numberIn } from '../../protocol/marks.ts';
import { epochOfCarryover, isOfSystem } from '../../protocol/register.ts';
import type { AppliedRules } from './applied-rules.ts';

/** The most marks to keep a witness for. Names below more marks than this are read again in every pass. */
const MARKS_MAX = 64;

/**
 * Summarizes a set of names that are not retired, so that a moving mark need not read them again and again. For each
 * mark it keeps the name that the mark reaches first. As long as no rule is new and no witness is retired, no name of
 * the set is.
 */
export class Witnesses {
  readonly #rules: AppliedRules;
  readonly #generation: number;
  /** By the name of a mark, and by its stem; undefined stands for times. */
  readonly #first = new Map<string, Map<string | undefined, { readonly name: string; readonly token: number }>>();
  #marks = 0;
  /** Whether the set has a part of a carryover, which the next epoch makes erasable. */
  #hasCarryover = false;

  constructor(rules: AppliedRules) {
    this.#rules = rules;
    this.#generation = rules.generation;
  }

  get mayHaveRetired(): boolean {
    if (this.#generation !== this.#rules.generation || this.#marks > MARKS_MAX || this.#hasCarryover) return true;
    return [...this.#first.values()].some((first) => [...first.values()].some(({ name }) => this.#rules.covers(name)));
  }

  /** Whether only a new rule can retire a name of the set. */
  get isOutOfReach(): boolean {
    return this.#marks === 0 && !this.#hasCarryover && this.#generation === this.#rules.generation;
  }

  /** Adds a name to the set, unless it is retired. Returns whether it did. */
  admit(name: string): boolean {
    const rules = this.#rules;
    if (rules.isErasable(name)) return false;
    if (isOfSystem(name)) {
      this.#hasCarryover ||= epochOfCarryover(name) !== undefined;
      return true;
    }
    for (let dot = name.indexOf('.'); dot !== -1 && this.#marks <= MARKS_MAX; ) {
      const next = name.indexOf('.', dot + 1);
      const parent = name.slice(0, dot);
      if (rules.hasMarks(parent)) this.#noteToken(name, parent, name.slice(dot + 1, next === -1 ? undefined : next));
      dot = next;
    }
    return true;
  }

  #noteToken(name: string, parent: string, token: string): void {
    const time = this.#rules.timeOf(parent, token);
    if (time !== undefined) this.#note(name, parent, undefined, time);
    const numbered = numberIn(token);
    if (numbered !== undefined && this.#rules.markOf(parent, numbered.stem) !== undefined) {
      this.#note(name, parent, numbered.stem, numbered.number);
    }
  }

  #note(name: string, parent: string, stem: string | undefined, token: number): void {
    const first = this.#first.get(parent) ?? new Map();
    const known = first.get(stem);
    if (known !== undefined && known.token <= token) return;
    if (known === undefined) this.#marks += 1;
    this.#first.set(parent, first.set(stem, { name, token }));
  }
}
