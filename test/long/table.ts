import { hasPassed, type Run, runsOf } from './runs.ts';
import type { Step } from './steps.ts';

const PLACE = /(?<=<!-- long tests -->\n).*?(?=<!-- end -->)/s;

/** Returns the page with a new table of results. */
export function withTable(page: string, steps: readonly Step[], directory: string, tree: string): string {
  if (!PLACE.test(page)) throw new Error('The page has no place for the table: <!-- long tests --> … <!-- end -->.');
  const rows = steps.map((step) => ({ step, runs: runsOf(directory, step) }));
  const passed = rows.filter(({ step, runs }) => hasPassed(step, runs, tree)).length;
  const usual = commonestOf(rows.flatMap(({ runs }) => runs.at(-1)?.versions ?? []));
  const lines = [
    `**${passed} of ${steps.length} steps have passed in full** on the \`src/\` whose git tree is ${tree}.`,
    ...(usual === undefined ? [] : [`A step ran on ${usual}, unless its row says otherwise.`]),
    '',
    '| step | result | covered | planted mistakes caught | violations |',
    '| --- | --- | --- | ---: | ---: |',
    ...rows.map(({ step, runs }) => `| \`${step.name}\` | ${cellsOf(runs, tree, usual).join(' | ')} |`),
  ];
  return page.replace(PLACE, () => `\n${lines.join('\n')}\n\n`);
}

/**
 * Describes the last run of a step.
 * @param usual the versions that need no mention.
 */
export function cellsOf(runs: readonly Run[], tree: string, usual = runs.at(-1)?.versions): string[] {
  const run = runs.at(-1);
  if (run === undefined) return ['not run', '', '', ''];
  const { outcome, mistakes, violations } = run;
  const failures = runs.slice(0, -1).filter((one) => one.outcome === 'failed' || one.violations).length;
  const result = outcome + (failures === 0 ? '' : `, after ${failures} that failed`);
  return [
    run.tree === tree ? result : `not run; on another \`src/\`: ${result}`,
    coverageOf(run, usual),
    mistakes?.planted ? `${mistakes.caught} of ${mistakes.planted}` : '',
    // A run that ended badly may have had violations that it did not print.
    violations === 0 && outcome !== 'passed' ? 'unknown' : `${violations ?? ''}`,
  ];
}

function coverageOf({ outcome, minutes, seed, covered, versions }: Run, usual: string | undefined): string {
  const extent = minutes !== undefined && outcome === 'passed' ? `${minutes} min from seed ${seed}: ` : '';
  return extent + covered + (covered === '' || versions === usual ? '' : `, on ${versions}`);
}

function commonestOf(all: readonly string[]): string | undefined {
  const countOf = (one: string) => all.filter((other) => other === one).length;
  return all.toSorted((a, b) => countOf(b) - countOf(a))[0];
}
