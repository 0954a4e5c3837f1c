import { cellOf } from '../harness/report/figures.ts';
import { GOAL_HEAD, type Goal, goal, goalCells, verdict } from '../harness/report/goals.ts';
import { figure, table, times } from '../harness/report/markdown.ts';
import type { Figures } from '../harness/report/peers-report.ts';
import { clientTable, failureLines, operationTable, ratioTables } from '../harness/report/tables.ts';
import { BURST, BY_HAND, HEAP_MAX_MIB, PLUGIN, PLUGIN_BEFORE, ROUTE_IN_FLIGHT, WARM } from './contenders.ts';
import { KEEP, type MemorySample } from './expiring.ts';

const MIB_BYTES = 1_048_576;
/** Memory is flat if its peak in the second half of the keys is at most this many times that in the first. */
const FLAT = 1.15;

export interface ServiceReport extends Figures {
  readonly startedAt: string;
  readonly machine: string;
  readonly contenders: readonly { id: string; label: string; note: string }[];
  readonly missing: readonly string[];
  readonly memory: readonly MemorySample[];
}

const GOALS: readonly Goal[] = [
  goal('creates', 'create', 1_024, 'jetstream-durable', 4),
  goal('creates', 'create', 1_024, 'etcd', 8),
  goal('creates', 'create', 64, 'jetstream-durable', 2),
  { words: 'p50 of creates', operation: 'create', inFlight: 1, peer: 'etcd', name: 'p50Ms', ratio: 1 },
  goal('first reads', 'read', 1_024, 'jetstream-durable', 3),
  { ...goal('reads of what was read before', 'read', 1_024, 'jetstream-durable', 50), own: WARM },
  { ...goal('first requests to the Fastify plugin', 'create', ROUTE_IN_FLIGHT, BY_HAND, 1.5), own: PLUGIN },
  { ...goal('first requests to the Fastify plugin', 'create', ROUTE_IN_FLIGHT, PLUGIN_BEFORE, 0.95), own: PLUGIN },
];

/** Writes the report in words and tables. */
export function serviceMarkdown(report: ServiceReport): string {
  const { startedAt, machine, extent, missing, contenders, cells } = report;
  const { seconds, rounds, inFlight } = extent;
  const routes = contenders.filter(({ id }) => [PLUGIN, PLUGIN_BEFORE, BY_HAND].includes(id));
  const readers = contenders.filter((one) => !routes.includes(one));
  const called = readers.filter(({ id }) => id !== WARM);
  const section = (words: string, operation: 'create' | 'read', rows: typeof contenders) =>
    !cells.some((cell) => cell.operation === operation)
      ? []
      : [
          `## ${words}: calls a second (p50 ms, p99 ms), by calls at once`,
          '',
          operationTable(rows, cells, operation, inFlight),
          '',
          ...ratioTables({ ...report, contenders: called }, operation),
          'Processor time a call in the process of the service, in microseconds:',
          '',
          clientTable(rows, cells, operation, inFlight),
          '',
        ];
  return [
    '# One service, through the libraries',
    '',
    `${startedAt.slice(0, 10)}, on ${machine}. One Node process awaits many calls at once; three servers or members of each system, on one machine, with their data on one disk; distinct keys, 64-byte values. The systems took turns of ${seconds} s or more, ${rounds} of them for each figure: a figure is the middle of its rounds, a ratio the middle of the ratios within each round.`,
    '',
    ...contenders.map(({ label, note }) => `- ${label}: ${note}.`),
    ...missing.map((sentence) => `- ${sentence}`),
    '',
    ...section('Creates', 'create', called),
    ...section('Reads of keys that exist', 'read', readers),
    ...routeSection(report, routes),
    ...failureLines(cells),
    '## What it should reach',
    '',
    table(GOAL_HEAD, [...GOALS.map((one) => goalCells(report, one)), burstCells(report), memoryCells(report)]),
    '',
  ].join('\n');
}

function routeSection({ cells, memory }: ServiceReport, routes: ServiceReport['contenders']): string[] {
  if (!cells.some(({ contender }) => routes.some(({ id }) => id === contender))) return [];
  return [
    '## An idempotent route: first requests a second (p50 ms, p99 ms)',
    '',
    operationTable(routes, cells, 'create', [ROUTE_IN_FLIGHT]),
    '',
    `Memory in MiB, with random keys and \`keep: '${KEEP}'\`:`,
    '',
    table(['keys', 'heap of the service', 'largest member'], memory.map(sampleCells)),
    '',
  ];
}

/** Shows whether all calls of a burst were answered. A turn where one was not, or where the heap was too small, has failed. */
function burstCells({ cells }: ServiceReport): string[] {
  const burst = cellOf(cells, 'stele', 'create', BURST);
  const what = `${BURST.toLocaleString('en')} creates at once`;
  const wanted = `all won, heap ≤ ${HEAP_MAX_MIB} MiB`;
  if (burst === undefined) return [what, wanted, 'not measured', ''];
  if (burst.failure !== undefined) return [what, wanted, 'failed', 'not reached'];
  const seconds = Math.max(...burst.turns.map((turn) => turn.figure.seconds));
  const bytes = Math.max(...burst.turns.map((turn) => turn.figure.memoryPeakBytes ?? Number.NaN));
  return [what, wanted, `all won in ${figure(seconds)} s, process ≤ ${figure(bytes / MIB_BYTES)} MiB`, 'reached'];
}

function sampleCells({ keys, serviceBytes, memberBytes }: MemorySample): string[] {
  return [keys.toLocaleString('en'), figure(serviceBytes / MIB_BYTES), figure(memberBytes / MIB_BYTES)];
}

function memoryCells({ memory }: ServiceReport): string[] {
  const what = `memory over ${(memory.at(-1)?.keys ?? 0).toLocaleString('en')} keys with keep, second half ÷ first`;
  const wanted = `≤ ${FLAT} ×`;
  if (memory.length === 0) return [what, wanted, 'not measured', ''];
  const growthOf = (bytes: number[]) =>
    Math.max(...bytes.slice(bytes.length / 2)) / Math.max(...bytes.slice(0, bytes.length / 2));
  const service = growthOf(memory.map(({ serviceBytes }) => serviceBytes));
  const member = growthOf(memory.map(({ memberBytes }) => memberBytes));
  const worst = Math.max(service, member);
  return [what, wanted, `service ${times(service)}, member ${times(member)}`, verdict(worst, worst <= FLAT)];
}
