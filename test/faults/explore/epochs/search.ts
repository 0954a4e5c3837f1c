import { breadthFirst, eventsOf, type Found, type Limits } from '../breadth-first.ts';
import type { ModelConfig } from './config.ts';
import { Model } from './model.ts';
import { type Rules, SHIPPED } from './rules.ts';
import type { Tell } from './steps.ts';

export interface Report extends Found<Tell> {
  /** The shortest way to the violation, in words; empty if there is none. */
  readonly story: readonly string[];
}

/** Searches a model configuration of several epochs. */
export function search(config: ModelConfig, limits: Limits, rules: Rules = SHIPPED): Report {
  const model = new Model(config, rules);
  const found = breadthFirst(model, limits);
  const events = found.violation === undefined ? [] : eventsOf(model, found.violation);
  return { ...found, story: events.map((tell) => tell()) };
}
