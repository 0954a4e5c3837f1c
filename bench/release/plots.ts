import { median } from '../harness/median.ts';
import { lineChart, type Series } from '../harness/report/line-chart.ts';
import { RATES } from '../network/regions/arrivals.ts';
import { REGIONS_MS } from '../network/regions/compare.ts';
import { IN_FLIGHT } from './parts/requests.ts';
import { COLUMNS, type Figures, SYSTEMS } from './results.ts';

/** Plots latency against load, by the names of the files. */
export function plotsOf(figures: Figures): Record<string, string> {
  const lines = (suffix: string, pointsOf: (at: (name: string) => number) => [number, number][]): Series[] =>
    SYSTEMS.map((id) => ({
      label: COLUMNS[id] + suffix,
      isMain: id === 'stele',
      points: pointsOf((name) => median(figures[name]?.[id] ?? [])).filter((point) => point.every(Number.isFinite)),
    })).filter(({ points }) => points.length > 0);
  const charts = {
    'latency.svg': {
      title: 'Latency against load, on one machine',
      subtitle: `p50 of a write, with ${IN_FLIGHT.join(', ')} in flight`,
      xLabel: 'writes per second',
      yLabel: 'milliseconds',
      yIsLogarithmic: true,
      series: lines('', (at) =>
        IN_FLIGHT.map((count) => [at(`machine.create.${count}.perSecond`), at(`machine.create.${count}.p50Ms`)]),
      ),
    },
    'regions.svg': {
      title: 'Latency against load, in three regions',
      subtitle: 'writes that arrive at random times, in the slowest region',
      xLabel: 'writes per second in each region',
      yLabel: `round trips of ${REGIONS_MS} ms`,
      xTicks: RATES,
      series: ['p50', 'p99'].flatMap((p) =>
        lines(`, ${p}`, (at) => RATES.map((rate) => [rate, at(`regions.${rate}.${p}`)])),
      ),
    },
  };
  const measured = Object.entries(charts).filter(([, { series }]) => series.length > 0);
  return Object.fromEntries(measured.map(([file, chart]) => [file, lineChart(chart)]));
}
