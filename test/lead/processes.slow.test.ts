import { expect, test } from 'vitest';
import { playWithProcesses } from './processes.ts';

test('real processes lead one after the other under each fault', async () => {
  const { stints, violations } = await playWithProcesses(1);
  expect(violations).toEqual([]);
  // Five of the faults end a term.
  expect(stints.length).toBeGreaterThan(5);
});
