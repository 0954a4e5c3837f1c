import type { Extent } from '../options.ts';
import type { Cell } from '../turns.ts';
import { cellOf, middleOf, ratioOf } from './figures.ts';
import { figure, table, times } from './markdown.ts';
import type { Row } from './peers-report.ts';
import { failureLines } from './tables.ts';

const MIB_BYTES = 1_048_576;
const HEAD = [
  '',
  'in flight',
  'a second',
  'p50 ms',
  'p99 ms',
  'stele’s rate ÷',
  'stele’s p99 ÷',
  'peak MiB',
  'repeats',
];

/** The figures of one load. */
export interface LargeFigures {
  readonly title: string;
  /** The memory is that of the largest replica, since its start. */
  readonly contenders: readonly (Row & { readonly peakMemoryBytes: number })[];
  readonly missing: readonly string[];
  readonly cells: readonly Cell[];
}

interface LargeReport {
  readonly startedAt: string;
  readonly machine: string;
  readonly extent: Extent;
  readonly loads: readonly LargeFigures[];
}

/** Writes the report in words and tables. */
export function largeMarkdown({ startedAt, machine, extent, loads }: LargeReport): string {
  return [
    '# Large stores and large values',
    '',
    `${startedAt.slice(0, 10)}, on ${machine}. Each load has three new servers of each system. They took turns of ${extent.seconds} s, ${extent.rounds} of them for each figure: a figure is the median of its rounds, and a ratio the median of the ratios within each round. The memory is the peak of the largest server, without the NATS servers of stele.`,
    '',
    ...new Set(loads.flatMap(({ missing }) => missing.map((sentence) => `- ${sentence}\n`))),
    ...loads.flatMap((load) => [
      `## ${load.title}`,
      '',
      table(
        HEAD,
        load.cells.map((cell) => rowOf(load, cell)),
      ),
      '',
    ]),
    ...failureLines(loads.flatMap(({ cells }) => cells)),
  ].join('\n');
}

function rowOf({ contenders, cells }: LargeFigures, cell: Cell): string[] {
  const { label = cell.contender, peakMemoryBytes = Number.NaN } =
    contenders.find(({ id }) => id === cell.contender) ?? {};
  const first = [label, cell.inFlight.toLocaleString('en')];
  if (cell.failure !== undefined) return [...first, 'failed'];
  const { perSecond, p50Ms, p99Ms } = middleOf(cell);
  const stele = cellOf(cells, 'stele', cell.operation, cell.inFlight);
  const ratio = (name: 'perSecond' | 'p99Ms') => (stele && stele !== cell ? times(ratioOf(stele, cell, name)) : '');
  const repeats = cell.turns.reduce((sum, turn) => sum + turn.figure.retries, 0);
  const own = [perSecond, p50Ms, p99Ms].map(figure);
  return [...first, ...own, ratio('perSecond'), ratio('p99Ms'), figure(peakMemoryBytes / MIB_BYTES), String(repeats)];
}
