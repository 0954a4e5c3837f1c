import type { Verdict } from './acceptor.ts';
import { numberIn, timeIn } from './marks.ts';
import type { RegisterState } from './register.ts';

/*
 * Retirement closes names for ever, so that their registers can be erased.
 *
 * The rules are a log: entry n is the decided register `_retired.<n>`, and is proposed only once entry n - 1 is decided.
 * A store applies an entry when it has saved it and all earlier ones. From then on its acceptor answers `retired` for
 * every name that the entry covers. For Paxos, that acceptor has crashed for good as far as those registers go.
 *
 * An erased register looks like one that was never written. So whoever concludes anything from a store's lack of a
 * register must have applied the rules of that store first. docs/PROTOCOL.md has the argument.
 */

/** A rule of retirement. A mark covers `<name>.<token>` and all names below that, for tokens before the mark. */
export type Retirement =
  /** Covers a name, and all names below it. */
  | { readonly kind: 'name'; readonly name: string }
  /** A mark for tokens that consist of the stem and a number. */
  | { readonly kind: 'number'; readonly name: string; readonly stem: string; readonly before: number }
  /** A mark for tokens with a time, in milliseconds since 1970. */
  | { readonly kind: 'time'; readonly name: string; readonly before: number }
  /** Covers nothing itself: the members keep the name's time mark this far behind the present. Null stops that. */
  | { readonly kind: 'keep'; readonly name: string; readonly keepMs: number | null };

/** The most rules, without those of the kind `keep`. A mark counts once, however often it moves. */
export const RETIREMENTS_MAX = 250_000;
/** The most marks that the members move. */
export const KEEPS_MAX = 1_000;

/** The rules that a store has applied. They only ever cover more. */
export interface Retired {
  /** The number of entries of the log that are applied. */
  readonly entries: number;
  /** The number of rules: see `RETIREMENTS_MAX`. */
  readonly size: number;
  /** How long registers are kept, for each name whose mark the members move. */
  readonly keeps: ReadonlyMap<string, number>;
  /** Returns whether a name is retired. The cost depends on the name only, not on the number of rules. */
  covers(name: string): boolean;
  /** Returns the mark of a name: for numbers after a stem, or for times if no stem is given. */
  markOf(name: string, stem?: string): number | undefined;
  /** Lists rules that have the same effect as the whole log. */
  rules(): Iterable<Retirement>;
}

interface Marks {
  time?: number;
  numbers?: Map<string, number>;
}

/** Stands for the marks of a name that is retired as a whole. */
const WHOLE: Marks = Object.freeze({});

/** The rules of a log, as a table. */
export class Retirements implements Retired {
  readonly keeps = new Map<string, number>();
  readonly #marks = new Map<string, Marks>();
  #entries = 0;
  #size = 0;

  get entries(): number {
    return this.#entries;
  }

  get size(): number {
    return this.#size;
  }

  /**
   * Applies the next entry of the log.
   * @param entries the number of entries that the rules stand for, if they are the `rules()` of another table.
   */
  apply(rules: Iterable<Retirement>, entries = 1): void {
    for (const rule of rules) this.#add(rule);
    this.#entries += entries;
  }

  covers(name: string): boolean {
    if (this.#size === 0) return false;
    for (let end = endOfToken(name, 0); ; ) {
      const marks = this.#marks.get(name.slice(0, end));
      if (marks === WHOLE) return true;
      if (end === name.length) return false;
      const start = end + 1;
      end = endOfToken(name, start);
      if (marks !== undefined && isBefore(name.slice(start, end), marks)) return true;
    }
  }

  markOf(name: string, stem?: string): number | undefined {
    const marks = this.#marks.get(name);
    return stem === undefined ? marks?.time : marks?.numbers?.get(stem);
  }

  /** Returns whether a name has any mark. */
  hasMarks(name: string): boolean {
    return this.#marks.has(name);
  }

  *rules(): Generator<Retirement> {
    for (const [name, marks] of this.#marks) {
      if (marks === WHOLE) yield { kind: 'name', name };
      if (marks.time !== undefined) yield { kind: 'time', name, before: marks.time };
      for (const [stem, before] of marks.numbers ?? []) yield { kind: 'number', name, stem, before };
    }
    for (const [name, keepMs] of this.keeps) yield { kind: 'keep', name, keepMs };
  }

  #add(rule: Retirement): void {
    const { name } = rule;
    const marks = this.#marks.get(name) ?? {};
    if (marks === WHOLE) return;
    if (rule.kind === 'keep') {
      if (rule.keepMs === null) this.keeps.delete(name);
      else this.keeps.set(name, rule.keepMs);
      return;
    }
    const moved = rule.kind === 'name' ? WHOLE : withMark(marks, rule);
    this.#marks.set(name, moved);
    this.#size += countOf(moved) - countOf(marks);
    if (moved === WHOLE) this.keeps.delete(name);
  }
}

/** A mark only moves forward. */
function withMark(marks: Marks, rule: Extract<Retirement, { readonly before: number }>): Marks {
  if (rule.kind === 'time') return { ...marks, time: Math.max(marks.time ?? 0, rule.before) };
  const before = Math.max(marks.numbers?.get(rule.stem) ?? 0, rule.before);
  return { ...marks, numbers: new Map(marks.numbers).set(rule.stem, before) };
}

function countOf(marks: Marks): number {
  return marks === WHOLE ? 1 : (marks.time === undefined ? 0 : 1) + (marks.numbers?.size ?? 0);
}

function endOfToken(name: string, start: number): number {
  const dot = name.indexOf('.', start);
  return dot === -1 ? name.length : dot;
}

function isBefore(token: string, { time, numbers }: Marks): boolean {
  if (time !== undefined && (timeIn(token) ?? time) < time) return true;
  if (numbers === undefined) return false;
  const numbered = numberIn(token);
  return numbered !== undefined && numbered.number < (numbers.get(numbered.stem) ?? 0);
}

/**
 * Applies a request about a retired name. It changes nothing, and does not depend on the state, which may be erased.
 * Requests that are never answered stay unanswered.
 */
export function onRetiredRequest(state: RegisterState, { type, name }: { type: string; name: string }): Verdict {
  const isAnswered = type === 'prepare' || type === 'accept' || type === 'query';
  return { state, reply: isAnswered ? { type: 'retired', name } : null };
}

/**
 * Returns whether a member must leave a register alone: neither open it, nor carry it over into the next epoch. Both rely
 * on what stores lack, and could put another value in place of a chosen one that is erased. Ask after the states were
 * loaded.
 */
export function isClosed(retired: Retired, name: string): boolean {
  return retired.covers(name);
}

/**
 * Returns whether a member must apply more rules before it uses a page of another journal, which leaves retired
 * registers out.
 * @param ofPage the number of entries that the store of that journal had applied when the page was complete.
 */
export function mustTakeRules(own: number, ofPage: number): boolean {
  return own < ofPage;
}
