import { figure, table } from '../harness/report/markdown.ts';
import type { Result } from './overload.ts';

const MIB_BYTES = 1_048_576;
const HEAD = [
  '',
  'carries a second',
  'offered a second',
  'offered',
  'won',
  'refused',
  'unknown',
  'not answered',
  'lost',
  'p50 ms of won',
  'p99 ms',
  'p99 ms of refused',
  'normal again after s',
  'memory MiB',
];

/** Makes a table with a line for each scenario. */
export function overloadMarkdown(results: readonly Result[]): string {
  return table(HEAD, results.map(line));
}

function line({ title, capacity, flooded, recoveredMs, memoryPeakBytes }: Result): string[] {
  const { offered, seconds, outcomes, unanswered, lost } = flooded;
  const { won, unknown, 'refused 429': refused } = outcomes;
  const counts = [offered, won?.count ?? 0, refused?.count ?? 0, unknown?.count ?? 0, unanswered, lost];
  return [
    title,
    figure(capacity),
    figure(offered / seconds),
    ...counts.map((count) => count.toLocaleString('en')),
    won === undefined ? '' : figure(won.p50Ms),
    won === undefined ? '' : figure(won.p99Ms),
    refused === undefined ? '' : figure(refused.p99Ms),
    figure(recoveredMs / 1_000),
    figure(memoryPeakBytes / MIB_BYTES),
  ];
}
