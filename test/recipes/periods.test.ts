import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { timeIn as timeForMarks } from '../../src/protocol/marks.ts';
import { escapesStrictMarks, periodsAt, timeIn, tokenOf } from '../../src/recipes/idempotent/periods.ts';

/* The recipe stores a key below a token, and relies on the members' marks to read the same time in that token. */

const YEAR_MS = 365 * 86_400_000;
const keeps = fc.oneof(fc.integer({ min: 1_000, max: YEAR_MS }), fc.constant(30 * YEAR_MS));
const uuids = ['a-f\\d', 'A-F\\d', 'a-fA-F\\d', '\\d'].map(
  (digit) => `0[0-4][${digit}]{6}-[${digit}]{4}-7[${digit}]{3}-[89][${digit}]{3}-[${digit}]{12}`,
);
const ulids = ['A-HJKMNP-TV-Z\\d', 'a-hjkmnp-tv-z\\d', 'A-Ha-h\\d', '\\d'].map((digit) => `0[0-4][${digit}]{24}`);
const keys = fc.oneof(...[...uuids, ...ulids].map((form) => fc.stringMatching(new RegExp(`^${form}$`))));

test('a mark reads the time that the recipe reads in a key, unless the recipe knows that a strict one does not', async () => {
  const seen = { read: 0, escaped: 0 };
  const property = fc.property(keys, keeps, (key, keepMs) => {
    const timeMs = timeIn(key, keepMs);
    if (timeMs === undefined) return;
    const escapes = escapesStrictMarks(key, timeMs);
    seen[escapes ? 'escaped' : 'read'] += 1;
    expect([timeForMarks(key, false), timeForMarks(key, true)]).toEqual([timeMs, escapes ? undefined : timeMs]);
  });
  await fc.assert(property, { seed: 1, numRuns: 3_000 });
  expect(Math.min(seen.read, seen.escaped)).toBeGreaterThan(300);
});

test('a strict mark reads the tokens that the recipe makes', async () => {
  const times = fc.integer({ min: Date.UTC(2024, 0), max: Date.UTC(2200, 0) });
  const property = fc.property(times, keeps, (nowMs, keepMs) => {
    expect(timeForMarks(tokenOf(nowMs), true)).toBe(nowMs);
    for (const token of periodsAt(nowMs, keepMs)) expect(timeForMarks(token, true)).toBeGreaterThan(nowMs);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});
