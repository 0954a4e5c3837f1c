import type { Operation } from '../client.ts';
import { median } from '../median.ts';
import type { Cell } from '../turns.ts';
import { cellOf, middleOf, ratioOf } from './figures.ts';
import { figure, table, times } from './markdown.ts';
import type { Figures, Row } from './peers-report.ts';

export function counts(inFlight: readonly number[]): string[] {
  return inFlight.map((count) => count.toLocaleString('en'));
}

/** Makes a table with a line for each row and a column for each number in flight. `words` shows a cell. */
function tableOf(words: (cell: Cell) => string) {
  return (rows: readonly Row[], cells: readonly Cell[], operation: Operation, inFlight: readonly number[]): string => {
    const place = (id: string, count: number) => {
      const cell = cellOf(cells, id, operation, count);
      return cell === undefined ? '' : words(cell);
    };
    const lines = rows.map(({ id, label }) => [label, ...inFlight.map((count) => place(id, count))]);
    return table(['', ...counts(inFlight)], lines);
  };
}

/** Shows requests a second, with p50 and p99 in milliseconds. */
export const operationTable = tableOf((cell) => {
  if (cell.failure !== undefined) return 'failed';
  const { perSecond, p50Ms, p99Ms } = middleOf(cell);
  return `${figure(perSecond)} (${figure(p50Ms)}, ${figure(p99Ms)})`;
});

const MICROSECONDS_PER_SECOND = 1_000_000;

/** Shows the processor time for a request, in microseconds: that of all processes of the system, without the client. */
export const processorTable = tableOf(({ turns }) => {
  if (turns.length === 0) return '';
  return figure(median(turns.map((turn) => (turn.systemCores / turn.figure.perSecond) * MICROSECONDS_PER_SECOND)));
});

/** Divides one contender's figures by another's, for each number in flight. */
export function ratios(
  cells: readonly Cell[],
  one: string,
  other: string,
  operation: Operation,
  inFlight: readonly number[],
  name: 'perSecond' | 'p50Ms',
): string[] {
  return inFlight.map((count) => {
    const own = cellOf(cells, one, operation, count);
    const its = cellOf(cells, other, operation, count);
    return own && its ? times(ratioOf(own, its, name)) : '';
  });
}

/** Compares stele with each peer. */
export function ratioTables({ extent, contenders, cells }: Figures, operation: Operation): string[] {
  const peers = contenders.filter(({ id }) => id !== 'stele');
  if (peers.length === contenders.length || peers.length === 0) return [];
  const rowsOf = (name: 'perSecond' | 'p50Ms') =>
    peers.map(({ id, label }) => [label, ...ratios(cells, 'stele', id, operation, extent.inFlight, name)]);
  return [
    table(['stele’s throughput ÷', ...counts(extent.inFlight)], rowsOf('perSecond')),
    '',
    table(['stele’s p50 ÷', ...counts(extent.inFlight)], rowsOf('p50Ms')),
    '',
  ];
}

/** Shows registers a second, with a line for each number of requests in flight. */
export function batchTable(batches: readonly Cell[]): string {
  const head = ['requests in flight', 'registers a second', 'p50 ms of a request', 'p99 ms'];
  const rows = batches.map((cell) => {
    const count = cell.inFlight.toLocaleString('en');
    if (cell.failure !== undefined) return [count, 'failed', '', ''];
    const { perSecond, p50Ms, p99Ms } = middleOf(cell);
    return [count, figure(perSecond), figure(p50Ms), figure(p99Ms)];
  });
  return table(head, rows);
}

/** Lists the cells without figures, because an answer was wrong or missing. */
export function failureLines(cells: readonly Cell[]): string[] {
  const lines = cells.flatMap(({ failure }) => (failure === undefined ? [] : [`- ${failure.trim()}`]));
  return lines.length === 0 ? [] : ['## Failed', '', ...lines, ''];
}
