import { expect, test } from 'vitest';
import { withIdempotencyKey } from '../../../src/recipes/index.ts';
import { sample } from '../../support/long.ts';
import { caught, FAULTS, mustNotRun, NOTHING_STARTED, startWorld } from './outage.ts';

test.each(sample(FAULTS, 1))('the result is written although %s went down', async (fault) => {
  const { registers, other, begin } = await startWorld(fault);
  expect(await withIdempotencyKey(registers, 'key', () => begin(2).then(() => 'paid'))).toBe('paid');
  expect(await withIdempotencyKey(other, 'key', mustNotRun)).toBe('paid');
});

test.each(sample(FAULTS.toReversed(), 1))('the next call writes it if %s stayed down for long', async (fault) => {
  const { registers, other, begin, end } = await startWorld(fault);
  const error = await caught(withIdempotencyKey(registers, 'key', () => begin().then(() => 'paid')));
  expect(error).toMatchObject({ code: 'STELE_UNKNOWN', isRetryable: true });
  expect(String(error)).not.toMatch(NOTHING_STARTED);
  await end();
  for (const from of [registers, other]) expect(await withIdempotencyKey(from, 'key', mustNotRun)).toBe('paid');
});
