import { expect, test } from 'vitest';
import { accepted, change, freshStore, openWithParts, withStore } from './world.ts';

const BLOCKS = 100;

/** Opens a store in which `r.<n>` is alone in commit n, and whose cache has room for three blocks. */
async function openStore() {
  const dataDir = await freshStore();
  const commits = Array.from({ length: BLOCKS }, (_, at) => at + 1);
  const changes = commits.map((commit) => change(`r.${commit}`, accepted(new Uint8Array(10_000).fill(commit))));
  await withStore(dataDir, (store) => store.save(changes));
  const { store, parts } = await openWithParts(dataDir, { cacheBytesMax: 35_000 });
  const read = async (...some: number[]) => {
    for (const commit of some) {
      const states = await store.load([`r.${commit}`]);
      expect(states.get(`r.${commit}`)?.accepted?.proposal.value[0]).toBe(commit);
    }
  };
  return { store, commits, read, isKept: (commit: number) => parts.journal.inMemory(commit) !== undefined };
}

test('scattered reads fill the cache, and then displace nothing', async () => {
  const { commits, read, isKept } = await openStore();
  await read(...commits, ...commits);
  // The start has read the last block.
  expect(commits.filter(isKept)).toEqual([1, 2, BLOCKS]);
});

test('a full cache takes a block that is soon read again, and one that is written', async () => {
  const { store, read, isKept } = await openStore();
  await read(1, 2, 3, 4, 5, 3);
  await store.save([change('new', accepted(new Uint8Array(10_000)))]);
  expect([3, 4, 5, BLOCKS + 1].map(isKept)).toEqual([true, false, false, true]);
});
