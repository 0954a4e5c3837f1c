import { lineChart } from '../../harness/report/line-chart.ts';
import { figure, table } from '../../harness/report/markdown.ts';
import type { Replacement } from '../replacement.ts';
import type { Resizing } from '../resizing.ts';
import type { SteadyLoad } from '../steady-load.ts';

const BINS_PER_SECOND = 10;

export function replacementSection(part: Replacement): string[] {
  const { registers, offered, tookSeconds, slowestMs, figure: all, readBack } = part;
  return [
    '## A member is replaced',
    '',
    `A cluster of three holds ${registers.toLocaleString('en')} registers, and ${figure(offered)} writes a second are offered. One member is killed and its disk deleted. A new store copies what the others hold, and \`stele members replace\` names it. From the loss until all three voted it took ${tookSeconds.toFixed(1)} s. The slowest write took ${figure(slowestMs)} ms, half of them up to ${figure(all.p50Ms)} ms. All ${readBack.toLocaleString('en')} were won and read back.`,
    '',
    momentTable(part),
    '',
  ];
}

export function resizingSection({ registers, offered, steps, figure: all, readBack }: Resizing): string[] {
  const rows = steps.map(({ label, tookSeconds, slowestMs }) => [
    label,
    `${tookSeconds.toFixed(1)} s`,
    `${figure(slowestMs)} ms`,
  ]);
  return [
    '## Three members become five, and three again',
    '',
    `The cluster holds ${registers.toLocaleString('en')} registers, and ${figure(offered)} writes a second are offered. The slowest write tells how long writes paused. All ${readBack.toLocaleString('en')} were won and read back; half of them took up to ${figure(all.p50Ms)} ms.`,
    '',
    table(['`stele members`', 'took', 'slowest write'], rows),
    '',
  ];
}

/** Draws the writes of each second, and the slowest of them. */
export function steadyLoadPlot(title: string, { registers, offered, figure: all, moments }: SteadyLoad): string {
  const bins = all.timeline ?? [];
  const seconds = Array.from({ length: Math.floor(bins.length / BINS_PER_SECOND) }, (_, second) =>
    bins.slice(second * BINS_PER_SECOND, (second + 1) * BINS_PER_SECOND),
  );
  const points = (measure: (second: typeof bins) => number) =>
    seconds.map((second, at): [number, number] => [at + 0.5, measure(second)]);
  return lineChart({
    title,
    subtitle: `${registers.toLocaleString('en')} registers, and ${figure(offered)} writes offered each second`,
    xLabel: 'seconds',
    yLabel: 'writes a second, and milliseconds',
    moments: moments.map(({ atSeconds, label }) => ({ x: atSeconds, label })),
    series: [
      {
        label: 'writes a second',
        points: points((second) => second.reduce((sum, { operations }) => sum + operations, 0)),
        isMain: true,
      },
      { label: 'slowest write, ms', points: points((second) => Math.max(...second.map(({ maxMs }) => maxMs))) },
    ],
  });
}

/** Says what happened when, and the slowest write until the next event. */
function momentTable({ moments, figure: { timeline = [] } }: SteadyLoad): string {
  const rows = moments.map(({ atSeconds, label }, at) => {
    const next = moments[at + 1]?.atSeconds ?? timeline.length / BINS_PER_SECOND;
    const bins = timeline.slice(Math.floor(atSeconds * BINS_PER_SECOND), Math.ceil(next * BINS_PER_SECOND));
    const operations = bins.reduce((sum, bin) => sum + bin.operations, 0);
    const slowestMs = Math.max(0, ...bins.map(({ maxMs }) => maxMs));
    const rate = bins.length === 0 ? '-' : figure((operations * BINS_PER_SECOND) / bins.length);
    return [label, `${atSeconds.toFixed(1)} s`, rate, `${figure(slowestMs)} ms`];
  });
  return table(['', 'at', 'writes a second until the next', 'slowest of them'], rows);
}
