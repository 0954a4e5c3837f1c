import { median } from '../../harness/median.ts';
import { figure } from '../../harness/report/markdown.ts';
import type { Arrived } from './arrivals.ts';
import type { Rates } from './load.ts';
import type { Pause } from './pauses.ts';

export function roundsAt(arrivals: readonly Arrived[], id: string, rate: number): Arrived['rounds'] {
  return arrivals.find(({ contender, perSecond }) => contender === id && perSecond === rate)?.rounds ?? [];
}

export function pauseWords({ ms, hasEnded }: Pause): string {
  return hasEnded ? `${figure(ms / 1_000)} s` : `no end (${figure(ms / 1_000)} s or more)`;
}

/** Divides the writes a second of stele by those of another system in each round, and takes the median. */
export function rateRatio(rates: readonly Rates[], other: string): number {
  const totals = (id: string) => rates.find(({ contender }) => contender === id)?.rounds.map(sum) ?? [];
  return median(totals('stele').map((total, round) => total / (totals(other)[round] ?? Number.NaN)));
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

export function mean(values: readonly number[]): number {
  return sum(values) / values.length;
}
