import { majority } from '../../../../src/protocol/quorum.ts';
import type { ModelConfig } from './config.ts';
import { Model } from './model.ts';
import type { Rules } from './rules.ts';
import type { Tell } from './steps.ts';

/** What came of a search for states from which there is no way on. */
export interface Progress {
  readonly states: number;
  readonly stuck: number;
  /** The shortest way to one of them, in words. */
  readonly story: readonly string[];
}

interface Reached {
  readonly state: Int32Array;
  /** The states that lead here, beginning with the one from which it was reached first. */
  readonly from: number[];
  readonly tell: Tell;
}

/** Looks from every state whether a majority of the last epoch may still come to vote there. */
export function progressOf(config: ModelConfig, rules: Rules): Progress {
  const model = new Model(config, rules);
  const reached = everyState(model);
  const good = new Set<number>();
  for (const [at, { state }] of reached.entries()) if (isServing(model, state, config.epochs.length - 1)) good.add(at);
  for (const at of good) for (const before of reached[at]?.from ?? []) good.add(before);
  const stuck = reached.flatMap((_, at) => (good.has(at) ? [] : [at]));
  const story: string[] = [];
  for (let at = stuck[0] ?? 0; at > 0; at = reached[at]?.from[0] ?? 0) story.unshift(reached[at]?.tell() ?? '');
  return { states: reached.length, stuck: stuck.length, story };
}

function everyState(model: Model): readonly Reached[] {
  const reached: Reached[] = [{ state: model.initial(), from: [], tell: () => 'the world begins' }];
  const numbers = new Map([[model.initial().join(), 0]]);
  for (const [from, { state }] of reached.entries()) {
    model.expand(state, {
      next(next, tell) {
        const key = next.join();
        const number = numbers.get(key);
        if (number !== undefined) reached[number]?.from.push(from);
        else numbers.set(key, reached.push({ state: next.slice(), from: [from], tell }) - 1);
      },
      broken(what) {
        throw new Error(what);
      },
    });
  }
  return reached;
}

function isServing({ tables }: Model, state: Int32Array, epoch: number): boolean {
  const replicas = tables.chosenIn(state, epoch)?.replicas ?? [];
  const active = replicas.filter(
    ({ storeId }) => tables.storeIn(state, storeId).epoch === epoch && tables.isThere(state, storeId),
  );
  return replicas.length > 0 && active.length >= majority(replicas.length);
}
