import { outcomeOf, type Run, runsOf, type Source } from './runs.ts';
import type { Step } from './steps.ts';

const PLACE = /(?<=<!-- long tests -->\n).*?(?=<!-- end -->)/s;

/** Returns the page with a new table of results. */
export function withTable(page: string, steps: readonly Step[], directory: string, source: Source): string {
  if (!PLACE.test(page)) throw new Error('The page has no place for the table: <!-- long tests --> … <!-- end -->.');
  const lines = [
    `These results are for the \`src/\` of commit ${source.commit}, whose git tree is ${source.tree}.`,
    '',
    '| step | result | covered | planted mistakes caught | violations | ran on |',
    '| --- | --- | --- | ---: | ---: | --- |',
    ...steps.map((step) => `| \`${step.name}\` | ${cellsOf(step, runsOf(directory, step), source).join(' | ')} |`),
  ];
  return page.replace(PLACE, () => `\n${lines.join('\n')}\n\n`);
}

/** Describes the last run on this source, or else the last one on any. */
export function cellsOf(step: Step, runs: readonly Run[], { tree }: Source): string[] {
  const run = runs.findLast((one) => one.tree === tree) ?? runs.at(-1);
  if (run === undefined) return ['not run', '', '', '', ''];
  const failures = runs.filter((one) => one !== run && one.tree === run.tree && outcomeOf(step, one) === 'failed');
  const result = outcomeOf(step, run) + (failures.length === 0 ? '' : `, after ${failures.length} that failed`);
  const versions = /^With Node v(\S+) and nats-server: v(\S+)/m.exec(run.output);
  return [
    run.tree === tree ? result : `not run; on another \`src/\`: ${result}`,
    ...findingsOf(step, run),
    run.commit + (versions === null ? '' : `, Node ${versions[1]}, NATS ${versions[2]}`),
  ];
}

function findingsOf(step: Step, run: Run): string[] {
  const { covered, mistakes, violations } = step.read(run.output);
  const hasPassed = outcomeOf(step, run) === 'passed';
  // A fixed description, which is not read from the output, holds only for a run that has passed.
  const shown = hasPassed || step.read('').covered === '' ? covered : '';
  return [
    step.isTimed && hasPassed ? `${run.minutes} min from seed ${run.seed}: ${shown}` : shown,
    mistakes?.planted ? `${mistakes.caught} of ${mistakes.planted}` : '',
    // A run that ended badly may have had violations that it did not print.
    violations === 0 && !hasPassed ? 'unknown' : `${violations ?? ''}`,
  ];
}
