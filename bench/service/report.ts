import { cellOf } from '../harness/report/figures.ts';
import { figure, table } from '../harness/report/markdown.ts';
import type { Figures } from '../harness/report/peers-report.ts';
import { clientTable, failureLines, operationTable, ratioTables } from '../harness/report/tables.ts';
import { BURST, BY_HAND, PLUGIN, PLUGIN_BEFORE, ROUTE_IN_FLIGHT, WARM } from './contenders.ts';
import { KEEP, type MemorySample } from './expiring.ts';

const MIB_BYTES = 1_048_576;

export interface ServiceReport extends Figures {
  readonly startedAt: string;
  readonly machine: string;
  readonly contenders: readonly { id: string; label: string; note: string }[];
  readonly missing: readonly string[];
  readonly memory: readonly MemorySample[];
}

/** Writes the report in words and tables. */
export function serviceMarkdown(report: ServiceReport): string {
  const { startedAt, machine, extent, missing, contenders, cells } = report;
  const { seconds, rounds, inFlight } = extent;
  const routes = contenders.filter(({ id }) => [PLUGIN, PLUGIN_BEFORE, BY_HAND].includes(id));
  const readers = contenders.filter((one) => !routes.includes(one));
  const called = readers.filter(({ id }) => id !== WARM);
  const section = (words: string, operation: 'create' | 'read', rows: typeof contenders) =>
    !cells.some((cell) => cell.operation === operation && rows.some(({ id }) => id === cell.contender))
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
    ...burstSection(report),
    ...routeSection(report, routes),
    ...failureLines(cells),
  ].join('\n');
}

function routeSection({ cells, memory }: ServiceReport, routes: ServiceReport['contenders']): string[] {
  if (!cells.some(({ contender }) => routes.some(({ id }) => id === contender))) return [];
  return [
    '## An idempotent route: first requests a second (p50 ms, p99 ms)',
    '',
    operationTable(routes, cells, 'create', [ROUTE_IN_FLIGHT]),
    '',
    'Processor time of a first request in the process of the service, in microseconds:',
    '',
    clientTable(routes, cells, 'create', [ROUTE_IN_FLIGHT]),
    '',
    ...memorySection(memory),
  ];
}

function memorySection(memory: ServiceReport['memory']): string[] {
  if (memory.length === 0) return [];
  return [
    `Memory in MiB, with random keys and \`keep: '${KEEP}'\`:`,
    '',
    table(['keys', 'heap of the service', 'largest member'], memory.map(sampleCells)),
    '',
  ];
}

/** Shows how long a burst took. A turn in which a call got no answer, or the heap was too small, has failed. */
function burstSection({ cells }: ServiceReport): string[] {
  const burst = cellOf(cells, 'stele', 'create', BURST);
  if (burst === undefined || burst.failure !== undefined) return [];
  const seconds = Math.max(...burst.turns.map((turn) => turn.figure.seconds));
  const bytes = Math.max(...burst.turns.map((turn) => turn.figure.memoryPeakBytes ?? Number.NaN));
  return [
    `## ${BURST.toLocaleString('en')} creates of stele at once`,
    '',
    `All won within ${figure(seconds)} s. The process took up to ${figure(bytes / MIB_BYTES)} MiB.`,
    '',
  ];
}

function sampleCells({ keys, serviceBytes, memberBytes }: MemorySample): string[] {
  return [keys.toLocaleString('en'), figure(serviceBytes / MIB_BYTES), figure(memberBytes / MIB_BYTES)];
}
