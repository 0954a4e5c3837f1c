import { describe, expect, test } from 'vitest';
import { agreedTime, movedMark, periodIn, stepOf, timeIn } from '../../src/protocol/marks.ts';

const HOUR_MS = 3_600_000;

test.each(['018f3c1e-7a2b-7c3d-8e4f-0123456789ab', '01HX7ZZZZZ0000000000000000', '2026-11-01'])(
  'a token has the time of %s only if it has nothing around it',
  (token) => {
    expect(
      [token, `0${token}`, `x${token}`, `${token}0`, `${token}T`].map((one) => timeIn(one, true) !== undefined),
    ).toEqual([true, false, false, false, false]);
  },
);

test('a month lasts to its end, and dates begin in 1970', () => {
  expect(periodIn('1970-01')).toEqual({ startMs: 0, endMs: 31 * 24 * HOUR_MS });
  expect(periodIn('1969-12')).toBeUndefined();
});

test('the agreed time is the latest that a majority of all members has reached', () => {
  expect(agreedTime([5, 900, 70], 3)).toBe(70);
  expect(agreedTime([5, 900, 70], 5)).toBe(5);
  expect(agreedTime([900], 3)).toBeUndefined();
});

test('a mark moves by a tenth of its keep, but by a second at least and an hour at most', () => {
  expect([2_000, 50_000, 100 * HOUR_MS].map(stepOf)).toEqual([1_000, 5_000, HOUR_MS]);
});

describe('a mark', () => {
  const MARK = { beforeMs: 100_000, keepMs: 10_000, restedMs: 1_000 };

  test('moves to its keep before the agreed time, once that is a whole step', () => {
    expect([110_999, 111_000].map((agreedMs) => movedMark(MARK, agreedMs))).toEqual([undefined, 101_000]);
  });

  test('rests for a step between moves, or for a minute if a step is longer', () => {
    expect(movedMark({ ...MARK, restedMs: 999 }, 111_000)).toBeUndefined();
    expect(movedMark({ beforeMs: 0, keepMs: HOUR_MS, restedMs: 60_000 }, 2 * HOUR_MS)).toBe(75_000);
  });

  test('moves a quarter faster than time at most, however far the clocks jump', () => {
    expect(movedMark({ ...MARK, restedMs: 1_001 }, 1e12)).toBe(101_251);
  });
});
