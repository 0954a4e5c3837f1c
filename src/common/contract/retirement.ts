import { numberIn, periodIn, timeIn } from '../../protocol/marks.ts';
import { type Retirement, Retirements } from '../../protocol/retirement.ts';
import { memberSlices } from './json-slices.ts';
import { problemWithName } from './names.ts';
import { type Refused, refused } from './outcomes.ts';

/* Requests to retire registers, and the refusal of a retired name. */

export { numberIn, periodIn, type Retirement, Retirements, timeIn };

/** The code with which a write or a read of a retired name is refused. */
export const RETIRED_CODE = 410;

/** Refuses a retired name. It does not say that nothing was written: an earlier attempt may have won. */
export function refusedAsRetired(name: string): Refused {
  return refused(
    RETIRED_CODE,
    `Register ${name} is retired: it can never be written or read again, and any value that it had is gone.`,
  );
}

export function isRetired(result: { readonly outcome: string; readonly code?: number } | undefined): boolean {
  return result?.outcome === 'refused' && result.code === RETIRED_CODE;
}

/** The header in which a request to retire may name its sender. */
export const SENDER_HEADER = 'Register-Sender';
export const SENDER_LENGTH_MAX = 100;

/** Makes a text fit for the header, the log of retirement and a terminal. */
export function asSender(text: string): string {
  return text
    .trim()
    .replace(/[^ -~]/gu, '?')
    .slice(0, SENDER_LENGTH_MAX)
    .trim();
}

/** A request for a rule. The members choose the form of a new time mark, unless it has `isStrict`. */
export type RetireRequest = Retirement & {
  /** What the request said of its sender. */
  readonly by?: string | undefined;
  readonly isDryRun?: boolean | undefined;
};

/** A time mark as a request leaves it. */
export interface MarkOutlook {
  readonly before: number;
  readonly isStrict: boolean;
  /** How far it is behind its keep. Absent unless that is more than a step. */
  readonly lagMs?: number;
}

/** The outcome of a request to retire registers. Repeating the request is harmless. */
export type RetireResult =
  /** A majority of the members has applied the rule. `isNew` is false if earlier rules covered as much. */
  | { readonly outcome: 'retired'; readonly isNew: boolean; readonly lagMs?: number }
  /** No majority confirmed it in time. It may yet take effect. */
  | { readonly outcome: 'unknown' }
  /** The request only asked what it would do. */
  | { readonly outcome: 'dry-run'; readonly mark: MarkOutlook | undefined }
  | Refused;

/** The shortest time for which registers can be kept. */
const KEEP_MS_MIN = 1_000;
const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const DURATION = /^(\d{1,6})([smhd])$/;
const INSTANT = /^(\d{4}-\d\d-\d\dT\d\d):[0-5]\d(?::[0-5]\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:\d\d)$/;
/** The value of `keep` that stops a mark. */
const FOREVER = 'forever';
const STEM_LENGTH_MAX = 64;

/** Describes the problem with a name to retire. A pattern gets the advice that it needs. */
export function problemWithRetiredName(name: unknown): string | undefined {
  const [, scope] = (typeof name === 'string' && /^(.+?)(?:\.[*>])+$/.exec(name)) || [];
  if (scope === undefined || problemWithName(scope) !== undefined) return problemWithName(name);
  return `Retiring takes a name, not a pattern: ${scope} covers all names below it, and itself.`;
}

/**
 * Reads a request to retire registers.
 * @param body an object with at most one of `before` and `keep`, and with `strict` beside a time. Any other field is an
 * error, because a request without them retires everything below the name.
 * @returns the rule, or the problem as a sentence.
 */
