import type { Operation } from '../client.ts';
import { median } from '../median.ts';
import type { Cell, Turn } from '../turns.ts';
import type { PeersReport } from './peers-report.ts';

/** The figures of a cell over its rounds: medians, and the largest maximum. */
export interface Middle {
  /** Registers a second. Equals requests a second, except for batches. */
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

export function middleOf({ turns, registers }: Cell): Middle {
  return {
    perSecond: median(turns.map(({ figure }) => figure.perSecond * registers)),
    p50Ms: median(turns.map(({ figure }) => figure.p50Ms)),
    p99Ms: median(turns.map(({ figure }) => figure.p99Ms)),
    maxMs: Math.max(...turns.map(({ figure }) => figure.maxMs)),
  };
}

/** Divides one figure by the other in each round, where both met the same state of the machine, and takes the median. */
export function ratioOf(one: Cell, other: Cell, name: 'perSecond' | 'p50Ms' | 'p99Ms'): number {
  const value = (cell: Cell, turn: Turn | undefined) => {
    const figure = turn?.figure[name] ?? Number.NaN;
    return name === 'perSecond' ? figure * cell.registers : figure;
  };
  return median(one.turns.map((turn, round) => value(one, turn) / value(other, other.turns[round])));
}

/** Returns the p50 of lone writes among these cells; NaN if it was not measured. */
export function loneP50Ms(cells: readonly Cell[], contender: string): number {
  const cell = cellOf(cells, contender, 'create', 1);
  return cell === undefined ? Number.NaN : middleOf(cell).p50Ms;
}

/** Divides the p50 of a system's first lone writes by that of its warm ones. */
export function coldRatio({ cold, cells }: PeersReport, contender: string): number {
  return loneP50Ms(cold, contender) / loneP50Ms(cells, contender);
}

export function cellOf(
  cells: readonly Cell[],
  contender: string,
  operation: Operation,
  inFlight: number,
): Cell | undefined {
  return cells.find(
    (cell) => cell.contender === contender && cell.operation === operation && cell.inFlight === inFlight,
  );
}
