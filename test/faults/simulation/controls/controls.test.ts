import { describe, expect, it } from 'vitest';
import { sample } from '../../../support/long.ts';
import { explain } from '../report.ts';
import { attempt } from './catch.ts';
import { CONTROLS } from './controls.ts';

/** Most seeds catch a mistake that has no scenario. One that escapes this many needs a scenario: see `scene.ts`. */
const SEEDS_MAX = 12;

describe('a seeded bug is caught', () => {
  for (const control of CONTROLS.filter(({ scenario }) => scenario !== undefined)) {
    it(`by its scenario: ${control.name}`, async () => {
      const { run, honest } = await attempt(control, 1);
      expect(run.violations).not.toEqual([]);
      expect(honest && [...explain(honest)]).toEqual([]);
    });
  }

  const withoutScenario = CONTROLS.filter(({ scenario }) => scenario === undefined);
  for (const control of sample(withoutScenario, 3)) {
    it(`under random faults: ${control.name}`, async () => {
      let isCaught = false;
      for (let seed = 1; seed <= SEEDS_MAX && !isCaught; seed += 1) ({ isCaught } = await attempt(control, seed));
      expect(isCaught).toBe(true);
    });
  }
});
