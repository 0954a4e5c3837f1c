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
 * register must have applied the rules of that store first. docs/internals/PROTOCOL.md has the argument.
 */

/** When a rule was requested, by the members' clocks, and what the request said of its sender. Nobody checks that. */
export interface Origin {
  readonly atMs: number;
  readonly by?: string | undefined;
}

/** The history of a rule. It never affects what the rule covers, so a reader may ignore it. */
interface History {
  /** Absent for a move of a mark, and for a stored rule whose entry records no origin. */
  readonly made?: Origin | undefined;
  /** Only a table sets it: the rule has been as it is since this entry of the log, at the latest. */
  readonly entry?: number | undefined;
  /** Only a table sets it: this rule for a whole name has replaced marks of that name. */
  readonly hadMarks?: true;
}

/** A rule of retirement. A mark covers `<name>.<token>` and all names below that, for tokens before the mark. */
export type Retirement = History &
  /** Covers a name, and all names below it. */
  (
    | { readonly kind: 'name'; readonly name: string }
    /** A mark for tokens that consist of the stem and a number. */
    | { readonly kind: 'number'; readonly name: string; readonly stem: string; readonly before: number }
    /**
     * A mark for tokens with a time, in milliseconds since 1970. A strict one covers less: see `timeIn`. A reader that
     * overlooked `isStrict` would erase too much, so store or send it only in a form of its own, as `encodeEntry` does.
     */
    | { readonly kind: 'time'; readonly name: string; readonly before: number; readonly isStrict?: boolean | undefined }
    /** Covers nothing itself: the members keep the name's time mark this far behind the present. Null stops that. */
    | { readonly kind: 'keep'; readonly name: string; readonly keepMs: number | null }
  );

export type RuleOfKind<Kind extends Retirement['kind']> = Extract<Retirement, { readonly kind: Kind }>;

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
  /** How long registers are kept, for each name whose mark the members move. A keep ends when its name is retired. */
  readonly keeps: ReadonlyMap<string, number>;
  /** Returns whether a name is retired. The cost depends on the name only, not on the number of rules. */
  covers(name: string): boolean;
  /** Returns the mark of a name: for numbers after a stem, or for times if no stem is given. */
  markOf(name: string, stem?: string): number | undefined;
  /** Returns whether the time mark of a name is strict. Undefined if it has none. */
  isStrict(name: string): boolean | undefined;
  /** Returns the time that the mark of a name reads in a token. Undefined if it reads none, or there is no time mark. */
  timeOf(name: string, token: string): number | undefined;
  /** Lists rules that have the same effect as the whole log. */
  rules(): Iterable<Retirement>;
  /** Lists the same rules in one group for each name, without the first groups. Later entries only add groups at the end. */
  groups(skipped: number): Iterable<readonly Retirement[]>;
}

/** The rules for one name. One for the whole name replaces the others. */
interface Group {
  whole?: RuleOfKind<'name'>;
  time?: RuleOfKind<'time'>;
  numbers?: Map<string, RuleOfKind<'number'>>;
  keep?: RuleOfKind<'keep'> | undefined;
}

/** The rules of a log, as a table. */
export class Retirements implements Retired {
  readonly #groups = new Map<string, Group>();
  readonly #keeps = new Map<string, number>();
  /** Whether the keeps were checked after the last entry. A check for each entry would slow down a start. */
  #areKeepsChecked = true;
  #entries = 0;
  #size = 0;
  #hadStrictMark = false;

  get entries(): number {
    return this.#entries;
  }

  get size(): number {
    return this.#size;
  }

  /** Whether this table was ever given a strict mark. */
  get hadStrictMark(): boolean {
    return this.#hadStrictMark;
  }

