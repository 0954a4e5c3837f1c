import { link, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { compactStore } from '../../src/store/compact.ts';
import { filesWith } from '../support/files-with.ts';
import { retire, whole } from './retiring.ts';
import { accepted, change, fileOf, freshStore, withStore } from './world.ts';

test.each([
  ['init', 'stele.sqlite.draft-0123'],
  ['restore', 'stele.restoring/stele.sqlite'],
])('the hard link that an interrupted %s leaves keeps no erased value after a compaction', async (_, name) => {
  const dataDir = await freshStore();
  const draft = join(dataDir, name);
  await mkdir(dirname(draft), { recursive: true });
  await link(fileOf(dataDir), draft);
  await withStore(dataDir, (store) =>
    store.save([change('gone.1', accepted('a secret')), change('kept.1', accepted('v'))]),
  );
  await compactStore(dataDir);
  await withStore(dataDir, async (store) => {
    await retire(store, whole('gone'));
    expect((await store.load(['kept.1'])).size).toBe(1);
  });
  expect(filesWith(dataDir, /a secret/)).toEqual([]);
});

test('a store with any other hard link is not compacted, so erasing still reaches that', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, (store) => store.save([change('gone.1', accepted('a secret'))]));
  await link(fileOf(dataDir), join(dataDir, 'other'));
  await expect(compactStore(dataDir)).rejects.toThrow('has another name');
  await withStore(dataDir, (store) => retire(store, whole('gone')));
  expect(filesWith(dataDir, /a secret/)).toEqual([]);
});
