import { expect, test } from 'vitest';
import { type RegisterState, UNTOUCHED } from '../../src/protocol/register.ts';
import { type Retirement, Retirements } from '../../src/protocol/retirement.ts';
import { applySaved, decidesEntry, decodeEntry, encodeEntry, entriesAfter } from '../../src/protocol/retirement-log.ts';
import { ballot, state } from '../support/paxos.ts';

/** The state of an entry that retires one name. */
function entry(name: string, decided = true): RegisterState {
  const proposal = { opId: 'op', value: encodeEntry([{ kind: 'name', name }]) };
  return state('1/n1/1', { ballot: ballot('1/n1/1'), proposal }, decided);
}

/** Applies the entries of a store, from the first on, to a table that has some of them already. */
async function applied(entries: readonly (RegisterState | undefined)[], already = 0): Promise<Retirements> {
  const saved = entries.flatMap((one, at) => (one === undefined ? [] : [[`_retired.${at + 1}`, one] as const]));
  const retired = new Retirements();
  retired.apply([], already);
  await applySaved(retired, async (names) => new Map(saved.filter(([name]) => names.includes(name))));
  return retired;
}

test('the entries after a number are listed up to the last one, 256 at most', () => {
  expect(entriesAfter(3, 5)).toEqual(['_retired.4', '_retired.5']);
  expect(entriesAfter(3)).toHaveLength(256);
});

test('a save decides an entry only if it has one as decided', () => {
  const change = (name: string, decided: boolean) => ({ name, before: UNTOUCHED, after: entry('a', decided) });
  expect(decidesEntry([change('a', true), change('_retired.1', false)])).toBe(false);
  expect(decidesEntry([change('a', true), change('_retired.1', true)])).toBe(true);
});

test.each([
  ['missing', undefined],
  ['only accepted', entry('b', false)],
])('a store applies no entry from the first one on that is %s', async (_, second) => {
  expect([...(await applied([entry('a'), second, entry('c')])).rules()]).toEqual([
    { kind: 'name', name: 'a', entry: 1 },
  ]);
});

test('a store applies all further entries, however many they are', async () => {
  const entries = Array.from({ length: 300 }, (_, at) => entry(`r${at}`));
  expect(await applied(entries, 1)).toMatchObject({ entries: 300, size: 299 });
});

test('strict marks are stored as a kind that earlier releases lack, and those of one move share a rule', () => {
  const strict = (name: string, before: number): Retirement => ({ kind: 'time', name, before, isStrict: true });
  const wide: Retirement = { kind: 'time', name: 'd', before: 1 };
  const rules = [strict('a', 1), strict('b', 1), strict('c', 2), wide];
  expect(JSON.parse(new TextDecoder().decode(encodeEntry(rules)))).toEqual([
    { kind: 'strict', before: 1, names: ['a', 'b'] },
    { kind: 'strict', before: 2, names: ['c'] },
    wide,
  ]);
  expect(decodeEntry(encodeEntry(rules))).toEqual(rules);
});
