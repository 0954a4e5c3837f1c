import { expect } from 'vitest';
import { SteadyDice } from '../../../page/simulated/steady-dice.ts';
import { assemble } from './assemble.ts';
import type { Options } from './options.ts';
import { QUIET, Scene } from './scene.ts';
import { Timeline } from './timeline.ts';
import type { SeededBug } from './world.ts';

/** Builds a cluster for a script that needs no audit. That of `play` takes far longer than such a script. */
export function stage(world: Partial<Options>, mistake: SeededBug = {}) {
  const options = { ...QUIET, seed: 1, ...world };
  const dice = new SteadyDice(options.seed);
  const assembled = assemble({ options, mistake, timeline: new Timeline(), dice });
  return { ...assembled, scene: new Scene(assembled, dice.fork()) };
}

/** Starts a cluster, and returns what a script measures in it. */
export async function measure<Result>(
  world: Partial<Options>,
  script: (scene: Scene) => Promise<Result>,
  mistake: SeededBug = {},
): Promise<Result> {
  const { scene, violations } = stage(world, mistake);
  await scene.start();
  const result = await script(scene);
  expect(violations).toEqual([]);
  return result;
}
