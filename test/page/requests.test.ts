import { expect, test } from 'vitest';
import { type Request, Requests } from '../../page/drawing/requests.ts';
import type { RecordedEvent } from '../../page/recording.ts';

/** A read of half a millisecond, as the page or a member reports it. */
function read(by: 'page' | 'n1', atMs: number, outcome = 'decided'): RecordedEvent[] {
  const id = `${by}/${atMs}`;
  const caller = by === 'page' ? { client: 'The page' } : { client: 'a client', member: by };
  return [
    { atMs, type: 'called', id, operation: 'read', register: 'seats.1A', ...caller },
    { atMs: atMs + 0.5, type: 'returned', id, outcome },
  ];
}

function requestsOf(...reads: RecordedEvent[][]): Request[] {
  const requests = new Requests();
  for (const event of reads.flat().sort((a, b) => a.atMs - b.atMs)) requests.take(event);
  return requests.all;
}

const outcomesOf = (...reads: RecordedEvent[][]) => requestsOf(...reads).map(({ outcome }) => outcome);

test.each([-200, -2, 0.1, 2, 200])('a read of the page is listed once if a member is %d ms ahead', (aheadMs) => {
  const pressed = (atMs: number, outcome: string) => [read('page', atMs, outcome), read('n1', atMs + aheadMs, outcome)];
  expect(outcomesOf(...pressed(1_000, 'empty'))).toEqual(['empty']);
  expect(outcomesOf(...pressed(1_000, 'empty'), ...pressed(1_500, 'decided'))).toEqual(['empty', 'decided']);
});

test.each([
  ['page', 'page', 2],
  ['n1', 'n1', 2],
  ['page', 'n1', 5_000],
  ['n1', 'page', 5_000],
] as const)('reads that %s and %s report %d ms apart are both listed', (first, second, apartMs) => {
  expect(outcomesOf(read(first, 0), read(second, apartMs))).toEqual(['decided', 'decided']);
});

test.each([
  ['n1', 'page', 'unavailable'],
  ['n1', 'page', 'decided'],
  ['page', 'n1', 'decided'],
] as const)('a read that %s reports as empty does not hide one that %s reports as %s', (first, second, outcome) => {
  expect(outcomesOf(read(first, 0, 'empty'), read(second, 500, outcome))).toEqual(['empty', outcome]);
});

test.each([-2, 0.1, 2])('the page is named as the reader, after another one, if a member is %d ms ahead', (aheadMs) => {
  const listed = requestsOf(read('n1', 0, 'empty'), read('page', 500), read('n1', 500 + aheadMs));
  expect(listed.map(({ client }) => client)).toEqual(['a client', 'The page']);
});
