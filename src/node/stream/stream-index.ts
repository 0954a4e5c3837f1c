import { broken } from '../../protocol/invariant.ts';
import { numberIn } from '../../protocol/marks.ts';
import { type Retired, type Retirement, Retirements } from '../../protocol/retirement.ts';
import type { Range } from './walk.ts';

/*
 * JetStream finds messages by a subject filter, and cannot compare tokens with a mark. So this index keeps, for each name
 * with a mark (a scope) and each 1,024 sequences, which of them are below that name, and their lowest and highest token.
 * Those tell which messages a mark may have passed, without reading the stream again.
 *
 * The index may claim messages that are gone. It never omits a live message below a scope, except in `unread`.
 */

const RUN_SEQUENCES = 1_024;
/** With more new rules for whole names, reading the stream again is cheaper than two searches for each. */
const SEARCHED_MAX = 500;
/** The forms of tokens that are no stem and number: those with a time, and those that no mark compares. */
const TIME = ':time';
const OTHER = ':other';

/** The messages below one scope, within 1,024 sequences. */
export interface Run {
  readonly scope: string;
  first: number;
  /** One bit for each sequence of its block. */
  sequences: bigint;
  /** Grows with each message that a mark has passed, which shows whether one has arrived during a request. */
  arrivals: number;
  readonly tokens: Map<string, { min: number; max: number }>;
}

/** The token of a name below a scope, as the marks of that scope read it. */
interface Token {
  readonly scope: string;
  readonly form: string;
  readonly value: number;
  readonly isPassed: boolean;
}

/** A pattern that matches retired names only, and may have messages. */
interface Waiting {
  /** The number of entries of the log that do not wait for it. */
  afterEntries: number;
  /** Whether a message has arrived since its search began, so that it needs another one. */
  isDue: boolean;
  /** The rest of its search, in order. */
  unsearched: Range[];
}

/** Tracks where a stream has messages that are retired, or that a mark will retire. */
export class StreamIndex {
  /** The rules that it works with. They may be older than the store's. */
  readonly rules = new Retirements();
  readonly patterns = new Map<string, Waiting>();
  /** The sequences whose overwriting JetStream has not confirmed. */
  readonly unconfirmed = new Set<number>();
  /** All that the first so many entries of the log cover is removed, or matches one of the `patterns`. */
  sortedEntries = 0;
  /** False once the stream may have reused the sequences. */
  isValid = true;
  /** The sequences up to `last` whose messages are not known, in order. */
  unread: Range[] = [];
  last = 0;
  /** Set whenever there may be something new to erase. */
  hasNews = true;
  readonly #scopes = new Set<string>();
  readonly #runs = new Map<string, Map<number, Run>>();

  constructor(retired: Retired) {
    this.rules.apply(retired.rules(), retired.entries);
    for (const { kind, name } of this.rules.rules()) if (kind === 'time' || kind === 'number') this.#scopes.add(name);
  }

  /** The names that have a mark, and messages below them. */
  get scopes(): readonly string[] {
    return [...this.#runs.keys()];
  }

  /** The stream has nothing that the first so many entries of the log cover. */
  get erasedEntries(): number {
    let entries = this.sortedEntries;
    for (const { afterEntries } of this.patterns.values()) entries = Math.min(entries, afterEntries);
    return entries;
  }

  /** Returns whether a mark has passed a name. */
  isPassed(name: string): boolean {
    return this.#tokensOf(name).some(({ isPassed }) => isPassed) && this.rules.covers(name);
  }

  /** Returns the runs of all scopes in which a mark has passed a message, in order. */
  reachedRuns(): readonly Run[] {
    return [...this.#runs.values()]
      .flatMap((runs) => [...runs.values()].filter((run) => isReached(run, this.rules)))
      .sort((a, b) => a.first - b.first);
  }

  /** Applies the rules of further entries. A new mark needs the whole stream to be read again. */
  apply(rules: readonly Retirement[], entries: number): void {
    const wholes = rules.filter(({ kind }) => kind === 'name');
    const marks = rules.filter((rule) => rule.kind === 'time' || rule.kind === 'number');
    const isStale =
      wholes.length > SEARCHED_MAX ||
      marks.some((mark) => markOf(this.rules, mark.name, mark.kind === 'time' ? TIME : mark.stem) === 0);
    this.rules.apply(rules, entries);
    for (const { name } of marks) this.#scopes.add(name);
    this.hasNews = true;
    if (isStale) {
      this.#runs.clear();
      this.unread = [{ from: 1, to: this.last }];
      return;
    }
    for (const pattern of wholes.flatMap(({ name }) => [name, `${name}.>`])) this.#addPattern(pattern);
    for (const scope of wholes.length === 0 ? [] : this.scopes) if (this.rules.covers(scope)) this.#runs.delete(scope);
  }

  /** Records that the stream has come this far. */
  reach(sequence: number): void {
    if (sequence <= this.last) return;
    this.unread.push({ from: this.last + 1, to: sequence });
    this.last = sequence;
    this.hasNews = true;
  }

  /** Records a message. Repeating that is harmless. */
  add(name: string, sequence: number): void {
    this.reach(sequence - 1);
    this.last = Math.max(this.last, sequence);
    const isRetired = this.rules.covers(name);
    const tokens = this.#tokensOf(name);
    for (const { scope, form, value, isPassed } of tokens) {
      // A message that another rule has retired is found by its pattern.
      if (isPassed || !isRetired) this.#record(scope, sequence, form, value).arrivals += Number(isPassed);
    }
    if (isRetired && !tokens.at(-1)?.isPassed) this.#addPatternOf(name);
    this.hasNews ||= isRetired;
  }

  /** Adds the widest pattern of retired names that matches a retired name. */
  #addPatternOf(name: string): void {
    let end = name.indexOf('.');
    while (end !== -1 && !this.rules.covers(name.slice(0, end))) end = name.indexOf('.', end + 1);
    this.#addPattern(end === -1 ? name : `${name.slice(0, end)}.>`);
  }

  /** Records that the messages of a run that the marks have passed are removed, or are in `patterns`. */
  trim({ scope, first, tokens }: Run): void {
    for (const [form, range] of tokens) {
      range.min = Math.max(range.min, markOf(this.rules, scope, form));
      if (range.min > range.max) tokens.delete(form);
    }
    const runs = this.#runs.get(scope);
    if (tokens.size === 0) runs?.delete(blockOf(first));
    if (runs?.size === 0) this.#runs.delete(scope);
  }

  /** Returns the next ranges to search for the patterns whose turn it is: at most `count` ranges in all. */
  nextSearches(count: number): { readonly pattern: string; readonly ranges: readonly Range[] }[] {
    const share = Math.max(1, Math.floor(count / this.patterns.size));
    const searches = [];
    let room = count;
    for (const [pattern, waiting] of this.patterns) {
      if (room === 0) break;
      if (waiting.unsearched.length === 0) {
        waiting.unsearched = [{ from: 1, to: this.last }];
        waiting.isDue = false;
      }
      const isLast: boolean = searches.length === this.patterns.size - 1;
      const ranges = waiting.unsearched.slice(0, isLast ? room : share);
      searches.push({ pattern, ranges });
      room -= ranges.length;
    }
    return searches;
  }

  /** Replaces the first ranges of a pattern by what is left of them. The pattern goes last, unless it is done. */
  noteSearched(pattern: string, ranges: number, left: readonly Range[]): void {
    const waiting = this.patterns.get(pattern) ?? broken(`${pattern} was searched, but does not wait`);
    waiting.unsearched.splice(0, ranges, ...left);
    this.patterns.delete(pattern);
    if (waiting.isDue || waiting.unsearched.length > 0) this.patterns.set(pattern, waiting);
  }

  #addPattern(pattern: string): void {
    const waiting = this.patterns.get(pattern) ?? { afterEntries: this.sortedEntries, isDue: true, unsearched: [] };
    waiting.afterEntries = Math.min(waiting.afterEntries, this.sortedEntries);
    waiting.isDue = true;
    this.patterns.set(pattern, waiting);
  }

