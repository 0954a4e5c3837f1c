import { VALUE_BYTES } from '../harness/large-loads.ts';
import { median } from '../harness/median.ts';
import { RATES } from '../network/regions/arrivals.ts';
import { IN_FLIGHT } from '../network/regions/load.ts';
import { DISKS, FLOODS, LIBRARY_FLOODS, linesOf } from '../slow/rows.ts';
import { FAILOVER_IN_FLIGHT } from './parts/failover.ts';
import { FREEZE } from './parts/freeze.ts';
import { NETWORK_MS } from './parts/requests.ts';
import { LEADER_FAULTS, SLOW_LEADER } from './parts/slow-leader.ts';
import { MIXED, SYNC_DELAY_MS } from './parts/syncs.ts';
import { COLUMNS, COLUMNS_WITH_BEFORE, type Figures, figuresIn, hasFailed, type PartResult } from './results.ts';

/** The words above the first column, and the words of each row by the name of its figure. */
type Layout = readonly [head: string, rows: Record<string, string>];

const NETWORK = `${NETWORK_MS} ms round trip`;
const SYNCS = `${SYNC_DELAY_MS} ms added to each sync`;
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
      'network.read.1.p50Ms': `${NETWORK}: a read, p50`,
    },
  ],
  throughput: [
    'per second; higher is better',
    {
      'machine.create.64.perSecond': 'one machine: writes, 64 in flight',
      'machine.create.1024.perSecond': 'one machine: writes, 1,024 in flight',
      'service.create.1024.perSecond': 'one machine: writes of a Node service, 1,024 in flight',
      'machine.read.1024.perSecond': 'one machine: reads, 1,024 in flight',
      'network.create.64.perSecond': `${NETWORK}: writes, 64 in flight`,
      'network.create.1024.perSecond': `${NETWORK}: writes, 1,024 in flight`,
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
  syncs: [
    SYNCS,
    {
      'syncs.create.1.p50Ms': 'a lone write, p50, ms',
      'syncs.create.1.p99Ms': 'a lone write, p99, ms',
      'syncs.create.64.perSecond': 'writes per second, 64 in flight',
      'syncs.create.1024.perSecond': 'writes per second, 1,024 in flight',
      'syncs.service.create.1024.perSecond': 'writes per second of a Node service, 1,024 in flight',
      [`syncs.read.${MIXED.readers}.perSecond`]: 'reads per second during writes',
      [`syncs.read.${MIXED.readers}.retries`]: 'their repeats in a round',
      [`syncs.read.${MIXED.readers}.writes.p50Ms`]: 'the p50 of those writes, ms',
    },
  ],
  regions: [
    'round trips; lower is better',
    {
      ...Object.fromEntries(
        RATES.slice(1).flatMap((rate) =>
          ['p50', 'p99'].map((p) => [`regions.${rate}.${p}`, `${rate} writes per second, ${p}`]),
        ),
      ),
      'regions.create.slowest': 'a lone write',
      'regions.create.fastest': 'a lone write, from the fastest region',
      'regions.read.slowest': 'a lone linearizable read of a decided register',
      'regions.idempotent.slowest': 'a lone [idempotent](IDEMPOTENCY.md) request',
    },
  ],
  failover: [
    `milliseconds, with ${SYNCS}; lower is better`,
    {
      'failover.pauseMs': 'the leader is killed: until a new write succeeds',
      'failover.slowestMs': `the leader is killed: the slowest write, with ${FAILOVER_IN_FLIGHT} in flight`,
      'failover.serverPauseMs': "the leader's NATS server is killed: until a new write succeeds",
    },
  ],
  freeze: [
    `${FREEZE.perSecond} writes and ${FREEZE.perSecond} reads a second; lower is better`,
    {
      'freeze.write.calm.p90Ms': 'before the freeze: p90 of writes (ms)',
      'freeze.write.early.failed': 'the first 10 seconds: failed writes, of 500',
      'freeze.read.early.failed': 'the first 10 seconds: failed reads, of 500',
      'freeze.write.early.maxMs': 'the first 10 seconds: the slowest write (ms)',
      'freeze.write.late.failed': 'the next 15 seconds: failed writes, of 750',
      'freeze.read.late.failed': 'the next 15 seconds: failed reads, of 750',
      'freeze.write.late.p99Ms': 'the next 15 seconds: p99 of writes (ms)',
    },
  ],
  'slow-leader': [
    `${SLOW_LEADER.perSecond} writes and ${SLOW_LEADER.perSecond} reads a second; lower is better`,
    Object.fromEntries([
      ['leader.calmMs', 'before the fault: p50 of writes (ms)'],
      ...Object.entries(LEADER_FAULTS).flatMap(([name, { title }]) => [
        [`leader.${name}.p90Ms`, `**the leader ${title}**: p90 of writes from the fifth second (ms)`],
        [`leader.${name}.failed`, 'failed calls during the whole fault, of 480'],
      ]),
    ]),
  ],
  recipes: [
    '',
    {
      'swap.create.256.perSecond': '`compareAndSet` on 256 cells, per second',
      'counter.create.48.perSecond': '48 callers on three connections add to one counter, per second',
      'get.read.256.perSecond': '`get` of 256 unchanged cells, per second',
      'lock.create.256.perSecond': 'take and release 256 locks, per second',
      'handover.p50Ms': 'hand one lock from process to process, p50, ms',
    },
  ],
  lead: [
    'milliseconds until the successor works',
    {
      'lead.resignMs': 'after a resignation',
      'lead.killMs': 'after `kill -9` of the leader',
      'lead.freezeMs': 'after a freeze of the leader',
    },
  ],
  disks: ['', linesOf(DISKS)],
  overload: ['', linesOf(FLOODS)],
  calls: ['', linesOf(LIBRARY_FLOODS)],
  size: sizeLayout('size'),
  millions: sizeLayout('millions'),
};

/** README's tables. They keep rows in which stele is behind. */
const SUMMARY: readonly Layout[] = [
  [
    `One cluster, with ${SYNCS}`,
    {
      'syncs.create.1.p50Ms': 'Latency of a lone write, p50 (ms)',
      'failover.pauseMs': 'The leader is killed: time until a new write succeeds (ms)',
      'syncs.create.64.perSecond': 'Writes per second, 64 in flight',
      'syncs.service.create.1024.perSecond':
        "Writes per second from Node, 1,024 in flight (stele's library batches them)",
      [`syncs.read.${MIXED.readers}.perSecond`]:
        "Random 1 KB reads per second, during writes (JetStream's may be stale)",
    },
  ],
  [
    'Without that delay',
    {
      'machine.create.1.p50Ms': 'Latency of a lone write, p50 (ms)',
      'swap.create.256.perSecond': '`compareAndSet` per second, on 256 cells',
      'lock.create.256.perSecond': 'Locks taken and released per second, 256 at once',
      'leader.cpu.p90Ms': 'The leader gets a fifth of a CPU: p90 of writes, from the fifth second (ms)',
      'freeze.write.early.failed': 'The leader freezes: failed writes in the first 10 seconds, of 500',
      'regions.50.p50': 'Three regions, 50 writes per second: median latency in the slowest region (round trips)',
    },
  ],
];

/** Returns the tables in Markdown, by their names. */
export function tablesOf(figures: Figures): Record<string, string> {
  return Object.fromEntries(Object.entries(LAYOUTS).map(([name, layout]) => [name, tableOf(layout, figures)]));
}

/**
 * Returns the blocks of the pages: each table with the origin of its figures. A block is undefined while one of its
 * parts is missing.
 */
export function blocksOf(results: readonly PartResult[]): Record<string, string | undefined> {
  const figures = figuresIn(results);
  const blocks: Record<string, string | undefined> = {};
  for (const [block, layout] of Object.entries(LAYOUTS)) {
    const origin = originOf([layout], results);
    blocks[block] = origin && `${tableOf(layout, figures, columnsOf(layout, figures))}\n\n<sub>${origin}</sub>`;
  }
  const setup = originOf(SUMMARY, results);
  return { ...blocks, setup, summary: setup && SUMMARY.map((layout) => tableOf(layout, figures)).join('\n\n') };
}

/** Returns the systems that have a figure in a table. */
function columnsOf([, rows]: Layout, figures: Figures): Record<string, string> {
  const hasFigure = (id: string) => Object.keys(rows).some((name) => figures[name]?.[id] !== undefined);
  return Object.fromEntries(Object.entries(COLUMNS).filter(([id]) => hasFigure(id)));
}

/** Says how the figures of some tables were measured. Undefined if one is missing. */
function originOf(layouts: readonly Layout[], results: readonly PartResult[]): string | undefined {
  const names = layouts.flatMap(([, rows]) => Object.keys(rows));
  const sources = names.map((name) => results.find(({ figures }) => name in figures));
  if (!sources.every((source) => source !== undefined)) return undefined;
  const all = (key: Exclude<keyof PartResult, 'figures'>) =>
    [...new Set(sources.flatMap((source) => source[key] ?? []))].join(' or ');
  const fewest = Math.min(...sources.map((source) => source.rounds));
  const rounds = `${all('rounds') === `${fewest}` ? '' : 'at least '}${fewest} ${fewest === 1 ? 'round' : 'rounds'}`;
  const length = all('seconds') && ` of ${all('seconds')} s`;
  return `Measured with stele ${all('version')} in ${rounds}${length}, on ${all('setup')}.`;
}

/** Returns a table of all figures that an earlier build has too. */
export function tableBesideBefore(figures: Figures): string {
  const names = Object.keys(figures).filter((name) => figures[name]?.before !== undefined);
  const rows = Object.fromEntries(names.map((name) => [name, name]));
  return tableOf(['', rows], figures, COLUMNS_WITH_BEFORE);
}

/** Makes a table. A row of repeats or failures is shown only if there were any. */
export function tableOf([head, rows]: Layout, figures: Figures, columns: Record<string, string> = COLUMNS): string {
  const ids = Object.keys(columns);
  const cells = (name: string) => ids.map((id) => (name in figures ? cellOf(figures[name]?.[id]) : 'not measured'));
  const isShown = (name: string) =>
    !/\.(retries|failed)$/.test(name) || ids.some((id) => figures[name]?.[id]?.some((count) => count !== 0));
  const lines = [
    [head, ...Object.values(columns)],
    ['---', ...ids.map(() => '---:')],
    ...Object.entries(rows)
      .filter(([name]) => isShown(name))
      .map(([name, words]) => [words, ...cells(name)]),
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
  if (value === 0) return '0';
  if (value < 1) return value.toFixed(2);
  return value.toLocaleString('en', { minimumSignificantDigits: 3, maximumSignificantDigits: 3 });
}
