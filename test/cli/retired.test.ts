import { expect, test } from 'vitest';
import { takeRules } from '../../src/cli/admin/journal/entries.ts';
import { tableOf } from '../../src/cli/commands/status.ts';
import { describeOverview, overviewOf } from '../../src/cli/retirement/overview.ts';
import { listRules, withEarlierMoves } from '../../src/cli/retirement/rule-list.ts';
import { reportOf } from '../../src/cli/status/report.ts';
import type { ServiceStatus } from '../../src/common/contract/status.ts';
import { decodePull, decodePulled, encodePull, encodePulled } from '../../src/common/formats/journal.ts';
import type { Source } from '../../src/node/follow/source.ts';
import { type Retirement, Retirements } from '../../src/protocol/retirement.ts';
import { TestStore } from '../support/member/test-store.ts';

const DAY_MS = 86_400_000;
const MARK_MS = Date.parse('2026-11-01');
const ON_TIME_MS = MARK_MS + 7 * DAY_MS;
const LOG: readonly (readonly Retirement[])[] = [
  [{ kind: 'name', name: 'users.17', made: { atMs: MARK_MS, by: 'ada@desk' } }],
  [{ kind: 'number', name: 'leader', stem: 'epoch-', before: 40 }],
  [{ kind: 'number', name: 'leader', stem: 'epoch-', before: 50 }],
  [
    { kind: 'keep', name: 'pay', keepMs: 7 * DAY_MS },
    { kind: 'time', name: 'pay', before: MARK_MS, isStrict: true },
  ],
];

async function storeOf(log: typeof LOG): Promise<TestStore> {
  const store = new TestStore('n1');
  for (const rules of log) await store.retire(...rules);
  return store;
}

/** Lists the rules of a store as the command does. A member sends no table if a page is too small for it. */
async function listAt(store: TestStore, nowMs: number, name?: string, hasNoTable = false) {
  const source: Source = async (pull) => {
    const sent = decodePull(encodePull(hasNoTable ? { ...pull, table: undefined } : pull));
    return decodePulled(encodePulled(await store.source(sent)));
  };
  const table = new Retirements();
  await takeRules(source, table, store.retired.entries);
  const list = listRules(table, nowMs, name);
  return name === undefined ? list : await withEarlierMoves(list, name, source);
}

const listOf = async (log: typeof LOG, nowMs: number, name?: string) => listAt(await storeOf(log), nowMs, name);

function answer(member: string, entries: number, erasedEntries: number, given: Partial<ServiceStatus> = {}) {
  const retirement = { entries, rules: 3, erasedEntries, erasedRegisters: 1_200, freedBytes: 96_000 };
  const status: ServiceStatus = {
    ...{ prefix: 'register', cluster: 'stele', member, members: ['n1', 'n2', 'n3'], epoch: 0, state: 'serving' },
    ...{ storeId: member, incarnation: 1, takesWrites: false, clash: null, behindMs: 0, peers: [], settings: {} },
    ...{ registers: 1, commits: 1, pending: 0, retirement },
    ...given,
  };
  return status;
}

test('it shows each rule once, an overdue mark, and each store', async () => {
  const answers = [answer('n1', 4, 4), answer('n2', 4, 2), answer('o1', 1, 1, { epoch: -1 })];
  const overview = overviewOf(await listOf(LOG, ON_TIME_MS + DAY_MS), answers);
  expect(describeOverview(overview, undefined)).toBe(`cluster stele, prefix register: 3 rules

name      retired                                      made                  by
leader    before epoch-50                              -                     -
pay       before 2026-11-01, keep 7d, overdue by 23 h  -                     -
users.17  all                                          2026-11-01T00:00:00Z  ada@desk

store  role      state    applied  erased  registers  freed bytes
n1     member    erased         4       4      1,200       96,000
n2     member    erasing        4       2      1,200       96,000
o1     observer  behind         1       1      1,200       96,000
n3     member    down           -       -          -            -

A mark is overdue by this machine's clock. See docs/RUNBOOK.md#a-mark-is-stuck

erased: no, n2 is erasing, o1 is behind, n3 is down`);
});

