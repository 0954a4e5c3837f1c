import { median } from '../../harness/median.ts';
import type { Extent } from '../../harness/options.ts';
import { figure, table, times } from '../../harness/report/markdown.ts';
import type { Row } from '../../harness/report/peers-report.ts';
import type { Arrived } from './arrivals.ts';
import { REGIONS } from './clients.ts';
import { mean, pauseWords, rateRatio, roundsAt, sum } from './figures.ts';
import { IN_FLIGHT, type Rates } from './load.ts';
import { AGE_MS, KINDS, type Latencies } from './lone.ts';
import type { Pauses } from './pauses.ts';

export interface RegionsReport {
  readonly startedAt: string;
  readonly machine: string;
  /** The round trip between two regions. */
  readonly measuredMs: number;
  readonly extent: Extent;
  readonly loneCount: number;
  readonly faultSeconds: number;
  readonly contenders: readonly (Row & { readonly note: string })[];
  readonly missing: readonly string[];
  readonly latencies: readonly Latencies[];
  readonly rates: readonly Rates[];
  readonly arrivals: readonly Arrived[];
  readonly pauses: readonly Pauses[];
  readonly failures: readonly string[];
}

const HEAD = ['', ...REGIONS.map((region) => `region ${region + 1}`)];
const FAILED = REGIONS.map(() => 'failed');

/** Writes the report in words and tables. */
export function regionsMarkdown(report: RegionsReport): string {
  const { startedAt, machine, measuredMs, contenders, missing, failures } = report;
  return [
    '# stele in three regions',
    '',
    `${startedAt.slice(0, 10)}, on ${machine}. Each region has a server or member of each system, and a client: network namespaces of one machine, ${figure(measuredMs)} ms apart, with their data on one disk; distinct keys, 64-byte values. Gateways join the NATS servers of stele, and JetStream has one stretched cluster. The home of stele is in region 1; the leader of a peer is where it was elected.`,
    '',
    ...contenders.map(({ label, note }) => `- ${label}: ${note}.`),
    ...missing.map((sentence) => `- ${sentence}`),
    '',
    ...loneSection(report),
    ...arrivalSection(report),
    ...loadSection(report),
    ...pauseSection(report),
    ...(failures.length === 0 ? [] : ['## Failed', '', ...failures.map((sentence) => `- ${sentence}`), '']),
  ].join('\n');
}

function loneSection(report: RegionsReport): string[] {
  const { latencies, measuredMs, loneCount } = report;
  const rows = latencies.map(({ kind, contender, p50Ms }) => [
    `${KINDS[kind]}: ${labelOf(report, contender)}`,
    ...(p50Ms.length === 0 ? FAILED : p50Ms.map((ms) => figure(ms / measuredMs))),
    figure(mean(p50Ms) / measuredMs),
  ]);
  const method = `Each region has one request in flight. A figure is the p50 of ${loneCount} requests; of those in some seconds for \`runIdempotent\`. A register that is read or lost was written in another region at least ${AGE_MS} ms before, and is asked for once.`;
  return section('One request, in round trips', [method], [...HEAD, 'mean'], rows);
}

function arrivalSection({ arrivals, contenders, measuredMs, extent }: RegionsReport): string[] {
  const rows = Array.from(new Set(arrivals.map(({ perSecond }) => perSecond)), (rate) => [
    String(rate),
    ...contenders.map(({ id }) => {
      const rounds = roundsAt(arrivals, id, rate);
      const trips = (name: 'p50Ms' | 'p99Ms') => figure(median(rounds.map((round) => round[name])) / measuredMs);
      return rounds.length === 0 ? 'failed' : `${trips('p50Ms')}; ${trips('p99Ms')}`;
    }),
  ]);
  const method = `A service in each region calls each system's library. A figure is that of the slowest region, and the median of ${extent.rounds} rounds.`;
  const head = ['writes a second in each region', ...contenders.map(({ label }) => label)];
  return section('Writes that arrive at random times, in round trips: p50; p99', [method], head, rows);
}

function loadSection(report: RegionsReport): string[] {
  const { rates, extent } = report;
  const rows = rates.map(({ contender, rounds }) => [
    labelOf(report, contender),
    ...(rounds.length === 0
      ? FAILED
      : REGIONS.map((region) => figure(median(rounds.map((round) => round[region] ?? Number.NaN))))),
    figure(median(rounds.map(sum))),
    contender === 'stele' ? '' : times(rateRatio(rates, contender)),
  ]);
  const method = `The systems took turns of ${extent.seconds} s, ${extent.rounds} of them: a figure is the middle of its rounds, a ratio the middle of the ratios within each round.`;
  const title = `Writes a second, ${IN_FLIGHT} in flight in each region at once`;
  return section(title, [method], [...HEAD, 'together', 'stele ÷ it'], rows);
}

function pauseSection(report: RegionsReport): string[] {
  const rows = report.pauses.map(({ fault, contender, regions }) => [
    `${fault}: ${labelOf(report, contender)}`,
    ...(regions.length === 0 ? FAILED : regions.map((pause) => (pause === null ? '–' : pauseWords(pause)))),
  ]);
  const method = `Each region writes one register after another, and repeats a write as the library does. A cut holds packets back for ${report.faultSeconds} s, and closes no connection. A lost region has both its links cut.`;
  return section('The longest pause of writes', [method], HEAD, rows);
}

function section(title: string, paragraphs: readonly string[], head: readonly string[], rows: string[][]): string[] {
  return rows.length === 0 ? [] : [`## ${title}`, ...paragraphs, table(head, rows)].flatMap((text) => [text, '']);
}

function labelOf({ contenders }: RegionsReport, contender: string): string {
  return contenders.find(({ id }) => id === contender)?.label ?? contender;
}
