import { expect, test } from 'vitest';
import { accepted, change, freshStore, openWithParts, withStore } from './world.ts';

/** Memory for a few blocks. */
const CACHE_BYTES = 4_000;

test('a page has many small commits, in their order, whichever of them are in memory', async () => {
  const names = Array.from({ length: 100 }, (_, at) => `name.${at}`);
  await withStore(
    await freshStore(),
    async (store) => {
      for (const name of names) await store.save([change(name, accepted('1'))]);
      await store.load(['name.5']);
      expect(await store.savedAfter(0)).toEqual({ upTo: 100, names });
    },
    CACHE_BYTES,
  );
});

test('a page of large commits reads none beyond its end, which would push its own out of memory', async () => {
  const dataDir = await freshStore();
  const names = Array.from({ length: 20 }, (_, at) => `name.${at}`);
  await withStore(dataDir, async (store) => {
    for (const name of names) await store.save([change(name, accepted(new Uint8Array(60_000)))]);
  });
  const { store, parts } = await openWithParts(dataDir, { cacheBytesMax: 700_000 });
  expect(await store.savedAfter(0)).toEqual({ upTo: 5, names: names.slice(0, 5) });
  expect(names.filter((_, at) => parts.journal.inMemory(at + 1) !== undefined)).toEqual(names.slice(0, 5));
});
