import { expect, test } from 'vitest';
import { playWithProcesses } from './processes.ts';

test('real processes lead one after the other after a kill, a shutdown, a freeze and a cut', async () => {
  const { stints, violations } = await playWithProcesses(1, /kill|shutdown|freeze|cut/);
  expect(violations).toEqual([]);
  expect(stints.length).toBeGreaterThan(4);
});
