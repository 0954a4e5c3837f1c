import { median } from '../../harness/median.ts';
import { verdict } from '../../harness/report/goals.ts';
import { figure, times } from '../../harness/report/markdown.ts';
import type { Arrived } from './arrivals.ts';
import type { Rates } from './load.ts';
import { KINDS, type Kind } from './lone.ts';
import type { Pause } from './pauses.ts';
import type { RegionsReport } from './report.ts';

type Results = Pick<RegionsReport, 'measuredMs' | 'contenders' | 'latencies' | 'rates' | 'pauses'>;

const PEERS = ['jetstream-durable', 'etcd'];
/** The most round trips in any region. */
const ROUND_TRIPS: Record<Kind, number> = { create: 1.3, lose: 0.2, read: 0.2, idempotent: 2.6 };
const MEAN_WRITE = 0.75;
/** The highest latency under random arrivals, as a share of JetStream's. */
const ARRIVALS = { p50: 0.6, p99: 0.75 };
const RATE = 1.3;
const PAUSE_MS = 3_000;

/** Shows each goal of stele, the figure of this run, and whether that reaches it. */
export function goalRows(results: Results): string[][] {
  const { measuredMs, contenders, latencies, rates } = results;
  const p50Ms = (kind: Kind, id: string) =>
    latencies.find((one) => one.kind === kind && one.contender === id)?.p50Ms ?? [];
  const trips = (Object.keys(KINDS) as Kind[]).map((kind) => {
    const [own, most] = [p50Ms(kind, 'stele'), ROUND_TRIPS[kind]];
    const worst = own.length === 0 ? Number.NaN : Math.max(...own) / measuredMs;
    return [
      `${KINDS[kind]}, round trips in the slowest region`,
      `≤ ${most}`,
      figure(worst),
      verdict(worst, worst <= most),
    ];
  });
  const means = PEERS.map((peer) => {
    const ratio = mean(p50Ms('create', 'stele')) / mean(p50Ms('create', peer));
    const label = contenders.find(({ id }) => id === peer)?.label ?? peer;
    return [`mean write ÷ ${label}`, `≤ ${MEAN_WRITE} ×`, times(ratio), verdict(ratio, ratio <= MEAN_WRITE)];
  });
  const rate = Math.min(...PEERS.map((peer) => rateRatio(rates, peer)));
  const rateRow = ['writes a second ÷ the better peer', `≥ ${RATE} ×`, times(rate), verdict(rate, rate >= RATE)];
  return [...trips, ...means, rateRow, pauseRow(results)];
}

/** Shows the goals under random arrivals. A ratio is the median of those within each round. */
export function arrivalGoalRows(arrivals: readonly Arrived[]): string[][] {
  const own = arrivals.filter(({ contender }) => contender === 'stele');
  return own.flatMap(({ perSecond, rounds }) =>
    (['p50', 'p99'] as const).map((p) => {
      const peer = roundsAt(arrivals, 'jetstream-durable', perSecond);
      const ratio = median(rounds.map((round, at) => round[`${p}Ms`] / (peer[at]?.[`${p}Ms`] ?? Number.NaN)));
      const what = `${p} at ${perSecond} writes a second ÷ JetStream`;
      return [what, `≤ ${ARRIVALS[p]} ×`, times(ratio), verdict(ratio, ratio <= ARRIVALS[p])];
    }),
  );
}

export function roundsAt(arrivals: readonly Arrived[], id: string, rate: number): Arrived['rounds'] {
  return arrivals.find(({ contender, perSecond }) => contender === id && perSecond === rate)?.rounds ?? [];
}

function pauseRow({ pauses }: Results): string[] {
  const goal = ['longest pause in a region of the majority', `≤ ${PAUSE_MS / 1_000} s`];
  const own = pauses.filter(({ contender }) => contender === 'stele');
  if (own.length === 0 || own.some(({ regions }) => regions.length === 0)) return [...goal, 'not measured', ''];
  const all = own.flatMap(({ regions }) => regions.filter((pause) => pause !== null));
  const worst = { ms: Math.max(...all.map(({ ms }) => ms)), hasEnded: all.every(({ hasEnded }) => hasEnded) };
  return [...goal, pauseWords(worst), verdict(worst.ms, worst.hasEnded && worst.ms <= PAUSE_MS)];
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
