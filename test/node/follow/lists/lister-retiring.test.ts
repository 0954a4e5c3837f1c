import { expect, test } from 'vitest';
import { refusedAsRetired } from '../../../../src/common/contract/retirement.ts';
import type { QuorumRead } from '../../../../src/node/follow/copy.ts';
import { Lister } from '../../../../src/node/follow/lists/lister.ts';
import { ReadWindow } from '../../../../src/node/follow/read-window.ts';
import { contextOf } from '../../../support/member/context.ts';
import { DECIDED, DECISION, TestStore, VOTED } from '../../../support/member/test-store.ts';

/* A writer adds a version and retires the older ones, so a list must always have one. */

const readDecided: QuorumRead = (_, done) => done({ outcome: 'decided', decision: DECISION });

const retireBefore = (store: TestStore, before: number) =>
  store.retired.apply([{ kind: 'number', name: 'prices', stem: 'v', before }]);

/** Lists the versions. `atBarrier` is called with the number of each pass of the barrier. */
async function list(store: TestStore, atBarrier: (pass: number) => unknown, read = readDecided) {
  const { context } = contextOf();
  let passes = 0;
  const wait = async () => {
    passes += 1;
    await atBarrier(passes);
    return { type: 'passed', undecided: [] } as const;
  };
  const lister = new Lister({ ...context, window: new ReadWindow(context), store, barrier: { wait }, read });
  const page = await lister.list({ pattern: 'prices.*', withValues: false, bytesMax: 10_000, after: undefined });
  return { names: page.outcome === 'listed' && page.registers.map(({ name }) => name), passes };
}

test('a page is taken once while no rule arrives', async () => {
  const store = new TestStore('n1');
  await store.put(DECIDED, 'prices.v98', 'prices.v99');
  retireBefore(store, 99);
  expect(await list(store, () => undefined)).toEqual({ names: ['prices.v99'], passes: 1 });
});

test('a page is taken again if a rule arrives after its names were read', async () => {
  const store = new TestStore('n1');
  await store.put(DECIDED, 'prices.v99');
  const namesAfter = store.namesAfter.bind(store);
  store.namesAfter = async (range) => {
    const found = await namesAfter(range);
    store.namesAfter = namesAfter;
    await store.put(DECIDED, 'prices.v100');
    retireBefore(store, 100);
    return found;
  };
  expect(await list(store, () => undefined)).toEqual({ names: ['prices.v100'], passes: 2 });
});

test('a page is taken again if a rule arrives before the version that only the next barrier brings', async () => {
  const store = new TestStore('n1');
  await store.put(DECIDED, 'prices.v99');
  const atBarrier = (pass: number) => (pass === 1 ? retireBefore(store, 100) : store.put(DECIDED, 'prices.v100'));
  expect(await list(store, atBarrier)).toEqual({ names: ['prices.v100'], passes: 2 });
});

test('a page is taken again if a read meets a rule that this member lacks', async () => {
  const store = new TestStore('n1');
  await store.put(VOTED, 'prices.v99');
  const atBarrier = async (pass: number) => {
    if (pass !== 2) return;
    await store.put(DECIDED, 'prices.v100');
    retireBefore(store, 100);
  };
  const { names } = await list(store, atBarrier, (name, done) => done(refusedAsRetired(name)));
  expect(names).toEqual(['prices.v100']);
});

test('a page is taken again if a read meets a rule that this member applies meanwhile', async () => {
  const store = new TestStore('n1');
  await store.put(VOTED, 'prices.v99');
  const { names } = await list(
    store,
    (pass) => pass === 2 && store.put(DECIDED, 'prices.v100'),
    (name, done) => {
      retireBefore(store, 100);
      done(refusedAsRetired(name));
    },
  );
  expect(names).toEqual(['prices.v100']);
});

test('rules that never stop hold no page back, and the fullest take counts', async () => {
  const store = new TestStore('n1');
  const atBarrier = async (pass: number) => {
    if (pass === 2) await store.put(DECIDED, 'prices.v2');
    retireBefore(store, pass);
  };
  expect(await list(store, atBarrier)).toEqual({ names: ['prices.v2'], passes: 3 });
});
