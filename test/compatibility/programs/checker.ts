import type { Build } from './build.ts';
import type { Program } from './program.ts';
import { type Figures, run, UNFINISHED } from './run.ts';

/** A figure that has got worse, with its values in each run. */
export interface Difference {
  readonly figure: string;
  readonly before: readonly number[];
  readonly after: readonly number[];
}

export interface Builds {
  readonly before: Build;
  readonly after: Build;
}

/** A difference must show after each of these numbers of runs. Most programs need only the first. */
const RUNS = [1, 3, 7];

/** How far a figure may rise, by the beginning of its name: a factor, and an amount on top. */
const MARGINS: readonly (readonly [RegExp, factor: number, amount: number])[] = [
  [/^ms /, 1.25, 500],
  [/^bytes /, 2, 1_000_000],
  [/^open requests/, 1.25, 100],
  [/^/, 1.1, 0],
];

/**
 * Runs a program on both builds, and returns the figures that have got worse. The earlier build's own runs measure
 * chance: the later one's median must exceed the worst of them, by the margin.
 * @param isIntended returns whether a figure may differ. It is then left out.
 */
export async function check(
  program: Program,
  builds: Builds,
  isIntended: (figure: string) => boolean = () => false,
): Promise<Difference[]> {
  const runs: Record<keyof Builds, Figures[]> = { before: [], after: [] };
  let differences: Difference[] | undefined;
  for (const count of RUNS) {
    for (let chance = runs.before.length; chance < count; chance += 1) {
      for (const side of ['before', 'after'] as const) runs[side].push(await run(program, builds[side], chance));
    }
    // A program that did not work before has nothing to lose.
    if (runs.before.some((figures) => UNFINISHED in figures)) return [];
    const valuesOf = (side: keyof Builds, figure: string) => runs[side].map((figures) => figures[figure] ?? 0);
    differences = (differences?.map(({ figure }) => figure) ?? Object.keys(runs.after[0] ?? {}))
      .map((figure) => ({ figure, before: valuesOf('before', figure), after: valuesOf('after', figure) }))
      .filter((difference) => isWorse(difference) && !isIntended(difference.figure));
    if (differences.length === 0) break;
  }
  return differences ?? [];
}

export function isWorse({ figure, before, after }: Difference): boolean {
  const [, factor = 1, amount = 0] = MARGINS.find(([name]) => name.test(figure)) ?? [];
  const median = after.toSorted((a, b) => a - b)[after.length >> 1] ?? 0;
  return median > factor * Math.max(...before) + amount;
}

export function describe({ figure, before, after }: Difference): string {
  const rangeOf = (values: readonly number[]) => [...new Set([Math.min(...values), Math.max(...values)])].join(' to ');
  return `${figure}: ${rangeOf(after)}, was ${rangeOf(before)}`;
}
