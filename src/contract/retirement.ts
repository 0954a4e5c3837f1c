import { numberIn, periodIn } from '../protocol/marks.ts';
import { type Retirement, Retirements } from '../protocol/retirement.ts';
import { problemWithName } from './names.ts';
import { type Refused, refused } from './outcomes.ts';

/* Requests to retire registers, and the refusal of a retired name. */

export { type Retirement, Retirements };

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

/** The outcome of a request to retire registers. Repeating the request is harmless. */
export type RetireResult =
  /** A majority of the members has applied the rule. `isNew` is false if earlier rules covered as much. */
  | { readonly outcome: 'retired'; readonly isNew: boolean }
  /** No majority confirmed it in time. It may yet take effect. */
  | { readonly outcome: 'unknown' }
  | Refused;

/** The shortest time for which registers can be kept. */
const KEEP_MS_MIN = 1_000;
const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const DURATION = /^(\d{1,6})([smhd])$/;
const INSTANT = /^(\d{4}-\d\d-\d\dT\d\d):[0-5]\d(?::[0-5]\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:\d\d)$/;
/** The value of `keep` that stops a mark. */
const FOREVER = 'forever';
const STEM_LENGTH_MAX = 64;

/**
 * Reads a request to retire registers.
 * @param body an object with at most one of `before` and `keep`. Any other field is an error, because a request without
 * them retires everything below the name.
 * @returns the rule, or the problem as a sentence.
 */
export function parseRetirement(name: unknown, body: unknown): Retirement | string {
  const problem = problemWithName(name);
  if (problem !== undefined) return problem;
  if (typeof body !== 'object' || body === null || Array.isArray(body)) {
    return 'A request to retire is a JSON object: {} for the whole name, {"before":…} or {"keep":…}.';
  }
  const fields = Object.keys(body);
  const unknown = fields.find((field) => field !== 'before' && field !== 'keep');
  if (unknown !== undefined) return `There is no option ${shown(unknown)} for retiring. Use "before" or "keep".`;
  if (fields.length > 1) return 'Give either "before" or "keep", not both.';
  if ('before' in body) return parseMark(String(name), body.before);
  if ('keep' in body) return parseKeep(String(name), body.keep);
  return { kind: 'name', name: String(name) };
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
export function markAt(rule: Retirement, nowMs: number): Retirement {
  if (rule.kind !== 'keep' || rule.keepMs === null) return rule;
  return { kind: 'time', name: rule.name, before: nowMs - rule.keepMs };
}