export function parseRetirement(name: unknown, body: unknown): Retirement | string {
  const problem = problemWithRetiredName(name);
  if (problem !== undefined) return problem;
  if (typeof body !== 'object' || body === null || Array.isArray(body)) {
    return 'A request to retire is a JSON object: {} for the whole name, {"before":…} or {"keep":…}.';
  }
  if (!('strict' in body)) return parseRule(String(name), body);
  const { strict: isStrict, ...rest } = body;
  const rule = parseRule(String(name), rest);
  if (typeof rule === 'string') return rule;
  if (rule.kind === 'time' && typeof isStrict === 'boolean') return { ...rule, isStrict };
  return 'The option "strict" is true or false, and needs a time in "before".';
}

/** Describes a field that the text of a request has twice. `JSON.parse` would silently keep the last. */
export function problemWithRepeats(objectText: string): string | undefined {
  let repeated: string | undefined;
  memberSlices(objectText, '', (_, field) => {
    repeated = field;
  });
  return repeated === undefined ? undefined : `The field ${shown(repeated)} is given more than once. Delete one.`;
}

function parseRule(name: string, body: object): Retirement | string {
  const fields = Object.keys(body);
  const unknown = fields.find((field) => field !== 'before' && field !== 'keep');
  if (unknown !== undefined) return `There is no option ${shown(unknown)} for retiring. Use "before" or "keep".`;
  if (fields.length > 1) return 'Give either "before" or "keep", not both.';
  if ('before' in body) return parseMark(name, body.before);
  if ('keep' in body) return parseKeep(name, body.keep);
  return { kind: 'name', name };
}

function parseMark(name: string, mark: unknown): Retirement | string {
  const text = typeof mark === 'string' || typeof mark === 'number' ? String(mark) : '';
  const numbered = numberIn(text);
  if (numbered !== undefined && Number.isSafeInteger(numbered.number) && numbered.stem.length <= STEM_LENGTH_MAX) {
    return { kind: 'number', name, stem: numbered.stem, before: numbered.number };
  }
  const before = periodIn(text)?.startMs ?? instantIn(text);
  if (before !== undefined) return { kind: 'time', name, before };
  return `The mark ${shown(mark)} has no known form. Use a whole number (5000), letters and a number (epoch-40), a date in UTC (2026-11-01), or a time with its zone (2026-11-01T12:30:00Z).`;
}

function instantIn(text: string): number | undefined {
  const timeMs = periodIn(INSTANT.exec(text)?.[1] ?? '') === undefined ? Number.NaN : Date.parse(text);
  return timeMs >= 0 ? timeMs : undefined;
}

function parseKeep(name: string, keep: unknown): Retirement | string {
  if (keep === FOREVER) return { kind: 'keep', name, keepMs: null };
  const keepMs = durationMs(keep);
  if (keepMs !== undefined) return { kind: 'keep', name, keepMs };
  return `${shown(keep)} is not a time to keep registers for. Use a whole number from 1 with the unit s, m, h or d, such as 7d, or "${FOREVER}".`;
}

/** Reads a duration such as `7d`. Undefined for anything else. */
export function durationMs(text: unknown): number | undefined {
  const [, count = '', unit = ''] = (typeof text === 'string' && DURATION.exec(text)) || [];
  const ms = Number(count) * (UNIT_MS[unit] ?? 0);
  return ms >= KEEP_MS_MIN ? ms : undefined;
}

function shown(value: unknown): string {
  return (typeof value === 'string' ? JSON.stringify(value) : String(value)).slice(0, 80);
}

/** Returns a function that tells which names a rule would retire at a time. */
export function coverOf(rule: Retirement, nowMs: number): (name: string) => boolean {
  const table = new Retirements();
  table.apply([markAt(rule, nowMs)]);
  return (name) => table.covers(name);
}

/** Returns the mark that a `keep` stands for at a time. Any other rule stands for itself. */
export function markAt(rule: Retirement, nowMs: number, isStrict = false): Retirement {
  if (rule.kind !== 'keep' || rule.keepMs === null) return rule;
  return { kind: 'time', name: rule.name, before: nowMs - rule.keepMs, isStrict };
}
