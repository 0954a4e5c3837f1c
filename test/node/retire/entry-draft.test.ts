import { describe, expect, test } from 'vitest';
import { EntryDraft } from '../../../src/node/retire/entry-draft.ts';
import {
  KEEPS_MAX,
  RETIREMENTS_MAX,
  type Retired,
  type Retirement,
  Retirements,
} from '../../../src/protocol/retirement.ts';

const NOW_MS = 100_000;
const time = (before: number, name = 'a'): Retirement => ({ kind: 'time', name, before, isStrict: true });
const keep = (keepMs: number | null, name = 'a'): Retirement => ({ kind: 'keep', name, keepMs });
const number = (before: number): Retirement => ({ kind: 'number', name: 'a', stem: '', before });

function tableOf(...rules: Retirement[]): Retirements {
  const retired = new Retirements();
  retired.apply(rules);
  return retired;
}

/** Returns the verdict on a request, and the rules that it adds to the entry. */
function drafted(retired: Retired, request: Retirement) {
  const draft = new EntryDraft(retired, NOW_MS);
  return [draft.add(request), draft.rules];
}

test('a time mark may reach the agreed time, and no further; a number may be any', () => {
  expect(drafted(tableOf(), time(NOW_MS))).toEqual([true, [time(NOW_MS)]]);
  expect(drafted(tableOf(), time(NOW_MS + 1))).toMatchObject([
    { code: 400, error: expect.stringMatching(/00:01:40.001Z is in the future.*00:01:40.000Z/) },
    [],
  ]);
  expect(drafted(tableOf(), number(NOW_MS + 1))).toEqual([true, [number(NOW_MS + 1)]]);
});

test.each<[string, Retirement, Retirement]>([
  ['a mark at the same place', number(5), number(5)],
  ['an earlier mark', time(5), time(4)],
  ['a mark below a retired name', { kind: 'name', name: 'a' }, time(5, 'a.b')],
  ['the end of a keep that was never set', time(5), keep(null)],
])('%s changes nothing', (_, applied, request) => {
  expect(drafted(tableOf(applied), request)).toEqual([false, []]);
});

test('a name that is not retired yet becomes a rule, and no mark comes with it', () => {
  const rule: Retirement = { kind: 'name', name: 'a' };
  expect(drafted(tableOf(time(5)), rule)).toEqual([true, [rule]]);
});

describe('a keep', () => {
  test('that is new sets the mark by the agreed time', () => {
    expect(drafted(tableOf(), keep(1_000))).toEqual([true, [keep(1_000), time(99_000)]]);
  });

  test('that is repeated or shortened moves the mark by the difference at most, whatever the clocks say', () => {
    const retired = tableOf(keep(3_000), time(50_000));
    expect(drafted(retired, keep(3_000))).toEqual([false, []]);
    expect(drafted(retired, keep(1_000))).toEqual([true, [keep(1_000), time(52_000)]]);
  });

  test('that ends leaves the mark where it is', () => {
    expect(drafted(tableOf(keep(3_000), time(50_000)), keep(null))).toEqual([true, [keep(null)]]);
  });
});

describe('a time mark', () => {
  const plain = (before: number): Retirement => ({ kind: 'time', name: 'a', before });
  const wide = (before: number): Retirement => ({ kind: 'time', name: 'a', before, isStrict: false });

  test('that is new is strict, unless the request says otherwise', () => {
    expect(drafted(tableOf(), plain(5))).toEqual([true, [time(5)]]);
    expect(drafted(tableOf(), wide(5))).toEqual([true, [plain(5)]]);
    expect(drafted(tableOf(), keep(1_000))).toEqual([true, [keep(1_000), time(99_000)]]);
  });

  test('keeps its form, whatever a later request asks for', () => {
    expect(drafted(tableOf(plain(5)), time(6))).toEqual([true, [plain(6)]]);
    expect(drafted(tableOf(time(5)), wide(6))).toEqual([true, [time(6)]]);
  });

  test('that is more than a step behind its shortened keep is reported as lagging', () => {
    const outlookFrom = (before: number) => {
      const draft = new EntryDraft(tableOf(keep(3_000), time(before)), NOW_MS);
      draft.add(keep(1_000));
      return draft.outlookOf(keep(1_000));
    };
    expect(outlookFrom(50_000)).toEqual({ before: 52_000, isStrict: true, lagMs: 47_000 });
    expect(outlookFrom(96_000)).toEqual({ before: 98_000, isStrict: true });
  });
});

describe('the limit counts the new ones of the same entry', () => {
  test('for rules', () => {
    const retired = Object.defineProperty(tableOf(time(5)), 'size', { value: RETIREMENTS_MAX - 1 });
    const draft = new EntryDraft(retired, NOW_MS);
    const verdicts = [time(1, 'last'), time(1, 'more'), time(6)].map((rule) => draft.add(rule));
    expect(verdicts).toMatchObject([true, { code: 413, error: expect.stringContaining('250,000') }, true]);
  });

  test('but no keep below a retired name', () => {
    const keeps = Array.from({ length: KEEPS_MAX }, (_, at) => keep(1, `tenants.${at}.pay`));
    expect(drafted(tableOf(...keeps, { kind: 'name', name: 'tenants.7' }), keep(1))[0]).toBe(true);
  });

  test('for keeps', () => {
    const keeps = Array.from({ length: KEEPS_MAX - 1 }, (_, at) => keep(1, `r${at}`));
    const draft = new EntryDraft(tableOf(...keeps), NOW_MS);
    const verdicts = [keep(1, 'last'), keep(1, 'more'), keep(2, 'r0')].map((rule) => draft.add(rule));
    expect(verdicts).toMatchObject([true, { code: 413, error: expect.stringContaining('1,000') }, true]);
  });
});
