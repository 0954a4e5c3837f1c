import { expect, onTestFinished, test, vi } from 'vitest';
import { Journal } from '../../src/store/journal/journal.ts';
import { Database } from '../../src/store/sqlite/database.ts';
import { accepted, change, freshStore, openWithParts, plain, withStore } from './world.ts';

function changesOf(prefix: string, sizes: readonly number[]) {
  return sizes.map((bytes, at) => change(`${prefix}.${at}`, accepted(Buffer.alloc(bytes, `<${at}>`))));
}

const times = (count: number, bytes: number) => Array.from({ length: count }, () => bytes);

async function opened() {
  const { store, parts } = await openWithParts(await freshStore());
  onTestFinished(() => store.close());
  const slots = async () => {
    const counts: number[] = [];
    for await (const block of parts.journal.after(0, store.commits)) counts.push(block.slots);
    return counts;
  };
  return { store, parts, slots };
}

test.each([
  ['small values', times(130, 16), [64, 64, 2]],
  ['values of 1,100 bytes', times(16, 1_100), [11, 5]],
  ['values of 4 KiB', times(7, 4_096), [3, 3, 1]],
  ['values of 16,000 bytes', times(3, 16_000), [1, 1, 1]],
  ['small values around a large one', [16, 16, 60_000, 16], [2, 1, 1]],
])('a save of %s is split into small blocks', async (_, sizes, expected) => {
  const { store, slots } = await opened();
  await store.save(changesOf('a', sizes));
  expect(await slots()).toEqual(expected);
});

test('states that refer to earlier proposals share a block, however large those are', async () => {
  const { store, slots } = await opened();
  const changes = changesOf('a', times(10, 20_000));
  await store.save(changes);
  const states = [...(await store.load(changes.map(({ name }) => name)))];
  await store.save(states.map(([name, state]) => change(name, { ...state, decided: true }, state)));
  expect(await slots()).toEqual([...times(10, 1), 10]);
});

test('saves of any number of blocks need few prepared statements, and are read back', async () => {
  const write = vi.spyOn(Database.prototype, 'write');
  onTestFinished(() => write.mockRestore());
  const dataDir = await freshStore();
  const counts = [...Array.from({ length: 40 }, (_, at) => at + 1), 511, 513];
  const saves = counts.map((count) => changesOf(`of-${count}`, times(count, 8_200)));
  await withStore(dataDir, async (store) => {
    for (const changes of saves) await store.save(changes);
  });
  const statements = new Set(write.mock.calls.map(([sql]) => sql).filter((sql) => sql.includes('INTO journal')));
  expect(statements.size).toBeLessThanOrEqual(10);
  await withStore(dataDir, async (store) => {
    const all = saves.flat();
    expect(store.commits).toBe(all.length);
    const expected = plain(all.map(({ name, after }) => [name, after] as const));
    expect(plain(await store.load(all.map(({ name }) => name)))).toEqual(expected);
  });
});

test('a save that takes several statements leaves nothing if a later one fails', async () => {
  const dataDir = await freshStore();
  const { write } = Database.prototype;
  await withStore(dataDir, async (store) => {
    const failing = vi.spyOn(Database.prototype, 'write').mockImplementationOnce(write);
    failing.mockRejectedValue(new Error('The disk is full.'));
    await expect(store.save(changesOf('a', times(600, 8_200)))).rejects.toThrow('The disk is full');
    failing.mockRestore();
  });
  expect(await withStore(dataDir, async (store) => [store.commits, store.registers])).toEqual([0, 0]);
});

test('the names of many recent blocks with large values are indexed without reading them again', async () => {
  const { store } = await opened();
  const next = vi.spyOn(Journal.prototype, 'after');
  onTestFinished(() => next.mockRestore());
  await store.save(changesOf('a', times(600, 8_200)));
  const { names } = await store.namesAfter({ pattern: '>', after: '', count: 1_000 });
  expect([names.length, next.mock.calls.length]).toEqual([600, 0]);
});
