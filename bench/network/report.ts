import type { Operation } from '../harness/client.ts';
import type { Extent } from '../harness/options.ts';
import { cellOf, middleOf, ratioOf } from '../harness/report/figures.ts';
import { figure, table } from '../harness/report/markdown.ts';
import type { Row } from '../harness/report/peers-report.ts';
import { failureLines, operationTable } from '../harness/report/tables.ts';
import type { Cell } from '../harness/turns.ts';

/** The figures over one round trip. */
export interface Distance {
  readonly roundTripMs: number;
  readonly measuredMs: number;
  /** How many cores the network itself kept busy. */
  readonly wireCores: number;
  /** Requests of the light client. */
  readonly requests: readonly Cell[];
  /** Calls of a service, all with the same number in flight. */
  readonly calls: readonly Cell[];
}

export interface NetworkReport {
  readonly startedAt: string;
  readonly machine: string;
  readonly extent: Extent;
  readonly contenders: readonly (Row & { readonly note: string })[];
  readonly missing: readonly string[];
  readonly distances: readonly Distance[];
}

/** What is measured. A batch has a hundred registers, and its figures count these. */
const KINDS = [
  { from: 'requests', operation: 'create', words: 'Creates' },
  { from: 'requests', operation: 'read', words: 'Reads of keys that exist' },
  { from: 'requests', operation: 'batch', words: 'Creates in batches of 100' },
  { from: 'calls', operation: 'create', words: 'Creates by a Node service' },
  { from: 'calls', operation: 'read', words: 'Reads by a Node service' },
] as const;

/** Writes the report in words and tables. */
export function networkMarkdown(report: NetworkReport): string {
  const { startedAt, machine, extent, contenders, missing, distances } = report;
  const { seconds, rounds } = extent;
  return [
    '# stele over a network',
    '',
    `${startedAt.slice(0, 10)}, on ${machine}. Three hosts have a server or member of each system, and the client is on a fourth: network namespaces of one machine, with their data on one disk; distinct keys, 64-byte values. The systems took turns of ${seconds} s, ${rounds} of them for each figure: a figure is the middle of its rounds, a ratio the middle of the ratios within each round.`,
    '',
    ...contenders.map(({ label, note }) => `- ${label}: ${note}.`),
    ...missing.map((sentence) => `- ${sentence}`),
    '',
    ...glance(report),
    ...distances.flatMap((distance) => section(report, distance)),
  ].join('\n');
}

/** Shows the figures of stele over each round trip, with its ratio to each other system. */
function glance({ contenders, distances }: NetworkReport): string[] {
  const [first] = distances;
  const peers = contenders.filter(({ id }) => id !== 'stele');
  if (first === undefined || peers.length === contenders.length) return [];
  const rows = KINDS.flatMap(({ from, operation, words }) =>
    countsOf(first[from], operation).map((inFlight) => {
      const how = inFlight === 1 ? 'one at a time: p50 ms' : `${inFlight.toLocaleString('en')} in flight: a second`;
      const places = distances.map((distance) => {
        const cellFor = (id: string) => cellOf(distance[from], id, operation, inFlight);
        const others = peers.map(({ id }) => cellFor(id));
        return besideOthers(cellFor('stele'), others, inFlight === 1 ? 'p50Ms' : 'perSecond');
      });
      return [`${words}, ${how}`, ...places];
    }),
  );
  const legend = ['the figure of stele', ...peers.map(({ label }) => `÷ ${label}`)].join(' · ');
  const head = ['round trip', ...distances.map(({ roundTripMs }) => `${roundTripMs} ms`)];
  return ['## At a glance', '', `In each place: ${legend}.`, '', table(head, rows), ''];
}

function besideOthers(own: Cell | undefined, others: readonly (Cell | undefined)[], name: 'p50Ms' | 'perSecond') {
  if (!own?.turns.length) return 'failed';
  const ratios = others.map((other) => (other?.turns.length ? ratioOf(own, other, name).toFixed(2) : '–'));
  return [figure(middleOf(own)[name]), ...ratios].join(' · ');
}

function section({ contenders }: NetworkReport, distance: Distance): string[] {
  const { roundTripMs, measuredMs, wireCores, requests, calls } = distance;
  const tables = KINDS.flatMap(({ from, operation, words }) => {
    const cells = distance[from].filter((cell) => cell.operation === operation);
    if (cells.length === 0) return [];
    const rows = contenders.filter(({ id }) => cells.some(({ contender }) => contender === id));
    return [`${words}:`, '', operationTable(rows, cells, operation, countsOf(cells, operation)), ''];
  });
  return [
    `## Over ${roundTripMs} ms: a second (p50 ms, p99 ms), by requests in flight`,
    '',
    `The round trip was ${measuredMs.toFixed(2)} ms without load. The network itself kept ${wireCores.toFixed(2)} of a core busy.`,
    '',
    ...tables,
    ...failureLines([...requests, ...calls]),
  ];
}

/** Returns the numbers in flight that there are figures for. */
function countsOf(cells: readonly Cell[], operation: Operation): number[] {
  return [...new Set(cells.filter((cell) => cell.operation === operation).map(({ inFlight }) => inFlight))];
}
