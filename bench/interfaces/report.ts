import { median } from '../harness/median.ts';
import { table } from '../harness/report/markdown.ts';
import { LARGER } from './catalog.ts';

/** The milliseconds for a job, in each round. */
export interface Times {
  readonly stele: readonly number[];
  readonly baseline: readonly number[];
}

export interface Result {
  readonly name: string;
  readonly unit: string;
  readonly sizes: readonly [small: number, large: number];
  readonly baseline: string;
  readonly times?: readonly [small: Times, large: Times];
  /** Says why there are no times. */
  readonly failure?: string;
}

/** Allows for noise, since the growth of a linear job is close to `LARGER`. */
const GROWTH_MAX = 1.2 * LARGER;
const HEAD = ['row', 'input', 'baseline', 'ms, small', 'ms, large', 'ratio, small', 'ratio, large', 'growth'];
const LEGEND = `A ratio is the time of the baseline ÷ that of stele, so above 1 stele is faster. The milliseconds are
stele's, for one job. Growth is its time on the large input ÷ that on the small one. The input
grows ${LARGER} times, and a row above ${GROWTH_MAX} is marked.`;

/** Divides within each round, where both met the same state of the machine. */
function quotient(above: readonly number[], below: readonly number[]): number {
  return median(above.map((ms, round) => ms / (below[round] ?? Number.NaN)));
}

function lineOf({ name, unit, sizes, baseline, times }: Result) {
  const about = [name, `${sizes.map((size) => size.toLocaleString('en')).join(' and ')} ${unit}`, baseline];
  if (times === undefined) return { rank: 0, ratio: 0, cells: [...about, '', '', 'failed', 'failed', ''] };
  const ratios = times.map((one) => quotient(one.baseline, one.stele));
  const growth = quotient(times[1].stele, times[0].stele);
  const isSuperlinear = growth > GROWTH_MAX;
  const cells = [
    ...about,
    ...times.map(({ stele }) => median(stele).toLocaleString('en', { maximumSignificantDigits: 3 })),
    ...ratios.map((ratio) => ratio.toFixed(2)),
    isSuperlinear ? `**${growth.toFixed(1)}, superlinear**` : growth.toFixed(1),
  ];
  return { rank: isSuperlinear ? 1 : 2, ratio: Math.min(...ratios), cells };
}

/** Lists the failed rows, then the superlinear ones, then the others, each by its lower ratio. */
export function sweepMarkdown(results: readonly Result[]): string {
  const lines = results.map(lineOf).toSorted((a, b) => a.rank - b.rank || a.ratio - b.ratio);
  const failures = results.flatMap(({ name, failure }) =>
    failure === undefined ? [] : [`Failed, ${name}: ${failure}`],
  );
  return [
    table(
      HEAD,
      lines.map(({ cells }) => cells),
    ),
    LEGEND,
    ...failures,
  ].join('\n\n');
}
