import { median } from '../harness/median.ts';
import { table, times } from '../harness/report/markdown.ts';
import { hasFailed } from '../release/results.ts';
import { cellOf } from '../release/tables.ts';

/** The share by which a median may be worse. */
const TOLERANCE = 0.1;
/** Equal builds exceed this many standard deviations once in a hundred figures. */
const DEVIATIONS_BY_CHANCE = 2.33;

/** The samples of one figure, for both builds. A build that failed has none. */
export interface Comparison {
  readonly name: string;
  readonly better: 'higher' | 'lower';
  readonly stele: readonly number[];
  readonly before: readonly number[];
}

type Verdict = 'better' | 'level' | 'inconclusive' | 'WORSE' | 'FAILED';

/** A median beyond the tolerance is never level if it is worse. It is inconclusive while chance can explain it. */
export function verdictOn({ better, stele, before }: Comparison): Verdict {
  if (hasFailed(stele) || hasFailed(before)) return 'FAILED';
  const change = median(stele) - median(before);
  if (Math.abs(change) <= TOLERANCE * median(before)) return 'level';
  const isClear = change > 0 ? isClearlyAbove(stele, before) : isClearlyAbove(before, stele);
  if (better === (change > 0 ? 'higher' : 'lower')) return isClear ? 'better' : 'level';
  return isClear ? 'WORSE' : 'inconclusive';
}

/** Returns whether the ranges are apart, or the Mann-Whitney test finds the first samples higher. */
function isClearlyAbove(high: readonly number[], low: readonly number[]): boolean {
  const pairs = high.length * low.length;
  const above = high.flatMap((one) => low.filter((other) => one > other)).length;
  const deviation = Math.sqrt((pairs * (high.length + low.length + 1)) / 12);
  return above === pairs || above > pairs / 2 + DEVIATIONS_BY_CHANCE * deviation;
}

/** Measures once more if a figure is inconclusive, and adds the new samples to it. No sample is dropped. */
export async function withSecondLook(
  figures: readonly Comparison[],
  measureAgain: () => Promise<readonly Comparison[]>,
): Promise<readonly Comparison[]> {
  if (!figures.some(isInconclusive)) return figures;
  const again = await measureAgain();
  return figures.map((figure, at) => {
    const more = again[at] as Comparison;
    if (verdictOn(more) === 'FAILED') return more;
    if (!isInconclusive(figure)) return figure;
    return { ...figure, stele: [...figure.stele, ...more.stele], before: [...figure.before, ...more.before] };
  });
}

function isInconclusive(comparison: Comparison): boolean {
  return verdictOn(comparison) === 'inconclusive';
}

export function isProblem(comparison: Comparison): boolean {
  return ['WORSE', 'FAILED'].includes(verdictOn(comparison));
}

/** Returns a table of all figures, followed by a list of the problems and the inconclusive figures. */
export function reportOn(all: readonly Comparison[]): string {
  const ratioOf = ({ stele, before }: Comparison) => times(median(stele) / median(before));
  const lines = all.map((one) => [one.name, cellOf(one.stele), cellOf(one.before), ratioOf(one), verdictOn(one)]);
  const problems = all.filter(isProblem);
  const listed = [...problems, ...all.filter(isInconclusive)].map(
    (one) => `- ${verdictOn(one)} ${one.name}: ${ratioOf(one)}`,
  );
  const summary = `Figures compared: ${all.length}. Worse or failed: ${problems.length}.`;
  return [table(['', 'stele', 'before', 'ratio', ''], lines), '', summary, ...listed, ''].join('\n');
}
