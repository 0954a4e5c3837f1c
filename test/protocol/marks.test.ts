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

test.each([
  ['a padded number', '00000000000000000000000017', false],
  ['a number of 26 digits', '02000000000000000000000017', false],
  ['128 bits in base 32', '00F3K9ZQ7M2XW4T8B6N1R5V0CD', false],
  ['an id in mixed case', '01HX7ZzZZZ0000000000000000', false],
  ['a UUIDv7 of the last moment of 2015', '0151fa7b-dbff-7000-8000-000000000000', false],
  ['a UUIDv7 of the first moment of 2016', '0151fa7b-dc00-7000-8000-000000000000', true],
  ['a UUIDv7 without a letter', '01900000-0000-7000-8000-000000000000', true],
  ['a ULID of 2016', '01ARZ3NDEKTSV4RRFFQ69G5FAV', true],
  ['a ULID in lower case', '01arz3ndektsv4rrffq69g5fav', true],
  ['a month of 1970', '1970-01', true],
])('%s has a time for the wider marks, and for a strict one only if it is genuine', (_, token, isGenuine) => {
  expect(timeIn(token, false)).toBeTypeOf('number');
  expect(timeIn(token, true)).toBe(isGenuine ? timeIn(token, false) : undefined);
});

test('a token that only ends in a UUIDv7 has no time', () => {
  expect(timeIn('a01900000-0000-7000-8000-000000000000', false)).toBeUndefined();
});

test('a month lasts to its end, and dates begin in 1970', () => {
  expect(periodIn('1970-01')).toEqual({ startMs: 0, endMs: 31 * 24 * HOUR_MS });
  expect(periodIn('1969-12')).toBeUndefined();
});

test('the agreed time is the latest that a majority of all members has reached', () => {
  expect(agreedTime([5, 900, 70], 3)).toBe(70);
  expect(agreedTime([5, 900, 70], 5)).toBe(5);
  expect(agreedTime([900], 3)).toBeUndefined();
});

test('a step is a tenth of the keep, rounded up, and divides every longer step', () => {
  const keepsS = [9, 10, 50, 51, 600, 1_800, 3_600, 7_200, 7_201, 1e6];
  const stepsS = keepsS.map((seconds) => stepOf(1_000 * seconds) / 1_000);
  expect(stepsS).toEqual([1, 5, 5, 15, 60, 180, 360, 720, 3_600, 3_600]);
  expect(stepsS.filter((step, at) => step % (stepsS[at - 1] ?? 1) !== 0)).toEqual([]);
});

describe('a mark', () => {
  const MARK = { beforeMs: 100_000, keepMs: 10_000, restedMs: 4_000 };

  test('moves when the agreed time passes a multiple of its step, wherever it was before', () => {
    expect([114_999, 115_000].map((agreedMs) => movedMark(MARK, agreedMs))).toEqual([undefined, 105_000]);
    expect(movedMark({ ...MARK, beforeMs: 104_000 }, 119_999)).toBe(105_000);
  });

  test('that lags rests for a step between moves, or for a minute if a step is longer', () => {
    expect([4_999, 5_000].map((restedMs) => movedMark({ ...MARK, restedMs }, 1e6))).toEqual([undefined, 106_250]);
    expect(movedMark({ beforeMs: 0, keepMs: HOUR_MS, restedMs: 60_000 }, 2 * HOUR_MS)).toBe(75_000);
  });

  test('moves a quarter faster than time at most, however far the clocks jump', () => {
    expect(movedMark({ ...MARK, restedMs: 3_999 }, 115_000)).toBeUndefined();
    expect(movedMark({ ...MARK, restedMs: 5_001 }, 1e12)).toBe(106_251);
  });
});
