/*
 * With `keep`, the chain of a key is below a token with a time, `<root>.<token>.<hash>`, so that a mark retires it.
 * `scopes.ts` chooses the root.
 *
 * A key that has a time is that token. For any other key, time is divided into periods that are a little longer than
 * `keep`, and the register `<root>.<period>.<hash>` names the period that has the chain. A call proposes its own period
 * there, then proposes the winner for the next period, and follows the winner of that. Calls less than `keep` apart are
 * in the same period or in adjacent ones, so they share a register, and follow the same winner.
 *
 * Tokens are stored, so the same `keep` must give the same periods in every release. For the same reason `timeIn` cannot
 * follow the members, who read the times of ids by other rules. A test compares the two.
 */

/** Keys with a time from 2004 to 2109. Text that only looks like a UUIDv7 or a ULID rarely begins in this way. */
const UUID_7 = /^0[1-3][\da-f]{6}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i;
const ULID = /^0[1-3][\dA-HJKMNP-TV-Z]{24}$/i;
const ULID_DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
/** No key was ever stored that had expired by this time, which is after all ULIDs that consist of hex digits. */
const FIRST_EXPIRY_MS = Date.UTC(2024, 0);
/** A strict mark reads no id with an earlier time. */
const FIRST_ID_MS = Date.UTC(2016, 0);

/** The allowance for the difference between two clocks and the time of two writes, unless `keep` is shorter. */
export const MARGIN_MS = 300_000;
/** How the token of a period ends. */
export const PERIOD_END = '-7000-8000-000000000000';

/** Returns the time in a UUIDv7 or a ULID. Undefined for other text, and for text that is too old to be a ULID in use. */
export function timeIn(key: string, keepMs: number): number | undefined {
  if (UUID_7.test(key)) return Number.parseInt(key.slice(0, 8) + key.slice(9, 13), 16);
  if (!ULID.test(key)) return undefined;
  const timeMs = [...key.slice(0, 10).toUpperCase()].reduce((time, digit) => 32 * time + ULID_DIGITS.indexOf(digit), 0);
  return timeMs + keepMs < FIRST_EXPIRY_MS ? undefined : timeMs;
}

/** Returns whether a strict mark skips a key that has a time here, because no generator can have made it. */
export function escapesStrictMarks(key: string, timeMs: number): boolean {
  return timeMs < FIRST_ID_MS || (/[A-Z]/.test(key) && /[a-z]/.test(key)) || /^\d+$/.test(key);
}

/** Returns the length of a period. */
export function periodMsOf(keepMs: number): number {
  return keepMs + Math.min(keepMs, MARGIN_MS);
}

/** Returns the tokens of the present period and the next. Their times are the margin after their ends. */
export function periodsAt(nowMs: number, keepMs: number): readonly [string, string] {
  const periodMs = periodMsOf(keepMs);
  const marginMs = periodMs - keepMs;
  const endMs = (Math.floor(nowMs / periodMs) + 1) * periodMs;
  return [tokenOf(endMs + marginMs), tokenOf(endMs + periodMs + marginMs)];
}

/** Returns the least UUIDv7 of a time. Unlike a date, it can stand for a period of any length. */
export function tokenOf(timeMs: number): string {
  const hex = timeMs.toString(16).padStart(12, '0');
  return `${hex.slice(0, 8)}-${hex.slice(8)}${PERIOD_END}`;
}
