import { expect, test } from 'vitest';
import { DiskWatch } from '../../../src/node/roles/disk-watch.ts';
import { contextOf } from '../../support/member/context.ts';
import { settled } from '../../support/member/manual-clock.ts';

function world() {
  const answers: (() => void)[] = [];
  const hanging =
    <Result>(result: Result) =>
    () =>
      new Promise<Result>((resolve) => answers.push(() => resolve(result)));
  const { clock, store } = contextOf({
    store: { load: hanging(new Map()), namesAfter: hanging({ names: [], next: undefined }) },
  });
  const disk = new DiskWatch(clock);
  const answer = async (call: number) => {
    answers[call]?.();
    await settled();
    return disk.waitingMs;
  };
  return { clock, store: disk.watch(store), answer };
}

test('a read that hangs counts until its own answer', async () => {
  const { clock, store, answer } = world();
  void store.load(['a']);
  void store.load(['b']);
  await clock.pass(4_000);
  expect([await answer(1), await answer(0)]).toEqual([4_000, 0]);
});

test('the time that a page of names waits for its turn does not count', async () => {
  const { clock, store, answer } = world();
  for (const pattern of ['a', 'b']) void store.namesAfter({ pattern, after: '', count: 1 });
  await clock.pass(4_000);
  expect(await answer(0)).toBe(0);
});
