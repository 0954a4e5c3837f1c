import { amounts } from './findings.ts';
import type { Run } from './runs.ts';
import { type Row, withBlock } from './table.ts';

/** The tools, each with the names of its steps. A step belongs to the first that matches. */
const TOOLS: readonly (readonly [title: string, steps: RegExp])[] = [
  ['[Exhaustive search](#exhaustive-search)', /^explore/],
  ['[Simulation](#simulation)', /^simulate/],
  ['[Power cuts](#power-cuts)', /^power-cut/],
  ['[Salvage](#the-operators-tools)', /^salvage/],
  ['[Torture](#torture)', /^torture/],
  ['[Mutation testing](#mutation-testing)', /^mutate/],
  ['The middleware and [`lead`](#the-recipe-lead)', /^(middleware|lead)/],
  ['Speed', /^speed/],
  ['Upgrades, versions, alerts and deployments', /./],
];

/** Returns the page with one row for each tool. Only runs on the present source count. */
export function withSummary(page: string, rows: readonly Row[]): string {
  const lines = TOOLS.map((tool) => {
    const own = rows.filter(({ step }) => TOOLS.find(([, names]) => names.test(step.name)) === tool);
    const runs = own.flatMap(({ present }) => present ?? []);
    const failed = runs.filter(({ outcome }) => outcome === 'failed').length;
    const passed = `${own.filter(({ hasPassed }) => hasPassed).length} of ${own.length}`;
    const sum = (amountOf: (run: Run) => number | undefined) =>
      runs.reduce((all, run) => all + (amountOf(run) ?? 0), 0);
    const planted = sum(({ mistakes }) => mistakes?.planted);
    const cells = [
      tool[0],
      failed === 0 ? passed : `${passed}; **${failed} failed**`,
      runs.length === 0 ? 'not run on this source' : totalsOf(runs),
      planted === 0 ? '' : `${sum(({ mistakes }) => mistakes?.caught)} of ${planted}`,
    ];
    return `| ${cells.join(' | ')} |`;
  });
  return withBlock(page, [
    '| tool | steps passed | covered | seeded bugs caught |',
    '| --- | ---: | --- | ---: |',
    ...lines,
  ]);
}

/** Adds up the amounts that some runs have covered, by their units. */
function totalsOf(runs: readonly Run[]): string {
  const totals = new Map<string, number>();
  for (const words of runs.flatMap(({ covered }) => covered.split(', '))) {
    const [, amount = '', unit] = /^([\d,]+) (?!seeded bugs)(.*)/.exec(words) ?? [];
    if (unit !== undefined) totals.set(unit, (totals.get(unit) ?? 0) + Number(amount.replaceAll(',', '')));
  }
  return amounts(Object.fromEntries(totals));
}
