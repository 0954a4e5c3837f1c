import { expect, test } from 'vitest';
import { Requests } from '../../page/drawing/requests.ts';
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

function outcomesOf(...reads: RecordedEvent[][]): (string | undefined)[] {
  const requests = new Requests();
  for (const event of reads.flat().sort((a, b) => a.atMs - b.atMs)) requests.take(event);
  return requests.all.map(({ outcome }) => outcome);
}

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
  expect(outcomesOf(read(first, 0, 'empty'), read(second, apartMs))).toEqual(['empty', 'decided']);
});
