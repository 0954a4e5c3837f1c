import { expect, test } from 'vitest';
import type { ReadResult } from '../../../../src/common/contract/outcomes.ts';
import { Lister } from '../../../../src/node/follow/lists/lister.ts';
import { ReadWindow } from '../../../../src/node/follow/read-window.ts';
import { contextOf } from '../../../support/member/context.ts';
import { DECIDED, DECISION, TestStore, VOTED } from '../../../support/member/test-store.ts';

/** Lists a store, past a barrier with some undecided names. All reads have one result. */
function list(store: TestStore, undecided: readonly string[], result: ReadResult | undefined) {
  const { context } = contextOf();
  const lister = new Lister({
    ...context,
    window: new ReadWindow(context),
    store,
    barrier: { wait: async () => ({ type: 'passed', undecided }) },
    read: (_, done) => done(result),
  });
  return lister.list({ pattern: '>', withValues: false, bytesMax: 10_000, after: undefined, limit: 10 });
}

test('a name that only peers have belongs to the page whose range has it, including the last name of that range', async () => {
  const store = new TestStore('n1');
  store.namesAfter = async () => ({ names: [{ name: 'a', isDecided: true }], next: 'b' });
  const page = await list(store, ['b', 'c'], { outcome: 'decided', decision: DECISION });
  expect(page).toMatchObject({ registers: [{ name: 'a' }, { name: 'b' }], after: 'b' });
});

test('a name that this store and a peer both have is listed once', async () => {
  const store = new TestStore('n1');
  await store.put(VOTED, 'a');
  const page = await list(store, ['a'], { outcome: 'decided', decision: DECISION });
  expect(page).toMatchObject({ registers: [{ name: 'a' }] });
});

test('a retired register is not listed, even if a read would still find its decision', async () => {
  const store = new TestStore('n1');
  await store.put(DECIDED, 'b');
  store.retired.apply([{ kind: 'name', name: 'a' }]);
  expect(await list(store, ['a'], { outcome: 'decided', decision: DECISION })).toMatchObject({
    registers: [{ name: 'b' }],
  });
});

test('a read that the end of an epoch cuts short does not count as empty', async () => {
  const store = new TestStore('n1');
  await store.put(VOTED, 'a');
  expect(await list(store, [], undefined)).toMatchObject({ outcome: 'refused', code: 503 });
});
