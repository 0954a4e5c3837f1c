import { describe, expect, it } from 'vitest';
import { checkHistory } from './check.ts';
import type { Call, Publication, ReadCall, ReadOutcome, RetireCall, Seen, WriteCall, WriteOutcome } from './history.ts';

const a: Seen = { opId: 'a', value: 'A' };
const b: Seen = { opId: 'b', value: 'B' };

type Interval = readonly [invokedAt: number, returnedAt?: number];

const base = ([invokedAt, returnedAt]: Interval, seen: Seen | undefined) => ({
  id: invokedAt,
  client: 'c',
  member: 'n1',
  register: 'r',
  invokedAt,
  ...(returnedAt === undefined ? {} : { returnedAt }),
  ...(seen === undefined ? {} : { seen }),
});

function write(
  proposal: Seen,
  at: Interval,
  outcome: WriteOutcome,
  seen = outcome === 'won' ? proposal : undefined,
): WriteCall {
  return { ...base(at, seen), kind: 'write', proposal, outcome };
}

function read(at: Interval, outcome: ReadOutcome, seen?: Seen): ReadCall {
  return { ...base(at, seen), kind: 'read', outcome };
}

function published(decision: Seen): Publication {
  return { at: 90, member: 'n1', register: 'r', decision };
}

function violated(calls: readonly Call[], publications: readonly Publication[] = []): string[] {
  return checkHistory({ calls, publications }).map(({ property }) => property);
}

describe('histories that are as promised pass', () => {
  it.each<[string, Call[]]>([
    ['empty, then written, then read', [read([1, 2], 'empty'), write(a, [3, 4], 'won'), read([5, 6], 'decided', a)]],
    [
      'a read beside the write may see it or not',
      [write(a, [1, 6], 'won'), read([2, 3], 'empty'), read([4, 5], 'decided', a)],
    ],
    [
      'an unknown write that took effect later',
      [write(a, [1, 2], 'unknown'), read([3, 4], 'empty'), read([5, 6], 'decided', a)],
    ],
    [
      'an unknown write that never did',
      [write(a, [1, 2], 'unknown'), write(b, [3, 4], 'won'), write(a, [5, 6], 'lost', b)],
    ],
    ['a write that was never answered took effect', [write(a, [1], 'unknown'), write(b, [3, 4], 'lost', a)]],
    ['a retry wins again', [write(a, [1, 2], 'won'), write(a, [3, 4], 'won'), write(b, [5, 6], 'lost', a)]],
    ['a refused write, sent again', [write(a, [1, 2], 'refused'), read([3, 4], 'empty'), write(a, [5, 6], 'won')]],
    ['reads that fail say nothing', [write(a, [1, 2], 'won'), read([3, 4], 'unavailable'), read([5, 6], 'refused')]],
  ])('%s', (_, calls) => {
    expect(violated(calls, [])).toEqual([]);
  });
});

it('a list is flagged that misses what was seen to be decided before, and no other', () => {
  const calls = [write(a, [1, 4], 'won')];
  const listed = (invokedAt: number, ...names: string[]) =>
    checkHistory({
      calls,
      publications: [],
      listings: [{ client: 'l', invokedAt, returnedAt: 9, registers: new Set(names) }],
    });
  expect(listed(5, 'r')).toEqual([]);
  expect(listed(3)).toEqual([]);
  expect(listed(5, 'other')).toMatchObject([
    { property: 'a list misses nothing that was decided before', register: 'r' },
  ]);
});

