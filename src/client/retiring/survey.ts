import {
  coverOf,
  type MarkOutlook,
  markAt,
  numberIn,
  periodIn,
  type Retirement,
  timeIn,
} from '../../common/contract/retirement.ts';

const EXAMPLES_MAX = 10;
const DAY_MS = 86_400_000;
/** How far the clock of a generator of ids may be ahead. */
const AHEAD_MS_MAX = 365 * DAY_MS;

/** The properties of a name for which a survey keeps an example. */
type Trait =
  | 'any'
  /** Its token has the form that the mark compares. */
  | 'comparable'
  /** Its token has a time. */
  | 'timed'
  /** Its token looks like an id from before the mark, but no generator has made it. */
  | 'doubtful'
  /** Its token has the shape of an id, and a time far in the future. */
  | 'impossible'
  /** Its token has the shape of an id, whose time the mark compares. */
  | 'comparedId'
  /** It is covered, and more than a day old. */
  | 'old'
  /** It is older than the keep, but the members' mark has not reached it. */
  | 'unreached';

/** Summarizes the names that a rule concerns, in constant memory. */
export class Survey {
  covered = 0;
  readonly examples: string[] = [];
  /** The first name with each trait. */
  readonly first: { [One in Trait]?: string } = {};
  /** The name with the highest number that a mark of numbers compares. */
  highest: { readonly name: string; readonly number: number } | undefined;
  /** The number of tokens with the shape of a ULID or a UUIDv7, and of those with an impossible time. */
  readonly ids = { all: 0, impossible: 0 };
  #lastToken = '';
  readonly #mark: Retirement;
  readonly #covers: (name: string) => boolean;
  readonly #reachedMs: number;
  readonly #nowMs: number;

  /** @param outlook without it, a time mark counts in its wider form, so that the count is never too low. */
  constructor(rule: Retirement, outlook: MarkOutlook | undefined, nowMs: number) {
    const mark = markAt(rule, nowMs);
    this.#mark = mark.kind === 'time' ? { ...mark, isStrict: outlook?.isStrict } : mark;
    this.#covers = coverOf(this.#mark, nowMs);
    this.#reachedMs = outlook?.before ?? Number.POSITIVE_INFINITY;
    this.#nowMs = nowMs;
  }

  /** Adds the next name of a list, which is sorted. */
  add(name: string): void {
    const mark = this.#mark;
    this.first.any ??= name;
    if (this.#covers(name)) {
      this.covered += 1;
      if (this.examples.length < EXAMPLES_MAX) this.examples.push(name);
    }
    const [token = ''] = name.slice(mark.name.length + 1).split('.', 1);
    if (mark.kind === 'number') this.#addNumber(name, token, mark.stem);
    if (mark.kind === 'time') this.#addTime(name, token, mark.before, mark.isStrict === true);
    if (mark.kind === 'time' && token !== this.#lastToken) this.#addId(name, token, mark.isStrict === true);
    this.#lastToken = token;
  }

  #addId(name: string, token: string, isStrict: boolean): void {
    const timeMs = timeIn(token, false);
    if (timeMs === undefined || periodIn(token) !== undefined) return;
    this.ids.all += 1;
    if (timeIn(token, isStrict) !== undefined) this.first.comparedId ??= name;
    // Nearly all random ids lie in the far future. Those of a backfill may be of any past time.
    if (timeMs <= this.#nowMs + AHEAD_MS_MAX) return;
    this.ids.impossible += 1;
    this.first.impossible ??= name;
  }

  #addNumber(name: string, token: string, stem: string): void {
    if (timeIn(token, true) !== undefined) this.first.timed ??= name;
    const numbered = numberIn(token);
    if (numbered?.stem !== stem) return;
    this.first.comparable ??= name;
    if (numbered.number > (this.highest?.number ?? -1)) this.highest = { name, number: numbered.number };
  }

  #addTime(name: string, token: string, beforeMs: number, isStrict: boolean): void {
    if ((timeIn(token, false) ?? beforeMs) < beforeMs && timeIn(token, true) === undefined)
      this.first.doubtful ??= name;
    const timeMs = timeIn(token, isStrict);
    if (timeMs === undefined) return;
    this.first.comparable ??= name;
    if (timeMs >= beforeMs) return;
    if (timeMs < this.#nowMs - DAY_MS) this.first.old ??= name;
    if (timeMs >= this.#reachedMs) this.first.unreached ??= name;
  }
}
