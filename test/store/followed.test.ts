import { expect, test } from 'vitest';
import { openStore } from '../../src/store/open.ts';
import { freshStore } from './world.ts';

test('a store that is opened again knows how far it followed the journals of its peers', async () => {
  const dataDir = await freshStore();
  const store = await openStore({ dataDir });
  store.noteFollowed('n2', { storeId: 'of-n2', commit: 5 });
  store.noteFollowed('n3', { storeId: 'of-n3', commit: 1 });
  store.noteFollowed('n2', { storeId: 'of-n2', commit: 9 });
  // A member that goes on in another epoch, over the same store, begins there.
  expect(store.followed.get('n2')?.commit).toBe(9);
  await store.close();
  const again = await openStore({ dataDir });
  expect(Object.fromEntries(again.followed)).toEqual({
    n2: { storeId: 'of-n2', commit: 9 },
    n3: { storeId: 'of-n3', commit: 1 },
  });
  await again.close();
});

test('a store that is opened again knows the undecided registers that it has passed in a journal', async () => {
  const dataDir = await freshStore();
  const store = await openStore({ dataDir });
  const followed = { storeId: 'of-n2', commit: 5, further: { commit: 900, undecided: ['abandoned'] } };
  store.noteFollowed('n2', followed);
  await store.close();
  const again = await openStore({ dataDir });
  expect(again.followed.get('n2')).toEqual(followed);
  await again.close();
});
