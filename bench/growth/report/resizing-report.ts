import { lineChart } from '../../harness/report/line-chart.ts';
import { figure, table } from '../../harness/report/markdown.ts';
import type { Resizing } from '../resizing.ts';
import type { SteadyLoad } from '../steady-load.ts';

const BINS_PER_SECOND = 10;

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
