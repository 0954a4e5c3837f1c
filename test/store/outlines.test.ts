import { expect, test, vi } from 'vitest';
import { type Outline, outlineOf } from '../../src/store/journal/outline.ts';
import { listOf, retire, whole } from './retiring.ts';
import { accepted, change, freshStore, openWithParts } from './world.ts';

const LARGE = accepted(new Uint8Array(20_000));
const SMALL = accepted('small');

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}

test('the names of large values are indexed without reading the values back', async () => {
  const { store, parts } = await openWithParts(await freshStore(), { cacheBytesMax: 1 });
  const reads = vi.spyOn(parts.journal, 'after');
  await store.save([change('b', LARGE), change('a', { ...LARGE, decided: true })]);
  await store.save([change('c', LARGE)]);
  expect((await store.namesAfter({ pattern: '>', after: '', count: 10 })).names).toEqual([
    { name: 'a', isDecided: true },
    { name: 'b', isDecided: false },
    { name: 'c', isDecided: false },
  ]);
  expect(reads).not.toHaveBeenCalled();
});

test('outlines are those of the blocks on disk: between small blocks, beyond the kept ones, and after erasing', async () => {
  const { store, parts } = await openWithParts(await freshStore());
  const { journal } = parts;
  const names = Array.from({ length: 450 }, (_, at) => `n${at}`);
  await Promise.all(names.map((name, at) => store.save([change(name, at % 7 < 2 ? SMALL : LARGE)])));
  await store.save([change('gone', LARGE), change('kept', LARGE)]);
  const expectAsOnDisk = async () => {
    const last = store.commits;
    const ranges = [
      [0, last],
      [0, 200],
      [437, 440],
      [438, 443],
      [440, last],
      [last, last],
    ] as const;
    for (const [after, to] of ranges) {
      const onDisk: Outline[] = (await all(journal.after(after, to))).map(outlineOf);
      expect(await all(journal.outlinesAfter(after, to))).toEqual(onDisk);
    }
  };
  await expectAsOnDisk();
  const retired = ['gone', ...names.slice(436, 442)];
  await retire(store, ...retired.map(whole));
  await expectAsOnDisk();
  expect(await listOf(store)).toEqual([...names, 'kept'].filter((name) => !retired.includes(name)).sort());
});
