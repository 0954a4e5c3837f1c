import { median } from '../harness/median.ts';
import { cellOf, coldRatio, loneP50Ms, middleOf } from '../harness/report/figures.ts';
import { figure, table, times } from '../harness/report/markdown.ts';
import { COLD_WRITES, ECHO, type PeersReport } from '../harness/report/peers-report.ts';
import {
  batchTable,
  counts,
  failureLines,
  operationTable,
  processorTable,
  ratioTables,
} from '../harness/report/tables.ts';

/** Writes the report in words and tables. */
export function peersMarkdown(report: PeersReport): string {
  const { startedAt, machine, extent, missing, contenders, cells } = report;
  const { seconds, rounds } = extent;
  return [
    '# stele beside its peers',
    '',
    `${startedAt.slice(0, 10)}, on ${machine}. Three servers or members of each, on one machine, with their data on one disk; distinct keys, 64-byte values. The systems took turns of ${seconds} s, ${rounds} of them for each figure: a figure is the middle of its rounds, a ratio the middle of the ratios within each round.`,
    '',
    ...contenders.map(({ label, note }) => `- ${label}: ${note}.`),
    ...missing.map((sentence) => `- ${sentence}`),
    '',
    ...operationSection(report, 'create', 'Creates'),
    ...coldSection(report),
    ...operationSection(report, 'read', 'Reads of keys that exist'),
    ...batchSection(report),
    ...failureLines([...report.cold, ...cells]),
    '## Processor time a request, in microseconds',
    '',
    'Of all processes of a system together, those of its NATS servers included, without the client. Where the machine is busy, this is what decides.',
    '',
    'Creates:',
    '',
    processorTable(contenders, cells, 'create', extent.inFlight),
    '',
    'Reads:',
    '',
    processorTable(contenders, cells, 'read', extent.inFlight),
    '',
    '## How far the figures can be trusted',
    '',
    ...trust(report),
    '',
  ].join('\n');
}

function operationSection(report: PeersReport, operation: 'create' | 'read', words: string): string[] {
  const { contenders, cells, extent } = report;
  if (!cells.some((cell) => cell.operation === operation && cell.contender !== ECHO)) return [];
  return [
    `## ${words}: requests a second (p50 ms, p99 ms), by requests in flight`,
    '',
    operationTable(contenders, cells, operation, extent.inFlight),
    '',
    ...ratioTables(report, operation),
  ];
}

function coldSection(report: PeersReport): string[] {
  const { contenders, cold, cells } = report;
  if (cold.length === 0) return [];
  const rows = contenders.map(({ id, label }) => [
    label,
    figure(loneP50Ms(cold, id)),
    figure(loneP50Ms(cells, id)),
    times(coldRatio(report, id)),
  ]);
  const head = ['', `the first ${COLD_WRITES.toLocaleString('en')}`, 'warm', 'cold ÷ warm'];
  return ['## Cold and warm: p50 ms of creates, one at a time', '', table(head, rows), ''];
}

function batchSection({ contenders, cells }: PeersReport): string[] {
  const batches = cells.filter(({ operation }) => operation === 'batch');
  if (batches.length === 0) return [];
  const sections = contenders.flatMap(({ id, label }) => {
    const own = batches.filter(({ contender }) => contender === id);
    return own.length === 0 ? [] : [`${label}:`, '', batchTable(own), ''];
  });
  return [`## Batches of ${batches[0]?.registers ?? 0} registers a request`, '', ...sections];
}

function trust({ extent, contenders, cells }: PeersReport): string[] {
  const head = counts(extent.inFlight);
  const echoes = extent.inFlight.map((inFlight) => cellOf(cells, ECHO, 'create', inFlight));
  const measured = cells.filter(({ contender, failure }) => contender !== ECHO && failure === undefined);
  const others = measured.flatMap(({ turns }) => turns.map(({ otherCores }) => otherCores));
  const spread = measured.map(({ turns }) => {
    const rates = turns.map(({ figure: { perSecond } }) => perSecond);
    return Math.max(...rates) / Math.min(...rates);
  });
  const clientRow = (id: string, label: string) => [
    label,
    ...extent.inFlight.map((inFlight) => {
      const cell = cellOf(cells, id, 'create', inFlight);
      return cell ? median(cell.turns.map((turn) => turn.figure.clientCpu)).toFixed(2) : '';
    }),
  ];
  const echo = ['requests a second', ...echoes.map((cell) => (cell ? figure(middleOf(cell).perSecond) : ''))];
  return [
    'The client alone, against a responder inside its own process over three NATS servers: what it can drive at the most, while it does the work of the other side too.',
    '',
    table(['in flight', ...head], [echo]),
    '',
    'How many cores the client was busy with during creates:',
    '',
    table(
      ['in flight', ...head],
      contenders.map(({ id, label }) => clientRow(id, label)),
    ),
    '',
    `Whoever has no turn idles; it is not paused, since a cluster that wakes from a pause first holds elections. Idle, before the first turn, they used ${contenders.map(({ label, idleCores }) => `${(idleCores * 100).toFixed(1)} % of a core (${label})`).join(', ')}. While one was measured, all others together used ${(median(others) * 100).toFixed(1)} % of a core in the middle, ${(Math.max(...others) * 100).toFixed(1)} % at the most. The fastest round of a figure was ${median(spread).toFixed(2)} times its slowest in the middle, ${Math.max(...spread).toFixed(2)} at the most.`,
  ];
}