  /** Reads the token of a name below each of its scopes, up to the first one that a mark has passed. */
  #tokensOf(name: string): readonly Token[] {
    const tokens: Token[] = [];
    for (let end = name.indexOf('.'); end !== -1 && !tokens.at(-1)?.isPassed;) {
      const scope = name.slice(0, end);
      const start = end + 1;
      end = name.indexOf('.', start);
      if (!this.#scopes.has(scope)) continue;
      const [form, value] = this.#read(scope, name.slice(start, end === -1 ? undefined : end));
      tokens.push({ scope, form, value, isPassed: value < markOf(this.rules, scope, form) });
    }
    return tokens;
  }

  #read(scope: string, token: string): readonly [form: string, value: number] {
    const time = markOf(this.rules, scope, TIME) > 0 ? this.rules.timeOf(scope, token) : undefined;
    if (time !== undefined) return [TIME, time];
    const numbered = numberIn(token);
    const hasMark = numbered !== undefined && markOf(this.rules, scope, numbered.stem) > 0;
    return hasMark ? [numbered.stem, numbered.number] : [OTHER, 0];
  }

  #record(scope: string, sequence: number, form: string, value: number): Run {
    const runs = this.#runs.get(scope) ?? new Map<number, Run>();
    const key = blockOf(sequence);
    const run: Run = runs.get(key) ?? {
      scope,
      first: sequence,
      sequences: 0n,
      arrivals: 0,
      tokens: new Map(),
    };
    const { min, max } = run.tokens.get(form) ?? { min: value, max: value };
    run.tokens.set(form, { min: Math.min(min, value), max: Math.max(max, value) });
    run.first = Math.min(run.first, sequence);
    run.sequences |= bitOf(sequence);
    this.#runs.set(scope, runs.set(key, run));
    return run;
  }
}

/** Returns the number of the block of 1,024 sequences that has a sequence. */
export function blockOf(sequence: number): number {
  return Math.floor(sequence / RUN_SEQUENCES);
}

function bitOf(sequence: number): bigint {
  return 1n << BigInt(sequence % RUN_SEQUENCES);
}

/** Lists the sequences at which a run may have a message, the last one first. */
export function sequencesOf({ first, sequences }: Run): number[] {
  const bits = sequences.toString(2);
  const last = blockOf(first) * RUN_SEQUENCES + bits.length - 1;
  return Array.from(bits.matchAll(/1/g), ({ index }) => last - index);
}

export function forgetSequences(run: Run, gone: ReadonlySet<number>): void {
  for (const sequence of sequencesOf(run)) if (gone.has(sequence)) run.sequences &= ~bitOf(sequence);
}

/** Returns whether the marks of a scope have passed any message of a run. */
function isReached({ scope, tokens }: Run, marks: Retired): boolean {
  return [...tokens].some(([form, { min }]) => min < markOf(marks, scope, form));
}

function markOf(marks: Retired, scope: string, form: string): number {
  return form === OTHER ? 0 : (marks.markOf(scope, form === TIME ? undefined : form) ?? 0);
}
