import { expect, test, vi } from 'vitest';
import { DiskWatch } from '../../src/node/roles/disk-watch.ts';
import type { Row } from '../../src/store/sqlite/database.ts';
import { accepted, change, freshStore, openWithParts } from './world.ts';

const MIB_BYTES = 1_048_576;

/** Saves small and large blocks. `onRead` gets the rows of each later statement, before the store does. */
async function world(onRead: (rows: readonly Row[]) => void) {
  const { store, parts } = await openWithParts(await freshStore(), { cacheBytesMax: 1 });
  const sizes = new Map(Array.from({ length: 40 }, (_, at) => [`n${at}`, at % 3 === 0 ? at : 200_000 + at]));
  for (const [name, bytes] of sizes) await store.save([change(name, accepted(new Uint8Array(bytes)))]);
  // A busy machine must not make the statements smaller.
  vi.spyOn(parts.database, 'areReadsSlow', 'get').mockReturnValue(false);
  const read = parts.database.read.bind(parts.database);
  vi.spyOn(parts.database, 'read').mockImplementation(async (...statement) => {
    const rows = await read(...statement);
    onRead(rows);
    return rows;
  });
  return { store, sizes, names: [...sizes.keys()] };
}

test('a load reads at most a MiB in one statement, so that a commit never waits for more', async () => {
  const read: number[] = [];
  const bytesOf = ({ block }: Row) => (block instanceof Uint8Array ? block.length : 0);
  const { store, sizes, names } = await world((rows) => read.push(rows.reduce((sum, row) => sum + bytesOf(row), 0)));
  const states = await store.load(names);
  expect(new Map(names.map((name) => [name, states.get(name)?.accepted?.proposal.value.length]))).toEqual(sizes);
  expect(Math.max(...read)).toBeGreaterThan(200_000);
  expect(Math.max(...read)).toBeLessThanOrEqual(MIB_BYTES);
});

test.each(['load', 'loadForCopy'] as const)('a long %s that makes progress is no hung disk', async (load) => {
  let nowMs = 0;
  let longestMs = 0;
  const disk = new DiskWatch({ now: () => nowMs });
  const { store, names } = await world((rows) => {
    nowMs += 100 * rows.length;
    longestMs = Math.max(longestMs, disk.waitingMs);
  });
  await disk.watch(store)[load](names);
  expect(nowMs).toBeGreaterThanOrEqual(4_000);
  expect(longestMs).toBeGreaterThanOrEqual(600);
  expect(longestMs).toBeLessThan(2_000);
});
