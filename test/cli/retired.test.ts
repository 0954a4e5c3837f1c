import { expect, test } from 'vitest';
import { tableOf } from '../../src/cli/commands/status.ts';
import { describeOverview, overviewOf } from '../../src/cli/retirement/overview.ts';
import { listRules } from '../../src/cli/retirement/rule-list.ts';
import { reportOf } from '../../src/cli/status/report.ts';
import type { ServiceStatus } from '../../src/contract/status.ts';
import type { Retirement } from '../../src/protocol/retirement.ts';

const DAY_MS = 86_400_000;
const MARK_MS = Date.parse('2026-11-01');
const ON_TIME_MS = MARK_MS + 7 * DAY_MS;
const LOG: readonly (readonly Retirement[])[] = [
  [{ kind: 'name', name: 'users.17' }],
  [{ kind: 'number', name: 'leader', stem: 'epoch-', before: 40 }],
  [{ kind: 'number', name: 'leader', stem: 'epoch-', before: 50 }],
  [
    { kind: 'keep', name: 'pay', keepMs: 7 * DAY_MS },
    { kind: 'time', name: 'pay', before: MARK_MS },
  ],
];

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
  const overview = overviewOf(await listRules(LOG, ON_TIME_MS + DAY_MS), answers);
  expect(describeOverview(overview, undefined)).toBe(`cluster stele, prefix register: 3 rules

name      retired
leader    before epoch-50
pay       before 2026-11-01, keep 7d, overdue by 23 h
users.17  all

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
  expect(await listRules(LOG, ON_TIME_MS, name)).toMatchObject({ rules, isRetired, entries });
});

test('a name is erased while stores still work on later rules, but not while a learner stands for a member', async () => {
  const list = await listRules(LOG, ON_TIME_MS, 'users.17');
  const two = [answer('n1', 4, 1), answer('n2', 4, 1)];
  expect(overviewOf(list, [...two, answer('n3', 4, 1)]).isErased).toBe(true);
  expect(overviewOf(list, [...two, answer('n3', 4, 4, { epoch: -1 })]).isErased).toBe(false);
});

test('it lists 150,000 rules', async () => {
  const log = Array.from({ length: 150_000 }, (_, at): Retirement[] => [{ kind: 'name', name: `users.${at}` }]);
  const overview = overviewOf(await listRules(log, 0), [answer('n1', 1, 1)]);
  expect(describeOverview(overview, undefined).match(/^users/gm)).toHaveLength(150_000);
});

test('the status names the rules, a store that erases, and an overdue mark', () => {
  const retirement = { entries: 4, rules: 3, erasedEntries: 4, erasedRegisters: 0, freedBytes: 0, markLagMs: 600_000 };
  const report = reportOf([answer('n1', 4, 4), answer('n2', 4, 2), answer('n3', 4, 4, { retirement })]);
  const notes = ['', 'erases retired registers', 'by its clock a mark is overdue by 10 min'];
  expect(report.members.map(({ note }) => note)).toEqual(notes);
  expect(tableOf(report)).toContain('retirement: 3 rules, see stele retired\nquorum: yes');
});
