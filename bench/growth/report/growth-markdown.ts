import { figure, table } from '../../harness/report/markdown.ts';
import { batchTable, counts, failureLines, operationTable, ratios } from '../../harness/report/tables.ts';
import type { RegistersPart } from '../registers.ts';
import type { GrowthReport } from './growth-report.ts';
import { keepingSection } from './keeping-report.ts';
import { resizingSection } from './resizing-report.ts';

const MIB_BYTES = 1_048_576;

/** Writes the report in words and tables. */
export function growthMarkdown(report: GrowthReport): string {
  const { startedAt, machine, extent, natsServer, registers, resized, keeping } = report;
  return [
    '# How stele grows',
    '',
    `${startedAt.slice(0, 10)}, on ${machine}. Members as processes on one machine, over three servers of NATS ${natsServer}; distinct registers, and values of 64 bytes, unless said otherwise. What is compared took turns of ${extent.seconds} s, ${extent.rounds} of them for each figure: a figure is the middle of its rounds, a ratio the middle of the ratios within each round. Creates and reads are requests a second (p50 ms, p99 ms), by requests in flight.`,
    '',
    ...(registers ? registersSection(registers, extent.inFlight) : []),
    ...(resized ? resizingSection(resized) : []),
    ...(keeping ? keepingSection(keeping) : []),
    ...failureLines(registers?.cells ?? []),
  ].join('\n');
}

function registersSection(part: RegistersPart, inFlight: readonly number[]): string[] {
  const batches = part.rows.flatMap(({ id, label }) => {
    const own = part.cells.filter((cell) => cell.contender === id && cell.operation === 'batch');
    return [`Batches of ${own[0]?.registers ?? 0}, with ${label}:`, '', batchTable(own), ''];
  });
  const stores = part.stores.map(({ registers, peakMemoryBytes, diskBytes, restartMs }) => [
    registers.toLocaleString('en'),
    `${figure(diskBytes / MIB_BYTES)} MiB`,
    `${figure(diskBytes / registers)} B`,
    `${(restartMs / 1_000).toFixed(1)} s`,
    `${figure(peakMemoryBytes / MIB_BYTES)} MiB`,
  ]);
  const head = ['registers held', 'disk', 'disk a register', 'serves after a kill', 'peak memory, turns included'];
  return [...requestLines(part, inFlight), ...batches, 'What the largest member needed:', '', table(head, stores), ''];
}

/** Compares the creates and reads of each row with those of the first. */
function requestLines({ rows, cells }: RegistersPart, inFlight: readonly number[]): string[] {
  const [first, ...others] = rows;
  const lines = (['create', 'read'] as const).flatMap((operation) => [
    `${operation === 'create' ? 'Creates' : 'Reads of registers that are decided'}:`,
    '',
    operationTable(rows, cells, operation, inFlight),
    '',
    table(
      [`throughput ÷ ${first?.label ?? ''}`, ...counts(inFlight)],
      others.map(({ id, label }) => [label, ...ratios(cells, id, first?.id ?? '', operation, inFlight, 'perSecond')]),
    ),
    '',
  ]);
  return ['## Registers already written', '', ...lines];
}