describe('histories that break a promise are flagged', () => {
  it.each<[string, string, Call[], Publication[]]>([
    [
      'two writes won, one after the other',
      'once a write won, every later one fails',
      [write(a, [1, 2], 'won'), write(b, [3, 4], 'won')],
      [],
    ],
    ['two writes won at once', 'one winner', [write(a, [1, 3], 'won'), write(b, [2, 4], 'won')], []],
    [
      'empty after a write won',
      'once written, every later read returns it or fails',
      [write(a, [1, 2], 'won'), read([3, 4], 'empty')],
      [],
    ],
    [
      'another value after a write won',
      'once written, every later read returns it or fails',
      [write(b, [0], 'unknown'), write(a, [1, 2], 'won'), read([3, 4], 'decided', b)],
      [],
    ],
    [
      'a value before it was written',
      'reads return empty until a value is written',
      [read([1, 2], 'decided', a), write(a, [3, 4], 'won')],
      [],
    ],
    [
      'a value that nobody wrote',
      'only proposed values',
      [write(a, [1, 2], 'unknown'), read([3, 4], 'decided', b)],
      [],
    ],
    [
      'the value of one operation with the id of another',
      'only proposed values',
      [write(a, [1, 2], 'unknown'), read([3, 4], 'decided', { ...a, value: 'B' })],
      [],
    ],
    ['a retry that loses to itself', 'won carries the own value, lost another', [write(a, [1, 2], 'lost', a)], []],
    [
      'a retry that is told another outcome',
      'a retry is told the same',
      [write(a, [1, 2], 'won'), write(b, [1, 9], 'unknown'), write(a, [3, 4], 'lost', b)],
      [],
    ],
    ['lost, to nothing', 'won carries the own value, lost another', [write(a, [1, 2], 'lost')], []],
    [
      'two decisions published',
      'published decisions agree',
      [write(a, [1, 2], 'unknown'), write(b, [3, 4], 'unknown')],
      [published(a), published(b)],
    ],
    [
      'published other than seen',
      'published decisions agree',
      [write(a, [1, 2], 'won'), write(b, [3, 4], 'unknown')],
      [published(b)],
    ],
    [
      'a read of nothing after a read of something',
      'linearizability',
      [write(a, [1, 9], 'unknown'), read([2, 3], 'decided', a), read([4, 5], 'empty')],
      [],
    ],
    [
      'two reads that differ',
      'linearizability',
      [
        write(a, [1, 9], 'unknown'),
        write(b, [2, 9], 'unknown'),
        read([3, 4], 'decided', a),
        read([5, 6], 'decided', b),
      ],
      [],
    ],
    [
      'lost to a write that had not begun',
      'linearizability',
      [write(b, [1, 2], 'lost', a), write(a, [3, 4], 'won')],
      [],
    ],
    [
      'empty after another write lost',
      'linearizability',
      [write(a, [1, 9], 'unknown'), write(b, [2, 3], 'lost', a), read([4, 5], 'empty')],
      [],
    ],
    [
      'a refused write that took effect',
      'linearizability',
      [write(a, [1, 2], 'refused'), read([3, 4], 'decided', a)],
      [],
    ],
  ])('%s', (_, property, calls, publications) => {
    expect(violated(calls, publications)).toContain(property);
  });
});

describe('after a retirement', () => {
  const retirement = { rule: { kind: 'name', name: 'r' }, invokedAt: 10, returnedAt: 12, outcome: 'retired' } as const;
  const gone = (at: Interval): Call => ({ ...read(at, 'refused'), isRetired: true });
  const properties = (calls: Call[], retirements: RetireCall[] = [retirement]) =>
    checkHistory({ calls, publications: [], retirements }).map(({ property }) => property);

  it('refusals, and the value of an earlier write, are as promised', () => {
    const calls = [read([11, 13], 'empty'), write(a, [9, 14], 'unknown'), write(a, [15, 16], 'won'), gone([9, 17])];
    expect(properties(calls)).toEqual([]);
  });

  it('a new winner and an empty read are flagged', () => {
    expect(properties([write(a, [13, 14], 'won')])).toEqual(['a retired name is never newly won']);
    expect(properties([read([13, 14], 'empty')])).toEqual(['a retired name is never read as empty']);
  });

  it('a name counts as retired only for a request that was made and not refused', () => {
    const flagged = ['only names that a requested rule covers are retired'];
    expect(properties([gone([1, 2])])).toEqual(flagged);
    expect(properties([gone([13, 14])], [{ ...retirement, outcome: 'refused' }])).toEqual(flagged);
    expect(properties([gone([13, 14])], [{ ...retirement, rule: { kind: 'name', name: 'other' } }])).toEqual(flagged);
  });

  it('a list may leave the name out, unless it ended before', () => {
    const listed = (returnedAt: number) => {
      const listings = [{ client: 'l', invokedAt: 5, returnedAt, registers: new Set<string>() }];
      return checkHistory({ calls: [write(a, [1, 4], 'won')], publications: [], listings, retirements: [retirement] });
    };
    expect([listed(9).length, listed(11).length]).toEqual([1, 0]);
  });
});
