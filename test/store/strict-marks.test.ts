import { expect, test } from 'vitest';
import { UNTOUCHED } from '../../src/protocol/register.ts';
import { DECIDED } from '../support/member/test-store.ts';
import { entryOf, erased } from './retiring.ts';
import { freshStore, peek, withStore } from './world.ts';

const PADDED = `pay.${'17'.padStart(26, '0')}`;
const move = (entry: number, before: number) => entryOf(entry, { kind: 'time', name: 'pay', before, isStrict: true });

test('a store erases beside a padded number below a strict mark, keeps the form in its snapshot, and raises its schema', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async (store) => {
    await store.save([PADDED, 'pay.2026-01'].map((name) => ({ name, before: UNTOUCHED, after: DECIDED })));
    await store.save(Array.from({ length: 64 }, (_, at) => move(at + 1, at + 1)));
    await erased(store);
    await store.save([move(65, Date.UTC(2026, 1))]);
    await erased(store);
    expect(store.erasure.erasedRegisters).toBe(1);
  });
  expect(await peek(dataDir, 'PRAGMA user_version')).toEqual([{ user_version: 7 }]);
  await withStore(dataDir, async (store) => {
    expect([store.retired.isStrict('pay'), (await store.load([PADDED])).size]).toEqual([true, 1]);
  });
});
