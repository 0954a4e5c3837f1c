import { test } from 'vitest';

/* CI leaves out the longest repetitions. `npm run test:long` runs every test file that imports this one in full. */

export const IS_LONG = process.env.LONG_TESTS === '1';

/** A test that only a long run includes. */
export const longTest = test.runIf(IS_LONG);

/** Returns `count` evenly spaced cases, beginning with the first, or all of them in a long run. */
export function sample<Case>(cases: readonly Case[], count: number): Case[] {
  return cases.filter((_, index) => IS_LONG || (index * count) % cases.length < count);
}
