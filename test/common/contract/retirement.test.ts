import { expect, test } from 'vitest';
import { coverOf, parseRetirement } from '../../../src/common/contract/retirement.ts';
import { Retirements } from '../../../src/protocol/retirement.ts';
import { decodeEntry, encodeEntry } from '../../../src/protocol/retirement-log.ts';

const NOW_MS = Date.UTC(2026, 10, 8, 12);
/** Both are of 2026-10-31T23:59:59.999Z, and the next two of a millisecond later. */
const [UUID, ULID] = [uuidAt(Date.UTC(2026, 10) - 1), ulidAt(Date.UTC(2026, 10) - 1)];
const [LATER_UUID, LATER_ULID] = [uuidAt(Date.UTC(2026, 10)), ulidAt(Date.UTC(2026, 10))];

function uuidAt(timeMs: number, version = 7): string {
  const hex = timeMs.toString(16).padStart(12, '0');
  return `${hex.slice(0, 8)}-${hex.slice(8)}-${version}abc-8def-0123456789ab`;
}

function ulidAt(timeMs: number): string {
  const digits = [...timeMs.toString(32).padStart(10, '0')];
  return `${digits.map((digit) => '0123456789ABCDEFGHJKMNPQRSTVWXYZ'[Number.parseInt(digit, 32)]).join('')}TSV4RRFFQ69G5FAV`;
}

function ruleOf(name: string, body: object) {
  const rule = parseRetirement(name, body);
  if (typeof rule === 'string') throw new Error(rule);
  return rule;
}

test.each<[object, string[], string[]]>([
  [{}, ['a.b', 'a.b.c', 'a.b.c.d'], ['a', 'a.bc', 'a.B', 'b.a.b']],
  [
    { before: 50 },
    ['a.b.0', 'a.b.49', 'a.b.007.x'],
    ['a.b', 'a.b.50', 'a.b.100', 'a.b.v1', 'a.b.-1', 'a.b.1e1', 'a.b.x.1'],
  ],
  [
    { before: 'epoch-40' },
    ['a.b.epoch-39', 'a.b.epoch-0.x'],
    ['a.b.epoch-40', 'a.b.39', 'a.b.epoch39', 'a.b.epoch-3-9'],
  ],
  [
    { before: '2026-11-01' },
    ['2026-10', '2026-10-31', '2026-10-31T23.x', UUID, UUID.toUpperCase(), ULID, ULID.toLowerCase()].map(
      (t) => `a.b.${t}`,
    ),
    ['2026-11', '2026-11-01', '2026-11-01T00', '2026', '2026-02-30', '2026-13', '2026-10-31T24', '0050-01', '17']
      .concat(LATER_UUID, LATER_ULID, uuidAt(1, 4))
      .map((token) => `a.b.${token}`),
  ],
  [{ before: '2026-11-01T13:30:00+01:00' }, ['a.b.2026-11-01T11'], ['a.b.2026-11-01T12', 'a.b.2026-11-01']],
  [{ keep: '7d' }, ['a.b.2026-11-01T11', `a.b.${LATER_UUID}`], ['a.b.2026-11-01T12', 'a.b.2026-11-01', 'a.b']],
  [{ keep: 'forever' }, [], ['a.b', 'a.b.2020-01']],
])('%j covers exactly its names', (body, covered, open) => {
  expect([...covered, ...open].filter(coverOf(ruleOf('a.b', body), NOW_MS))).toEqual(covered);
});

test.each<unknown>([
  ...[
    -1,
    1.5,
    2 ** 53,
    '',
    '5,000',
    '2026-02-30',
    '2026-11-01T13:30',
    '2026-02-30T13:30Z',
    UUID,
    null,
    undefined,
    [1],
  ].map((before) => ({ before })),
  ...[7, '7', '0d', '1.5h', '7 d', '7w', null, undefined].map((keep) => ({ keep })),
  { before: 1, keep: '7d' },
  { befor: 1 },
  [],
  null,
  undefined,
])('%j is refused, and never taken for the whole name', (body) => {
  expect(parseRetirement('a', body)).toEqual(expect.any(String));
});

test.each(['a.>', 'a.*', '_retired', ''])('the name %j is refused', (name) => {
  expect(parseRetirement(name, {})).toEqual(expect.any(String));
});

test('a mark never moves back, counts once, and survives being listed and encoded', () => {
  const table = new Retirements();
  for (const before of [5, 9, 7, 'v3', '2026-01']) table.apply([ruleOf('log', { before })]);
  table.apply([ruleOf('pay', { keep: '1h' }), ruleOf('old', { before: 1 }), ruleOf('old', {})]);
  const copy = new Retirements();
  copy.apply(decodeEntry(encodeEntry([...table.rules()])), table.entries);
  for (const one of [table, copy]) {
    expect([one.entries, one.size, one.markOf('log', ''), [...one.keeps]]).toEqual([6, 4, 9, [['pay', 3_600_000]]]);
    expect(['log.8', 'log.9', 'log.v2', 'log.2025-12', 'old.5'].map((name) => one.covers(name))).toEqual([
      true,
      false,
      true,
      true,
      true,
    ]);
  }
});

test('a rule of a later release is not overlooked', () => {
  expect(() => decodeEntry(new TextEncoder().encode('[{"kind":"pattern","name":"a"}]'))).toThrow(/later release/);
});
