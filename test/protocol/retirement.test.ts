import { describe, expect, test } from 'vitest';
import { onReply, startRound } from '../../src/protocol/proposer.ts';
import { findingOf, onAnswer, startInquiry } from '../../src/protocol/reader.ts';
import { UNTOUCHED } from '../../src/protocol/register.ts';
import {
  isClosed,
  mustTakeRules,
  onRetiredRequest,
  type Retirement,
  Retirements,
} from '../../src/protocol/retirement.ts';
import { accept, ballot, decide, heldReply, NAME, prepare, QUERY } from '../support/paxos.ts';

const RETIRED = { type: 'retired', name: NAME } as const;

function tableOf(...rules: Retirement[]): Retirements {
  const retired = new Retirements();
  retired.apply(rules);
  return retired;
}

describe('a retired name', () => {
  test('is answered "retired" by an acceptor, which saves nothing', () => {
    for (const request of [prepare('1/n1/1'), accept('1/n1/1', 'v'), QUERY])
      expect(onRetiredRequest(UNTOUCHED, request)).toEqual({ state: UNTOUCHED, reply: RETIRED });
    expect(onRetiredRequest(UNTOUCHED, decide('1/n1/1', 'v'))).toEqual({ state: UNTOUCHED, reply: null });
  });

  test('ends a round with the first such answer', () => {
    const round = startRound(NAME, ballot('1/n1/1'), null);
    expect(onReply(round, 'n2', RETIRED, 3)).toEqual({ phase: 'retired', name: NAME });
  });

  test('does not read as empty after such an answer, whatever the others say', () => {
    const answered = onAnswer(onAnswer(startInquiry(NAME), 'n1', heldReply(null)), 'n2', RETIRED);
    expect(findingOf(onAnswer(answered, 'n3', heldReply(null)), 3)).toEqual({ type: 'retired' });
  });

  test('is closed to fast accepts and state transfers', () => {
    expect(['a', 'b'].map((name) => isClosed(tableOf({ kind: 'name', name: 'a' }), name))).toEqual([true, false]);
  });
});

test('a member takes the rules of a store that has applied more before it uses its page', () => {
  expect([1, 2, 3].map((own) => mustTakeRules(own, 2))).toEqual([true, false, false]);
});

describe('the table of rules', () => {
  const NUMBER: Retirement = { kind: 'number', name: 'n', stem: 'e', before: 7, entry: 1 };
  const TIME: Retirement = { kind: 'time', name: 't', before: 9, entry: 1 };
  const KEEP: Retirement = { kind: 'keep', name: 't', keepMs: 1_000, entry: 1 };
  const WHOLE: Retirement = { kind: 'name', name: 't', entry: 1 };

  test('keeps marks of times and of numbers apart', () => {
    const retired = tableOf(NUMBER, TIME);
    const marks = ['n', 't', 'other'].map((name) => [
      retired.markOf(name),
      retired.markOf(name, 'e'),
      retired.hasMarks(name),
    ]);
    expect(marks).toEqual([
      [undefined, 7, true],
      [9, undefined, true],
      [undefined, undefined, false],
    ]);
    expect([...retired.rules()]).toEqual([NUMBER, TIME]);
  });

  test('holds a keep while its mark moves, until the keep ends or its name is retired', () => {
    expect([...tableOf(KEEP, TIME).rules()]).toEqual([TIME, KEEP]);
    expect([...tableOf(KEEP, { ...KEEP, keepMs: null }).rules()]).toEqual([]);
    expect([...tableOf(KEEP, WHOLE).rules()]).toEqual([WHOLE]);
  });

  test.each<Retirement>([
    { kind: 'name', name: 'n' },
    { kind: 'number', name: 'n', stem: 'e', before: 7 },
  ])('ends the keeps below the names that a rule of the kind $kind retires', (rule) => {
    const retired = tableOf({ ...KEEP, name: 'n.e1.pay' }, KEEP);
    expect(retired.keeps.size).toBe(2);
    retired.apply([rule]);
    expect([...retired.rules()].filter(({ kind }) => kind === 'keep')).toEqual([KEEP]);
    expect([...retired.keeps.keys()]).toEqual(['t']);
  });

  test('lets a padded number pass a strict mark, but not one that was ever wider', () => {
    const padded = '17'.padStart(26, '0');
    const strict = { ...TIME, before: 10, isStrict: true };
    const tables = [[strict], [{ ...strict, before: 5 }, strict], [TIME], [TIME, strict], [strict, TIME]];
    const found = tables
      .map((rules) => tableOf(...rules))
      .map((one) => [one.covers(`t.${padded}`), one.timeOf('t', padded)]);
    expect(found).toEqual([
      [false, undefined],
      [false, undefined],
      [true, 0],
      [true, 0],
      [true, 0],
    ]);
    expect([tableOf(NUMBER).isStrict('n'), tableOf(NUMBER).timeOf('n', '1970-01')]).toEqual([undefined, undefined]);
  });

  test('tells whether it was ever given a strict mark', () => {
    const tables = [tableOf(NUMBER, TIME), tableOf({ ...TIME, isStrict: true }, WHOLE)];
    expect(tables.map(({ hadStrictMark }) => hadStrictMark)).toEqual([false, true]);
  });

  test('keeps the origin of a mark through its moves, and loses nothing in a copy', () => {
    const made = { atMs: 5, by: 'ada' };
    const retired = tableOf({ ...TIME, isStrict: true, made }, { ...KEEP, made }, NUMBER);
    for (const before of [20, 20]) retired.apply([{ kind: 'time', name: 't', before, isStrict: true }]);
    const copy = new Retirements();
    copy.apply(JSON.parse(JSON.stringify([...retired.rules()])), retired.entries);
    const moved = { ...TIME, before: 20, isStrict: true, made, entry: 2 };
    expect([...copy.groups(0)]).toEqual([[moved, { ...KEEP, made }], [NUMBER]]);
    expect([...copy.groups(1)]).toEqual([[NUMBER]]);
  });

  test('never opens a retired name again for a later mark', () => {
    expect([...tableOf(WHOLE, TIME, KEEP).rules()]).toEqual([WHOLE]);
  });
});

test('a table tells whether a retired name had marks, and nothing of a name that it does not know', () => {
  const retired = tableOf(
    { kind: 'number', name: 'marked', stem: '', before: 3 },
    { kind: 'name', name: 'marked' },
    { kind: 'name', name: 'plain' },
  );
  expect([...retired.rules()]).toEqual([
    { kind: 'name', name: 'marked', entry: 1, hadMarks: true },
    { kind: 'name', name: 'plain', entry: 1 },
  ]);
  expect(retired.isStrict('unknown')).toBeUndefined();
});
