import { type Rules, SHIPPED } from './rules.ts';
import type { WorldSpec } from './world.ts';

/** One change to the rules that must lead to a broken promise, and a world that is large enough to show it. */
export interface Control<AllRules = Rules, World = WorldSpec> {
  readonly title: string;
  readonly rules: AllRules;
  readonly world: World;
}

/** Returns a function that makes controls by changing some of the shipped rules of a model. */
export function controlMaker<AllRules, World>(shipped: AllRules) {
  return (title: string, world: World, changed: Partial<AllRules>): Control<AllRules, World> => ({
    title,
    world,
    rules: { ...shipped, ...changed },
  });
}

export const control = controlMaker<Rules, WorldSpec>(SHIPPED);
