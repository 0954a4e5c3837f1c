import { expect, test } from 'vitest';
import { accepted, change, freshStore, withStore } from './world.ts';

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
