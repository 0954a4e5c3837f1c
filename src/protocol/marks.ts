import { majority } from './quorum.ts';

/* The marks of retirement: which tokens of a name have a number or a time, and how far a time mark may move. */

/** A stem has no digits, so that a token has at most one reading. */
const NUMBERED = /^([A-Za-z][A-Za-z_=/-]*)?(\d+)$/;
const DATE = /^(\d{4})-(\d\d)(?:-(\d\d)(?:T(\d\d))?)?$/;
const UUID_7 = /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;
const ULID = /^[0-7][0-9A-HJKMNP-TV-Z]{25}$/i;
const ULID_DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const ULID_TIME_DIGITS = 10;
/** The ULID dates from 2016, and the UUIDv7 is younger. Stored rules depend on this time, so it must never change. */
const FIRST_ID_MS = Date.UTC(2016, 0);

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Reads a token such as `17` or `epoch-40`. Undefined for any other form. */
export function numberIn(token: string): { readonly stem: string; readonly number: number } | undefined {
  const match = NUMBERED.exec(token);
  return match === null ? undefined : { stem: match[1] ?? '', number: Number(match[2]) };
}

/** Reads a month, a day or an hour in UTC: `2026-11`, `2026-11-01` or `2026-11-01T13`. `endMs` is the first time after it. */
export function periodIn(token: string): { readonly startMs: number; readonly endMs: number } | undefined {
  const match = DATE.exec(token);
  if (match === null) return undefined;
  const [, year, month, day, hour] = match;
  const startMs = Date.UTC(Number(year), Number(month) - 1, Number(day ?? 1), Number(hour ?? 0));
  // `Date.UTC` takes the 30th of February for a day in March.
  if (startMs < 0 || !new Date(startMs).toISOString().startsWith(token)) return undefined;
  if (day === undefined) return { startMs, endMs: Date.UTC(Number(year), Number(month)) };
  return { startMs, endMs: startMs + (hour === undefined ? DAY_MS : HOUR_MS) };
}

/**
 * Returns the time of a UUIDv7 or a ULID, or the last millisecond of a date. Undefined for any other token.
 * @param isStrict whether an id counts only if a generator can have made it.
 */
export function timeIn(token: string, isStrict: boolean): number | undefined {
  const idMs = timeOfId(token);
  if (idMs !== undefined) return !isStrict || (idMs >= FIRST_ID_MS && hasOneCase(token)) ? idMs : undefined;
  const period = periodIn(token);
  return period && period.endMs - 1;
}

function timeOfId(token: string): number | undefined {
  if (UUID_7.test(token)) return Number.parseInt(token.slice(0, 8) + token.slice(9, 13), 16);
  if (!ULID.test(token)) return undefined;
  const digits = [...token.slice(0, ULID_TIME_DIGITS).toUpperCase()];
  return digits.reduce((time, digit) => 32 * time + ULID_DIGITS.indexOf(digit), 0);
}

/** Returns false for an id in mixed case, and for a ULID without a letter, which is a padded number. */
function hasOneCase(id: string): boolean {
  const [hasUpper, hasLower] = [/[A-Z]/.test(id), /[a-z]/.test(id)];
  return hasUpper ? !hasLower : hasLower || id.includes('-');
}

/**
 * Returns the latest time that a majority of the members' clocks has reached, so that a minority cannot move a mark.
 * Undefined if too few have answered.
 */
export function agreedTime(timesMs: readonly number[], members: number): number | undefined {
  return [...timesMs].sort((a, b) => b - a)[majority(members) - 1];
}

/** How much faster than time a mark may move. It must be above 1, to catch up after the cluster was down. */
const SPEED_MAX = 1.25;
/** The longest that a mark which lags waits for its next move. */
const LAGGING_PAUSE_MS = 60_000;

/** Each step divides the next, so marks with different steps move together, in one entry of the log. */
const STEPS_MS = [5, 15, 60, 180, 360, 720].map((seconds) => 1_000 * seconds);
/** A shorter keep moves every second. */
const STEPPED_KEEP_MS = 10_000;

/** Returns how far a mark moves at a time: a tenth of its keep, rounded up. The log keeps each move for ever. */
export function stepOf(keepMs: number): number {
  if (keepMs < STEPPED_KEEP_MS) return 1_000;
  return STEPS_MS.find((stepMs) => 10 * stepMs >= keepMs) ?? HOUR_MS;
}

/** A time mark that the members move. */
export interface KeptMark {
  readonly beforeMs: number;
  readonly keepMs: number;
  /** For how long this process has seen the mark where it is, by its monotonic clock. */
  readonly restedMs: number;
}

/**
 * Returns where a mark moves now; undefined if it stays. It is due whenever the agreed time passes a multiple of its step.
 * If all clocks jump ahead, it moves only a little faster than before, and operators have several times `keepMs` to notice.
 */
export function movedMark({ beforeMs, keepMs, restedMs }: KeptMark, agreedMs: number): number | undefined {
  const stepMs = stepOf(keepMs);
  const wantedMs = Math.floor(agreedMs / stepMs) * stepMs - keepMs;
  const allowedMs = Math.floor(beforeMs + SPEED_MAX * restedMs);
  if (wantedMs <= beforeMs) return undefined;
  if (wantedMs <= allowedMs) return wantedMs;
  return restedMs < Math.min(stepMs, LAGGING_PAUSE_MS) ? undefined : allowedMs;
}
