import { breadthFirst, type Found, type Limits } from './breadth-first.ts';
import type { ModelConfig } from './config.ts';
import type { Event } from './events.ts';
import { lateReplyCounted } from './late.ts';
import { Model } from './model.ts';
import { type Rules, SHIPPED } from './rules.ts';

export interface Report extends Found<Event> {
  readonly model: Model;
}

/** Searches a model configuration of one epoch, and then that late replies count for nothing there. */
export function search(config: ModelConfig, limits: Limits, rules: Rules = SHIPPED): Report {
  const model = new Model(config, rules);
  const found = breadthFirst(model, limits);
  const late = config.lateReplies || found.violation !== undefined ? undefined : lateReplyCounted(model, rules);
  const violation = late === undefined ? found.violation : { what: late, path: [], last: undefined };
  return { ...found, model, violation };
}
