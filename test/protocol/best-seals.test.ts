import { expect, test } from 'vitest';
import { bestSeals, type Seal } from '../../src/protocol/epochs.ts';

const COMMIT = 100_000;

/** Stores a, b and so on, each of which has followed all others except for this many commits. */
function sealsOf(...lags: readonly number[]): readonly Seal[] {
  const ids = lags.map((_, at) => 'abcde'.charAt(at));
  return ids.map((storeId, at) => {
    const commit = COMMIT - (lags[at] ?? 0);
    return { member: storeId, storeId, commit: COMMIT, follows: ids.map((other) => ({ storeId: other, commit })) };
  });
}

const idsOf = (seals: readonly Seal[]) => seals.map(({ storeId }) => storeId).join('');
const isMajority = (seals: readonly Seal[]) => seals.length >= 3;

test.each([
  { lags: [0, 0, 0, 0, 0], best: 'abcde' },
  { lags: [0, 300, 20, 900, 5], best: 'abcde' },
  { lags: [50_000, 0, 0, 0, 0], best: 'bcde' },
  { lags: [0, 50_000, 0, 50_000, 0], best: 'ace' },
  { lags: [0, 90_000, 10_000, 50_000, 0], best: 'ace' },
  { lags: [0, 0, 50_000], best: 'abc' },
])('the seals that count with lags of $lags are $best', ({ lags, best }) => {
  expect(idsOf(bestSeals(sealsOf(...lags), isMajority))).toBe(best);
});

test('a lagging store counts if the others are not enough without it', () => {
  const needsLast = (seals: readonly Seal[]) => isMajority(seals) && idsOf(seals).includes('e');
  expect(idsOf(bestSeals(sealsOf(0, 0, 0, 0, 50_000), needsLast))).toContain('e');
});
