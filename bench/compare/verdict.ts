import { median } from '../harness/median.ts';
import { table, times } from '../harness/report/markdown.ts';
import { hasFailed } from '../release/results.ts';
import { cellOf } from '../release/tables.ts';

/** The share by which a median may be worse. */
const TOLERANCE = 0.1;

/** The samples of one figure, for both builds. A build that failed has none. */
export interface Comparison {
  readonly name: string;
  readonly better: 'higher' | 'lower';
  readonly stele: readonly number[];
  readonly before: readonly number[];
  /** Lets the figure be worse by up to a share. The report still lists it. */
  readonly tradeOff?: { readonly shareMax: number; readonly why: string } | undefined;
}

type Verdict = 'better' | 'level' | 'trade-off' | 'WORSE' | 'FAILED';

/** Two builds differ if their medians do by more than the tolerance, and their ranges do not overlap. */
export function verdictOn({ better, stele, before, tradeOff }: Comparison): Verdict {
  if (hasFailed(stele) || hasFailed(before)) return 'FAILED';
  const change = median(stele) - median(before);
  const areApart = Math.min(...stele) > Math.max(...before) || Math.max(...stele) < Math.min(...before);
  if (!areApart || Math.abs(change) <= TOLERANCE * median(before)) return 'level';
  if (better === (change > 0 ? 'higher' : 'lower')) return 'better';
  return Math.abs(change) <= (tradeOff?.shareMax ?? 0) * median(before) ? 'trade-off' : 'WORSE';
}

export function isProblem(comparison: Comparison): boolean {
  return ['WORSE', 'FAILED'].includes(verdictOn(comparison));
}

/** Returns a table of all figures, followed by a list of the problems. */
export function reportOn(all: readonly Comparison[]): string {
  const ratioOf = ({ stele, before }: Comparison) => times(median(stele) / median(before));
  const lines = all.map((one) => [one.name, cellOf(one.stele), cellOf(one.before), ratioOf(one), verdictOn(one)]);
  const problems = all.filter(isProblem).map((one) => `- ${verdictOn(one)} ${one.name}: ${ratioOf(one)}`);
  const traded = all
    .filter((one) => verdictOn(one) === 'trade-off')
    .map((one) => `- trade-off ${one.name}: ${ratioOf(one)}. ${one.tradeOff?.why}`);
  const summary = `Figures compared: ${all.length}. Worse or failed: ${problems.length}.`;
  return [table(['', 'stele', 'before', 'ratio', ''], lines), '', summary, ...problems, ...traded, ''].join('\n');
}
