import type { Operation } from '../client.ts';
import { cellOf, coldRatio, ratioOf } from './figures.ts';
import { table, times } from './markdown.ts';
import { COLD_WRITES, type Figures, FLOOR, type PeersReport } from './peers-report.ts';

/** A goal of stele against a peer, with a number of requests in flight. */
export interface Goal {
  readonly words: string;
  readonly operation: Operation;
  readonly inFlight: number;
  readonly peer: string;
  readonly name: 'perSecond' | 'p50Ms';
  readonly ratio: number;
  /** The contender that is to reach it; stele unless given. */
  readonly own?: string;
}

const GOALS: readonly Goal[] = [
  { words: 'p50 of writes', operation: 'create', inFlight: 1, peer: 'jetstream-durable', name: 'p50Ms', ratio: 1.2 },
  goal('writes', 'create', 16, 'jetstream-durable', 1.2),
  goal('writes', 'create', 64, 'jetstream-durable', 1.1),
  goal('writes', 'create', 1_024, 'jetstream-durable', 1.1),
  { words: 'p50 of writes', operation: 'create', inFlight: 1, peer: 'etcd', name: 'p50Ms', ratio: 1.15 },
  goal('writes', 'create', 64, 'etcd', 1.9),
  goal('writes', 'create', 1_024, 'etcd', 2.5),
  goal('reads', 'read', 256, 'jetstream-durable', 0.9),
  goal('batches of 100', 'batch', 64, 'before', 1.8),
];

/** The most that the first lone writes of a member should take ÷ those of a warm one. */
const COLD_GOAL = 2;

/** Compares the goals of stele with the figures of this run. */
export function goalsTable(report: PeersReport): string {
  const rows = GOALS.map((goal) => [...goalCells(report, goal), times(ratioFor(report, FLOOR, goal))]);
  return table([...GOAL_HEAD, 'no protocol at all'], [...rows, coldCells(report)]);
}

function coldCells(report: PeersReport): string[] {
  const ratio = coldRatio(report, 'stele');
  const what = `p50 of a member’s first ${COLD_WRITES.toLocaleString('en')} lone writes ÷ warm`;
  return [what, `≤ ${COLD_GOAL} ×`, times(ratio), verdict(ratio, ratio <= COLD_GOAL), times(coldRatio(report, FLOOR))];
}

export const GOAL_HEAD = ['', 'goal', 'this run', ''];

/** Shows a goal, the ratio of this run, and whether that reaches it. */
export function goalCells(report: Figures, goal: Goal): string[] {
  const { words, inFlight, peer, name, ratio, own = 'stele' } = goal;
  const label = report.contenders.find(({ id }) => id === peer)?.label ?? peer;
  const reached = ratioFor(report, own, goal);
  const sign = name === 'p50Ms' ? '≤' : '≥';
  const isReached = name === 'p50Ms' ? reached <= ratio : reached >= ratio;
  const what = `${words}, ${inFlight.toLocaleString('en')} in flight, ÷ ${label}`;
  return [what, `${sign} ${ratio} ×`, times(reached), verdict(reached, isReached)];
}

function ratioFor({ cells }: Figures, id: string, { operation, inFlight, peer, name }: Goal): number {
  const own = cellOf(cells, id, operation, inFlight);
  const other = cellOf(cells, peer, operation, inFlight);
  return own?.turns.length && other?.turns.length ? ratioOf(own, other, name) : Number.NaN;
}

export function verdict(value: number, isReached: boolean): string {
  if (!Number.isFinite(value)) return '';
  return isReached ? 'reached' : 'not reached';
}

export function goal(words: string, operation: Operation, inFlight: number, peer: string, ratio: number): Goal {
  return { words, operation, inFlight, peer, name: 'perSecond', ratio };
}
