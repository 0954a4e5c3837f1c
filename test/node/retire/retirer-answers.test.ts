import { expect, test } from 'vitest';
import type { RetireRequest, RetireResult } from '../../../src/common/contract/retirement.ts';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { Retirer } from '../../../src/node/retire/retirer.ts';
import { encodeEntry } from '../../../src/protocol/retirement-log.ts';
import { world as logWorld } from './rule-log-world.ts';

const { operationTimeoutMs } = DEFAULT_SETTINGS;

function world() {
  const made = logWorld();
  const retirer = new Retirer(made.context, made.log);
  const retire = (rule: RetireRequest | string) => {
    const results: RetireResult[] = [];
    retirer.retire(typeof rule === 'string' ? { kind: 'name', name: rule } : rule, (result) => results.push(result));
    return results;
  };
  return { ...made, retire };
}

test('a request succeeds only once a majority has applied its entry', async () => {
  const { stores, clock, retire } = world();
  const results = retire('a');
  await clock.pass(operationTimeoutMs / 2);
  expect([stores[0].retired.covers('a'), results]).toEqual([true, []]);
  await stores[1].retire('a');
  await clock.pass(100);
  expect([results, clock.timers]).toEqual([[{ outcome: 'retired', isNew: true }], 0]);
});

test('a repeated request adds no entry, and waits for a majority too', async () => {
  const { stores, clock, retire } = world();
  await stores[0].retire('a');
  const results = retire('a');
  await clock.pass(100);
  expect(results).toEqual([]);
  await stores[1].retire('a');
  await clock.pass(100);
  expect([results, stores[0].retired.entries]).toEqual([[{ outcome: 'retired', isNew: false }], 1]);
});

test('a request whose entry loses to another one gets the next entry', async () => {
  const { stores, clock, paxos, retire } = world();
  const other = { opId: 'other', value: encodeEntry([{ kind: 'name', name: 'other' }]) };
  paxos.decide = (own) => (stores[0].retired.entries === 0 ? other : own);
  retire('a');
  await clock.pass(100);
  expect([stores[0].retired.entries, stores[0].retired.covers('a')]).toEqual([2, true]);
});

test('a request that was proposed ends as unknown, once, while one that never was is refused', async () => {
  const { clock, retire } = world();
  const [proposed, future] = [retire('a'), retire({ kind: 'time', name: 'b', before: 1 })];
  await clock.pass(2 * operationTimeoutMs);
  expect([proposed, future]).toMatchObject([[{ outcome: 'unknown' }], [{ outcome: 'refused', code: 400 }]]);
  expect(clock.timers).toBe(0);
});

test('a request is still answered if an earlier one of its entry has timed out', async () => {
  const { stores, clock, delay, retire } = world();
  for (const peer of stores.slice(1)) delay(peer, 200);
  const first = retire('a');
  await clock.pass(150);
  const second = retire('b');
  stores[1].onPull = () => undefined;
  await clock.pass(operationTimeoutMs - 150);
  await stores[1].retire('a', 'b');
  await clock.pass(140);
  expect([first, second]).toEqual([[{ outcome: 'unknown' }], [{ outcome: 'retired', isNew: true }]]);
});

test('a rule records the agreed time and its sender, and a dry run adds none', async () => {
  const { stores, clock, retire } = world();
  for (const store of stores) store.timeMs = 9_000;
  const dry = retire({ kind: 'keep', name: 'pay', keepMs: 1_000, isDryRun: true });
  retire({ kind: 'name', name: 'a', by: 'ada' });
  await clock.pass(100);
  expect(dry).toEqual([{ outcome: 'dry-run', mark: { before: 8_000, isStrict: true } }]);
  expect([...stores[0].retired.rules()]).toEqual([
    { kind: 'name', name: 'a', made: { atMs: 9_000, by: 'ada' }, entry: 1 },
  ]);
});

test('the end of the member answers the requests that wait and later ones, and leaves no timer', async () => {
  const { context, clock, retire } = world();
  const proposed = retire('a');
  await clock.pass(100);
  const waiting = retire('b');
  context.lifetime.end();
  const stopped = [{ outcome: 'refused', code: 503, error: expect.stringContaining('This member stops') }];
  expect([proposed, waiting, retire('c')]).toEqual([[{ outcome: 'unknown' }], stopped, stopped]);
  await clock.pass(0);
  expect(clock.timers).toBe(0);
});
