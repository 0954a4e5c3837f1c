import type { Found, Limits } from '../breadth-first.ts';
import { StateTable } from '../table.ts';
import { violationIn } from './checker.ts';
import { emptyDisk, type ModelConfig, type Rules, SHIPPED } from './config.ts';
import { Parts, type State } from './parts.ts';
import { Steps } from './steps.ts';

export interface Report extends Found<string> {
  /** The shortest way to the violation, in words; empty if there is none. */
  readonly story: readonly string[];
}

/** Searches a model configuration breadth first. Unlike `breadthFirst`, it awaits its steps, because the shipped classes are asynchronous. */
export async function search(spec: ModelConfig, limits: Limits, rules: Rules = SHIPPED): Promise<Report> {
  const startedMs = limits.now();
  const parts = new Parts();
  const disks = [...new Set(spec.epochs.join(''))].map((member) => emptyDisk(spec, member));
  const initial: State = { disks, copies: disks.map(() => null), truth: { choices: [], winner: null } };
  const table = new StateTable(2 * disks.length + 1);
  const stepsFrom = (index: number) => new Steps(spec, rules, parts, parts.unpack(table.at(index))).all();
  let [index, transitions] = [0, 0];
  let what: string | undefined;
  table.add(parts.pack(initial), -1);
  for (; index < table.size && table.size <= limits.statesMax; index += 1) {
    what = await violationIn(parts.unpack(table.at(index)), rules, parts);
    if (what !== undefined) break;
    const steps = await stepsFrom(index);
    transitions += steps.length;
    for (const [next] of steps) table.add(parts.pack(next), index);
  }
  const story: string[] = [];
  for (let at = Math.min(index, table.size - 1); at > 0; at = table.parentOf(at)) {
    const target = `${table.at(at)}`;
    const [, told = ''] =
      (await stepsFrom(table.parentOf(at))).find(([next]) => `${parts.pack(next)}` === target) ?? [];
    story.unshift(told);
  }
  return {
    states: table.size,
    transitions,
    depth: story.length,
    tookMs: limits.now() - startedMs,
    complete: index === table.size,
    violation: what === undefined ? undefined : { what, path: [], last: undefined },
    story: what === undefined ? [] : [...story, what],
  };
}
