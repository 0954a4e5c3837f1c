import { problemWithPattern } from '../../contract/patterns.ts';
import type { Retirement } from '../../contract/retirement.ts';
import { coverOf } from '../../contract/retirement.ts';
import type { RetirePreview } from '../outcomes.ts';

const EXAMPLES_MAX = 10;

/** Counts the decided registers that a rule covers, by the clock of this machine. */
export async function previewOf(
  rule: Retirement,
  list: (pattern: string) => AsyncIterable<string>,
): Promise<RetirePreview> {
  const covers = coverOf(rule, Date.now());
  const examples: string[] = [];
  let covered = 0;
  for (const pattern of patternsOf(rule)) {
    for await (const name of list(pattern)) {
      if (!covers(name)) continue;
      covered += 1;
      if (examples.length < EXAMPLES_MAX) examples.push(name);
    }
  }
  return { covered, examples };
}

function patternsOf({ kind, name }: Retirement): readonly string[] {
  // The longest names have no room for names below them.
  const below = problemWithPattern(`${name}.>`) === undefined ? [`${name}.>`] : [];
  return kind === 'name' ? [name, ...below] : below;
}
