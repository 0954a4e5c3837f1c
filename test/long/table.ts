import { hasPassed, nameOf, type Run, runsOf } from './runs.ts';
import type { Step } from './steps.ts';

const PLACE = /(?<=<!-- long tests -->\n).*?(?=<!-- end -->)/s;

/** A step with its records. */
export interface Row {
  readonly step: Step;
  /** The name of its present source. */
  readonly source: string;
  readonly runs: readonly Run[];
  /** The last run, if it was on that source. */
  readonly present: Run | undefined;
  readonly hasPassed: boolean;
}

export function rowOf(step: Step, directory: string, source: string): Row {
  const runs = runsOf(directory, step);
  const present = runs.slice(-1).find((run) => nameOf(run) === source);
  return { step, source, runs, present, hasPassed: hasPassed(step, runs, source) };
}

/** Returns the page with these lines in its marked place. */
export function withBlock(page: string, lines: readonly string[]): string {
  if (!PLACE.test(page)) throw new Error('The page has no place for the table: <!-- long tests --> … <!-- end -->.');
  return page.replace(PLACE, () => `\n${lines.join('\n')}\n\n`);
}

/** Returns the page with one row for each step. */
export function withTable(page: string, rows: readonly Row[]): string {
  const usual = commonestOf(rows.flatMap(({ runs }) => runs.at(-1)?.versions ?? []));
  return withBlock(page, [
    `**${rows.filter((row) => row.hasPassed).length} of ${rows.length} steps have passed in full.**`,
    ...(usual === undefined ? [] : [`A step ran on ${usual}, unless its row says otherwise.`]),
    '',
    '| step | source | result | covered | seeded bugs caught | violations | minutes |',
    '| --- | --- | --- | --- | ---: | ---: | ---: |',
    ...rows.map(({ step, source, runs }) => {
      const cells = [`\`${step.name}\``, source, ...cellsOf(runs, source, usual), runs.at(-1)?.tookMinutes ?? ''];
      return `| ${cells.join(' | ')} |`;
    }),
  ]);
}

/**
 * Describes the last run of a step.
 * @param usual the versions that need no mention.
 */
export function cellsOf(runs: readonly Run[], source: string, usual = runs.at(-1)?.versions): string[] {
  const run = runs.at(-1);
  if (run === undefined) return ['not run', '', '', ''];
  const { outcome, mistakes, violations } = run;
  const failures = runs.slice(0, -1).filter((one) => one.outcome === 'failed' || one.violations).length;
  const doubts = run.doubts === undefined ? '' : `; **unexplained**: ${run.doubts.join('; ')}`;
  const result = outcome + (failures === 0 ? '' : `, after ${failures} that failed`) + doubts;
  return [
    nameOf(run) === source ? result : `not run; on ${nameOf(run)}: ${result}`,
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
