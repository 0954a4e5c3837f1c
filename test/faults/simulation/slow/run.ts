import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { Dice } from '../dice.ts';
import { play, type Scenario } from '../scene.ts';
import type { Run } from '../simulate.ts';
import { PaceChecker } from './pace-checker.ts';
import { type Conditions, drawConditions, slowDown } from './slowness.ts';

/** The default settings, and messages that keep their order. */
export const AS_SHIPPED = { settings: DEFAULT_SETTINGS, jitterMs: 0 };

/** Runs a cluster whose members stay slow. Equal seeds give equal runs. */
export function simulateSlowness(seed: number, hasRegions = false): Promise<Run> {
  const dice = new Dice(seed ^ 0x510e);
  const conditions = drawConditions(dice);
  const world = { seed, members: conditions.length, ...AS_SHIPPED };
  const spread = hasRegions ? { ...world, regions: 3, wayMs: [30, 30] as const } : world;
  return play(underSlowness(conditions), spread, {}, dice.fork());
}

/** A healthy cluster becomes slow, and its clients go on. */
export function underSlowness(conditions: Conditions): Scenario {
  return async (scene) => {
    const { world } = scene;
    await scene.start();
    const ends = conditions.map((condition, at) => {
      const host = scene.host(`n${at + 1}`);
      if (condition === 'dead') host.vanish();
      return slowDown(world, host, condition === 'dead' ? {} : condition);
    });
    await new PaceChecker(world, new Dice(world.options.seed ^ 0x9ace), conditions).expectPace();
    for (const end of ends) end();
  };
}
