import { expect, test } from 'vitest';
import { Lifetime } from '../../../src/common/timing/lifetime.ts';
import { ManualClock, settled } from '../../support/member/manual-clock.ts';

function world() {
  const clock = new ManualClock();
  const seen: unknown[] = [];
  return { clock, seen, lifetime: new Lifetime(clock, (cause) => seen.push(cause)) };
}

test('an action runs after its delay, unless it is cancelled or the end comes first', async () => {
  const { clock, seen, lifetime } = world();
  lifetime.after(10, () => seen.push('in time'));
  lifetime.after(10, () => seen.push('cancelled'))();
  lifetime.after(30, () => seen.push('too late'));
  await clock.pass(20);
  lifetime.end();
  lifetime.after(0, () => seen.push('after the end'));
  expect(clock.timers).toBe(0);
  expect(seen).toEqual(['in time']);
});

test('a sleep lasts for its time, or until the end', async () => {
  const { clock, seen, lifetime } = world();
  for (const delayMs of [10, 1_000]) void lifetime.sleep(delayMs).then(() => seen.push(clock.now()));
  await clock.pass(20);
  lifetime.end();
  await lifetime.sleep(1_000);
  expect(seen).toEqual([10, 20]);
  expect(clock.timers).toBe(0);
});

test('a failure is reported only before the end', async () => {
  const { seen, lifetime } = world();
  lifetime.run(Promise.reject('before'));
  await settled();
  lifetime.end();
  lifetime.run(Promise.reject('after'));
  await settled();
  expect(seen).toEqual(['before']);
});

test('the actions of the end run once and in order, also if one of them ends it again', () => {
  const { seen, lifetime } = world();
  lifetime.onEnd(() => seen.push(1));
  lifetime.onEnd(() => seen.push('cancelled'))();
  lifetime.onEnd(() => lifetime.end());
  lifetime.onEnd(() => seen.push(2));
  lifetime.end();
  lifetime.end();
  lifetime.onEnd(() => seen.push(3));
  expect(seen).toEqual([1, 2, 3]);
});

test('a child ends with its parent, and not the other way round', () => {
  const { lifetime } = world();
  const [first, second] = [lifetime.child(), lifetime.child()];
  first.end();
  expect([lifetime.hasEnded, second.hasEnded]).toEqual([false, false]);
  lifetime.end();
  expect([second.hasEnded, lifetime.child().hasEnded]).toEqual([true, true]);
});