test.each([
  ['users', ['users.17'], false, 1],
  ['users.17.email', ['users.17'], true, 1],
  ['users.170', [], false, 0],
  ['leader.epoch-39', ['leader'], true, 2],
  ['leader.epoch-50', [], false, 0],
  ['pay', ['pay'], false, 4],
])('the name %s narrows it to the rules of %j', async (name, names, isRetired, entries) => {
  const rules = names.map((name) => ({ name }));
  for (const hasNoTable of [false, true]) {
    expect(await listAt(await storeOf(LOG), ON_TIME_MS, name, hasNoTable)).toMatchObject({ rules, isRetired, entries });
  }
});

test.each([
  ['users.17', true, true, /erased: yes/],
  ['users', false, true, /erased: only what these rules cover.*users itself is not retired/],
  ['users.18', false, false, /which is not retired$/],
])('%s counts as erased only if it is retired', async (name, isErased, isCoveredErased, text) => {
  const overview = overviewOf(
    await listOf(LOG, ON_TIME_MS, name),
    ['n1', 'n2', 'n3'].map((id) => answer(id, 4, 4)),
  );
  expect(overview).toMatchObject({ isErased, isCoveredErased });
  expect(describeOverview(overview, name)).toMatch(text);
});

test('the rules cost as many pulls after 600 moves as after 100', async () => {
  const pullsAfter = async (length: number) => {
    const moves = Array.from({ length }, (_, at): Retirement[] => [
      { kind: 'time', name: 'pay', before: MARK_MS + at + 1 },
    ]);
    const store = await storeOf([...LOG, ...moves]);
    expect(await listAt(store, ON_TIME_MS, 'pay.2026-10')).toMatchObject({ rules: [{ before: MARK_MS + length }] });
    return store.pulls.length;
  };
  expect([await pullsAfter(100), await pullsAfter(600)]).toEqual([2, 2]);
});

test('the marks of a name that exceed a page are read from the log', async () => {
  const stemOf = (at: number) => at.toString(2).replaceAll('0', 'a').replaceAll('1', 'b');
  const marks = Array.from(
    { length: 1_000 },
    (_, at): Retirement => ({ kind: 'number', name: 'n', stem: stemOf(at), before: 1 }),
  );
  expect((await listOf([...LOG, marks], 0)).rules).toHaveLength(1_003);
});

test('a name is erased while stores still work on later rules, but not while a learner stands for a member', async () => {
  const list = await listOf(LOG, ON_TIME_MS, 'users.17');
  const two = [answer('n1', 4, 1), answer('n2', 4, 1)];
  expect(overviewOf(list, [...two, answer('n3', 4, 1)]).isErased).toBe(true);
  expect(overviewOf(list, [...two, answer('n3', 4, 4, { epoch: -1 })]).isErased).toBe(false);
});

test('it lists 150,000 rules', async () => {
  const rules = Array.from({ length: 150_000 }, (_, at): Retirement => ({ kind: 'name', name: `users.${at}` }));
  const store = new TestStore('n1');
  store.retired.apply(rules);
  const overview = overviewOf(await listAt(store, 0), [answer('n1', 1, 1)]);
  expect(describeOverview(overview, undefined).match(/^users/gm)).toHaveLength(150_000);
});

test('the status names the rules, a store that erases, and an overdue mark', () => {
  const retirement = { entries: 4, rules: 3, erasedEntries: 4, erasedRegisters: 0, freedBytes: 0, markLagMs: 600_000 };
  const report = reportOf([answer('n1', 4, 4), answer('n2', 4, 2), answer('n3', 4, 4, { retirement })]);
  const notes = ['', 'erases retired registers', 'by its clock a mark is overdue by 10 min'];
  expect(report.members.map(({ note }) => note)).toEqual(notes);
  expect(tableOf(report)).toContain('retirement: 3 rules, see stele retired\nquorum: yes');
});