  get keeps(): ReadonlyMap<string, number> {
    if (this.#areKeepsChecked) return this.#keeps;
    for (const name of this.#keeps.keys()) if (this.covers(name)) this.#keeps.delete(name);
    this.#areKeepsChecked = true;
    return this.#keeps;
  }

  /**
   * Applies the next entry of the log.
   * @param entries the number of entries that the rules stand for, if they are the `rules()` of another table.
   */
  apply(rules: Iterable<Retirement>, entries = 1): void {
    this.#entries += entries;
    for (const rule of rules) this.#add({ ...rule, entry: rule.entry ?? this.#entries });
    this.#areKeepsChecked = false;
  }

  covers(name: string): boolean {
    if (this.#size === 0) return false;
    for (let end = endOfToken(name, 0); ;) {
      const group = this.#groups.get(name.slice(0, end));
      if (group?.whole !== undefined) return true;
      if (end === name.length) return false;
      const start = end + 1;
      end = endOfToken(name, start);
      if (group !== undefined && isBefore(name.slice(start, end), group)) return true;
    }
  }

  markOf(name: string, stem?: string): number | undefined {
    const group = this.#groups.get(name);
    return (stem === undefined ? group?.time : group?.numbers?.get(stem))?.before;
  }

  isStrict(name: string): boolean | undefined {
    const time = this.#groups.get(name)?.time;
    return time && time.isStrict === true;
  }

  timeOf(name: string, token: string): number | undefined {
    const isStrict = this.isStrict(name);
    return isStrict === undefined ? undefined : timeIn(token, isStrict);
  }

  /** Returns whether a name has any mark. */
  hasMarks(name: string): boolean {
    return countOf(this.#groups.get(name) ?? {}) > 0;
  }

  *rules(): Generator<Retirement> {
    for (const group of this.groups(0)) yield* group;
  }

  *groups(skipped: number): Generator<readonly Retirement[]> {
    let at = 0;
    for (const [name, group] of this.#groups) {
      at += 1;
      if (at <= skipped) continue;
      const keep = this.keeps.has(name) ? group.keep : undefined;
      yield [group.whole, group.time, ...(group.numbers?.values() ?? []), keep].filter((rule) => rule !== undefined);
    }
  }

  #add(rule: Retirement): void {
    const { name } = rule;
    this.#hadStrictMark ||= rule.kind === 'time' && rule.isStrict === true;
    const group = this.#groups.get(name) ?? {};
    if (group.whole !== undefined) return;
    const changed = withRule(group, rule);
    this.#groups.set(name, changed);
    this.#size += countOf(changed) - countOf(group);
    if (rule.kind !== 'keep') return;
    if (rule.keepMs === null) this.#keeps.delete(name);
    else this.#keeps.set(name, rule.keepMs);
  }
}

function withRule(group: Group, rule: Retirement): Group {
  switch (rule.kind) {
    case 'name':
      return { whole: countOf(group) === 0 ? rule : { ...rule, hadMarks: true } };
    case 'keep':
      return { ...group, keep: rule };
    case 'number': {
      const mark = further(group.numbers?.get(rule.stem), rule);
      return { ...group, numbers: new Map(group.numbers).set(rule.stem, mark) };
    }
    case 'time': {
      // No log mixes strict and non-strict marks for a name. When they are merged from several sources, the non-strict
      // form wins: it covers more, so no name opens again.
      const { isStrict: _, ...mark } = further(group.time, rule);
      const isStrict = rule.isStrict && (group.time ?? rule).isStrict;
      return { ...group, time: isStrict ? { ...mark, isStrict } : mark };
    }
  }
}

/** A mark only moves forward, and keeps the origin of its last request. */
function further<Mark extends RuleOfKind<'time' | 'number'>>(earlier: Mark | undefined, later: Mark): Mark {
  return earlier !== undefined && earlier.before >= later.before ? earlier : { ...earlier, ...later };
}

function countOf({ whole, time, numbers }: Group): number {
  return (whole === undefined ? 0 : 1) + (time === undefined ? 0 : 1) + (numbers?.size ?? 0);
}

function endOfToken(name: string, start: number): number {
  const dot = name.indexOf('.', start);
  return dot === -1 ? name.length : dot;
}

function isBefore(token: string, { time, numbers }: Group): boolean {
  if (time !== undefined && (timeIn(token, time.isStrict === true) ?? time.before) < time.before) return true;
  if (numbers === undefined) return false;
  const numbered = numberIn(token);
  return numbered !== undefined && numbered.number < (numbers.get(numbered.stem)?.before ?? 0);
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
 * Returns whether a member must leave a register alone: neither fast-propose it, nor carry it over into the next epoch. Both rely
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
