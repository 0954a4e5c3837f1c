import { expect, test } from 'vitest';
import { Lifetime } from '../../../src/common/timing/lifetime.ts';
import { RuleReporter } from '../../../src/node/retire/rule-reporter.ts';
import { retirementEntryOf } from '../../../src/protocol/register.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';
import { TestStore } from '../../support/member/test-store.ts';

test('a requested rule is reported when it is applied and when it is erased, also across a start, and a move never', async () => {
  const [store, clock] = [new TestStore('n1'), new ManualClock()];
  const erasure = { erasedEntries: 1, erasedRegisters: 0, freedBytes: 0 };
  const move = (before: number) => ({ kind: 'time', name: 'pay', before }) as const;
  for (const name of ['erased', 'unerased']) await store.retire(name);
  const reports: string[] = [];
  const reporter = new RuleReporter({
    store: { retired: store.retired, erasure, loadForCopy: (names) => store.loadForCopy(names) },
    lifetime: new Lifetime(clock, (cause) => reports.push(`failed: ${cause}`)),
    report: ({ stage, rule }) => reports.push(`${stage} ${rule.kind} ${rule.name} ${rule.entry}`),
  });
  await store.retire({ kind: 'keep', name: 'pay', keepMs: 1_000 });
  await store.retire(move(1));
  await store.retire({ ...move(2), made: { atMs: 3 } });
  reporter.wake();
  await clock.pass(1_000);
  expect(reports.splice(0)).toEqual(['applied keep pay 3', 'applied time pay 5']);
  for (const [entries, report] of [
    [4, 'erased name unerased 2'],
    [5, 'erased time pay 5'],
  ] as const) {
    erasure.erasedEntries = entries;
    await clock.pass(1_000);
    expect(reports.splice(0)).toEqual([report]);
  }
  expect(clock.timers).toBe(0);
});

test('a rule in a damaged block stops neither the member nor the reports of later rules', async () => {
  const [store, clock] = [new TestStore('n1'), new ManualClock()];
  const reports: string[] = [];
  const reporter = new RuleReporter({
    store,
    lifetime: new Lifetime(clock, (cause) => reports.push(`failed: ${cause}`)),
    report: ({ stage, rule }) => reports.push(`${stage} ${rule.name} ${rule.entry}`),
  });
  await store.retire('damaged');
  store.damageRegister(retirementEntryOf(1));
  reporter.wake();
  await clock.pass(1);
  await store.retire('intact');
  reporter.wake();
  await clock.pass(1);
  expect(reports).toEqual(['applied intact 2']);
});
