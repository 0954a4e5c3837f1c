import { expect, test } from 'vitest';
import { drawOptions } from './options.ts';
import { explain } from './report.ts';
import { simulate } from './simulate.ts';

// `npm test` runs this file. The other tests of the simulation are system tests.
test.each([22, 23, 24])('a simulated cluster keeps every promise under the faults of seed %i', async (seed) => {
  const run = await simulate(drawOptions(seed));
  expect([...explain(run)]).toEqual([]);
  expect(run.calls.length).toBeGreaterThan(100);
});
