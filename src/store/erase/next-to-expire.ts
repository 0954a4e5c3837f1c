import { numberIn } from '../../protocol/marks.ts';
import { epochOfTransfer, isOfSystem, isRetirementEntry } from '../../protocol/register.ts';
import type { AppliedRules } from './applied-rules.ts';

/** The most marks to keep a name for. */
const MARKS_MAX = 64;

interface ExpiringName {
  readonly name: string;
  readonly token: number;
  readonly isTime: boolean;
}

/**
 * Summarizes a set of names that are not retired, so that a moving mark need not read them again and again. For each
 * mark it keeps the name that the mark reaches first. As long as no rule is new and none of these names is retired,
 * no name of the set is.
 */
export class NextToExpire {
  readonly #rules: AppliedRules;
  #entries: number;
  /** By the name of a mark, followed by a space and the stem if it is for numbers. */
  readonly #first = new Map<string, ExpiringName>();
  /** The earliest time below the marks beyond `MARKS_MAX`. A number there counts as a time that every mark has passed. */
  #othersMs = Number.POSITIVE_INFINITY;
  /** Whether the set has a part of a state transfer, which the next epoch makes erasable. */
  #hasTransferredState = false;
  #isEmpty = true;

  constructor(rules: AppliedRules) {
    this.#rules = rules;
    this.#entries = rules.entries;
  }

  /** Summarizes names that were out of reach after a number of entries. */
  static outOfReach(rules: AppliedRules, entries: number): NextToExpire {
    const nextToExpire = new NextToExpire(rules);
    nextToExpire.#entries = entries;
    nextToExpire.#isEmpty = false;
    return nextToExpire;
  }

  /** Summarizes the names of several sets. */
  static ofAll(rules: AppliedRules, sets: readonly NextToExpire[]): NextToExpire {
    const all = new NextToExpire(rules);
    for (const set of sets.filter(({ isEmpty }) => !isEmpty)) {
      all.#isEmpty = false;
      all.#entries = Math.min(all.#entries, set.#entries);
      all.#othersMs = Math.min(all.#othersMs, set.#othersMs);
      all.#hasTransferredState ||= set.#hasTransferredState;
      for (const [mark, expiring] of set.#first) all.#note(mark, expiring);
    }
    return all;
  }

  /** The number of entries that were applied before the first name was admitted. */
  get entries(): number {
    return this.#entries;
  }

  /** Whether the set has no names, or only entries of the log of retirement. No rule can retire those. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  get mayHaveRetired(): boolean {
    if (this.#isEmpty) return false;
    const rules = this.#rules;
    if (this.#entries < rules.lastNewEntry || this.#othersMs < rules.latestMarkMs || this.#hasTransferredState)
      return true;
    return [...this.#first.values()].some(({ name }) => rules.covers(name));
  }

  /** Whether only a new rule can retire a name of the set. */
  get isOutOfReach(): boolean {
    return this.#first.size === 0 && !this.mayHaveRetired;
  }

  /** Adds a name to the set, unless it is retired. Returns whether it did. */
  admit(name: string): boolean {
    const rules = this.#rules;
    if (rules.isErasable(name)) return false;
    this.#isEmpty &&= isRetirementEntry(name);
    if (isOfSystem(name)) {
      this.#hasTransferredState ||= epochOfTransfer(name) !== undefined;
      return true;
    }
    for (let dot = name.indexOf('.'); dot !== -1;) {
      const next = name.indexOf('.', dot + 1);
      const parent = name.slice(0, dot);
      if (rules.hasMarks(parent)) this.#noteToken(name, parent, name.slice(dot + 1, next === -1 ? undefined : next));
      dot = next;
    }
    return true;
  }

  #noteToken(name: string, parent: string, token: string): void {
    const time = this.#rules.timeOf(parent, token);
    if (time !== undefined) this.#note(parent, { name, token: time, isTime: true });
    const numbered = numberIn(token);
    if (numbered !== undefined && this.#rules.markOf(parent, numbered.stem) !== undefined) {
      this.#note(`${parent} ${numbered.stem}`, { name, token: numbered.number, isTime: false });
    }
  }

  #note(mark: string, expiring: ExpiringName): void {
    const known = this.#first.get(mark);
    if (known === undefined && this.#first.size >= MARKS_MAX) {
      this.#othersMs = Math.min(this.#othersMs, expiring.isTime ? expiring.token : Number.NEGATIVE_INFINITY);
    } else if (known === undefined || expiring.token < known.token) this.#first.set(mark, expiring);
  }
}
