import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Store } from '../../../src/ports.ts';
import type { openStore } from '../../../src/store/open.ts';
import { listOf, retire, whole } from '../../store/retiring.ts';
import { accepted, change, freshStore, withStore } from '../../store/world.ts';
import { filesWith } from '../../support/files-with.ts';
import { builtRelease } from './releases.ts';

/** The last release without an index of names, and without retirement. */
const EARLIER = '0.1.4';

const namesOf = (stem: string, count: number) => Array.from({ length: count }, (_, at) => `${stem}.${at}`);
const save = (store: Store, names: string[]) => store.save(names.map((name) => change(name, accepted('v'))));

test('a store goes to release 0.1.4 and back with whole lists, until it retires', async () => {
  const release = await builtRelease(EARLIER);
  const earlier: { openStore: typeof openStore } = await import(join(release, 'dist/store/open.js'));
  const dataDir = await freshStore();
  const ours = ['a', 'c', 'e', 'g'].map((stem) => namesOf(stem, 8_300));
  const theirs = ['b', 'gone'].flatMap((stem) => namesOf(stem, 200));
  await withStore(dataDir, async (store) => {
    for (const names of ours) await save(store, names);
    await listOf(store);
  });
  expect(existsSync(join(dataDir, 'stele-names.sqlite'))).toBe(true);

  const theirStore = await earlier.openStore({ dataDir });
  await save(theirStore, theirs).finally(() => theirStore.close());

  await withStore(dataDir, async (store) => {
    // A failed comparison of long arrays would take minutes.
    expect((await listOf(store)).join() === [...ours.flat(), ...theirs].sort().join()).toBe(true);
    await retire(store, whole('gone'));
    expect([store.registers, filesWith(dataDir, /gone\.\d/)]).toEqual([33_400, []]);
  });
  await expect(earlier.openStore({ dataDir })).rejects.toMatchObject({ code: 'STELE_STORE_VERSION' });
});
