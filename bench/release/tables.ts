import { VALUE_BYTES } from '../harness/large-loads.ts';
import { median } from '../harness/median.ts';
import { RATES } from '../network/regions/arrivals.ts';
import { IN_FLIGHT } from '../network/regions/load.ts';
import { FAILOVER_IN_FLIGHT } from './parts/failover.ts';
import { NETWORK_MS } from './parts/requests.ts';
import { COLUMNS, type Figures, hasFailed } from './results.ts';

/** The words above the first column, and the words of each row by the name of its figure. */
type Layout = readonly [head: string, rows: Record<string, string>];

const NETWORK = `${NETWORK_MS} ms round trip`;
const SMALLER_VALUES = `values.plain.${VALUE_BYTES[0]}.create.64.perSecond`;

function sizeLayout(name: string): Layout {
  return [
    '',
    {
      [`${name}.keys`]: 'keys',
      [`${name}.diskMib`]: 'disk of one server, MiB',
      [`${name}.memoryMib`]: 'peak memory of one server, MiB',
      [`${name}.restartMs`]: 'start after `kill -9`, ms',
      [`${name}.read.64.perSecond`]: 'reads per second at random, 64 in flight',
      [`${name}.read.64.p99Ms`]: 'their p99, ms',
      [`${name}.read.64.retries`]: 'their repeats in a round',
    },
  ];
}

const LAYOUTS: Record<string, Layout> = {
  latency: [
    'milliseconds; lower is better',
    {
      'machine.create.1.p50Ms': 'one machine: a write, p50',
      'machine.create.1.p99Ms': 'one machine: a write, p99',
      'cold.create.1.p50Ms': 'one machine: the first 1,000 writes after the start, p50',
      'machine.read.1.p50Ms': 'one machine: a read, p50',
      'network.create.1.p50Ms': `${NETWORK}: a write, p50`,
      'network.create.1.p99Ms': `${NETWORK}: a write, p99`,
      'network.read.1.p50Ms': `${NETWORK}: a read, p50`,
    },
  ],
  throughput: [
    'per second; higher is better',
    {
      'machine.create.16.perSecond': 'one machine: writes, 16 in flight',
      'machine.create.64.perSecond': 'one machine: writes, 64 in flight',
      'machine.create.1024.perSecond': 'one machine: writes, 1,024 in flight',
      'service.create.1024.perSecond': 'one machine: writes of a Node service, 1,024 in flight',
      'machine.read.1024.perSecond': 'one machine: reads, 1,024 in flight',
      'network.create.64.perSecond': `${NETWORK}: writes, 64 in flight`,
      'network.create.1024.perSecond': `${NETWORK}: writes, 1,024 in flight`,
      'network.read.1024.perSecond': `${NETWORK}: reads, 1,024 in flight`,
      'regions.perSecond': `three regions: writes, ${IN_FLIGHT} in flight in each`,
    },
  ],
  values: [
    'per second; higher is better',
    {
      [SMALLER_VALUES]: 'writes of 4 KiB',
      [`values.plain.${VALUE_BYTES[1]}.create.64.perSecond`]: 'writes of 60 KiB',
      [`values.plain.${VALUE_BYTES[1]}.create.64.retries`]: 'their repeats in a round; lower is better',
      [`values.service.${VALUE_BYTES[0]}.create.64.perSecond`]: 'writes of 4 KiB from a Node service',
    },
  ],
  regions: [
    'round trips; lower is better',
    {
      ...Object.fromEntries(
        RATES.flatMap((rate) => ['p50', 'p99'].map((p) => [`regions.${rate}.${p}`, `${rate} writes per second, ${p}`])),
      ),
      'regions.create.slowest': 'a lone write',
      'regions.create.fastest': 'a lone write, from the fastest region',
      'regions.lose.slowest': 'a lone write that loses',
      'regions.read.slowest': 'a lone linearizable read of a decided register',
      'regions.idempotent.slowest': 'a lone [idempotent](IDEMPOTENCY.md) request',
    },
  ],
  failover: [
    'milliseconds; lower is better',
    {
      'failover.pauseMs': 'the leader is killed: until a new write succeeds',
      'failover.slowestMs': `the leader is killed: the slowest write, with ${FAILOVER_IN_FLIGHT} in flight`,
      'failover.serverPauseMs': "the leader's NATS server is killed: until a new write succeeds",
    },
  ],
  size: sizeLayout('size'),
  millions: sizeLayout('millions'),
  // README's table. It keeps the rows in which stele is behind.
  summary: [
    '',
    {
      'regions.50.p50': 'round trips of a write from the slowest of three regions, at 50 per second',
      'network.create.1.p50Ms': `milliseconds for a write, ${NETWORK}`,
      'failover.pauseMs': 'milliseconds without writes after the leader is killed',
      'failover.slowestMs': 'milliseconds for the slowest write that was in flight then',
      'failover.serverPauseMs': "milliseconds without writes after the leader's NATS server is killed",
      'service.create.1024.perSecond': 'writes per second from a Node service, one machine, 1,024 in flight',
      'network.create.64.perSecond': `writes per second, ${NETWORK}, 64 in flight`,
      'network.create.1024.perSecond': `writes per second, ${NETWORK}, 1,024 in flight`,
      [SMALLER_VALUES]: 'writes of 4 KiB per second, one machine, 64 in flight',
      'size.read.64.perSecond': 'reads per second at random of 200,000 keys, one machine, 64 in flight',
    },
  ],
};

/** Returns the tables in Markdown, by their names. */
export function tablesOf(figures: Figures): Record<string, string> {
  return Object.fromEntries(Object.entries(LAYOUTS).map(([name, layout]) => [name, tableOf(layout, figures)]));
}

/** Returns a table of all figures that an earlier build has too. */
export function tableBesideBefore(figures: Figures): string {
  const names = Object.keys(figures).filter((name) => figures[name]?.before !== undefined);
  const rows = Object.fromEntries(names.map((name) => [name, name]));
  return tableOf(['', rows], figures, { ...COLUMNS, before: 'stele before' });
}

function tableOf([head, rows]: Layout, figures: Figures, columns: Record<string, string> = COLUMNS): string {
  const ids = Object.keys(columns);
  const cells = (name: string) => ids.map((id) => (name in figures ? cellOf(figures[name]?.[id]) : 'not measured'));
  const lines = [
    [head, ...Object.values(columns)],
    ['---', ...ids.map(() => '---:')],
    ...Object.entries(rows).map(([name, words]) => [words, ...cells(name)]),
  ];
  return lines.map((line) => `| ${line.join(' | ')} |`).join('\n');
}

/** Shows the median of some rounds, and their range. */
export function cellOf(rounds: readonly number[] | undefined): string {
  if (rounds === undefined) return '';
  if (hasFailed(rounds)) return 'failed';
  const [lowest, highest] = [rounded(Math.min(...rounds)), rounded(Math.max(...rounds))];
  return lowest === highest ? lowest : `${rounded(median(rounds))} (${lowest}–${highest})`;
}

function rounded(value: number): string {
  if (value < 1) return value.toFixed(2);
  return value.toLocaleString('en', { minimumSignificantDigits: 3, maximumSignificantDigits: 3 });
}
