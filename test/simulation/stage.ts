import { expect } from 'vitest';
import { SteadyDice } from '../../page/simulated/steady-dice.ts';
import { assemble } from './assemble.ts';
import type { Options } from './options.ts';
import { QUIET, Scene } from './scene.ts';
import { Timeline } from './timeline.ts';
import type { Mistake } from './world.ts';

/** Starts a cluster, and returns what a script measures in it. There is no audit, which would take far longer. */
export async function measure<Result>(
  world: Partial<Options>,
  script: (scene: Scene) => Promise<Result>,
  mistake: Mistake = {},
): Promise<Result> {
  const options = { ...QUIET, seed: 1, ...world };
  const dice = new SteadyDice(options.seed);
  const assembled = assemble({ options, mistake, timeline: new Timeline(), dice });
  const scene = new Scene(assembled, dice.fork());
  await scene.start();
  const result = await script(scene);
  expect(assembled.violations).toEqual([]);
  return result;
}
