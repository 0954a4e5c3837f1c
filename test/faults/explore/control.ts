import type { ModelConfig } from './config.ts';
import { type Rules, SHIPPED } from './rules.ts';

/** One change to the rules that must lead to a broken promise, and a model configuration that is large enough to show it. */
export interface Control<AllRules = Rules, Model = ModelConfig> {
  readonly title: string;
  readonly rules: AllRules;
  readonly config: Model;
}

/** Returns a function that makes controls by changing some of the shipped rules of a model. */
export function controlMaker<AllRules, Model>(shipped: AllRules) {
  return (title: string, config: Model, changed: Partial<AllRules>): Control<AllRules, Model> => ({
    title,
    config,
    rules: { ...shipped, ...changed },
  });
}

export const control = controlMaker<Rules, ModelConfig>(SHIPPED);
