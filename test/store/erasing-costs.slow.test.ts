import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Store } from '../../src/common/ports.ts';
import { NextToExpire } from '../../src/store/erase/next-to-expire.ts';
import { IndexFile } from '../../src/store/index/saved-index.ts';
import { Journal } from '../../src/store/journal/journal.ts';
import { Scanner } from '../../src/store/journal/scanner.ts';
import { verifyStore } from '../../src/store/verify.ts';
import { filesWith } from '../support/files-with.ts';
import { AGED, ageStore } from './aging.ts';
import { codeOf } from './code-of.ts';
import { below, erased, listOf, retire, whole } from './retiring.ts';
import { eraseWithoutPauses } from './unpaced.ts';
import { accepted, change, edit, freshStore, killedCopyOf, withStore } from './world.ts';

beforeEach(() => {
  eraseWithoutPauses();
  // The scan for damage would add to the reads that are counted.
  vi.spyOn(Scanner.prototype, 'hasWork', 'get').mockReturnValue(false);
  onTestFinished(() => void vi.restoreAllMocks());
});

const numbers = (count: number) => Array.from({ length: count }, (_, at) => at);
const saveAll = (store: Store, names: readonly string[], valueBytes = 64) =>
  store.save(names.map((name) => change(name, accepted(Buffer.alloc(valueBytes, `<${name}>`)))));

/** Returns the number of blocks that some work reads in order. */
async function blocksReadBy(work: () => Promise<unknown>): Promise<number> {
  const next = vi.spyOn(Journal.prototype, 'next');
  await work();
  const blocks = await Promise.all(next.mock.results.map(({ value }) => value));
  next.mockRestore();
  return blocks.flat().length;
}

/** Writes a register, moves the mark past it, and lists what stays. */
async function moveMark(store: Store): Promise<void> {
  const number = store.retired.entries + 1;
  await saveAll(store, [`${AGED}.${number}`]);
  await retire(store, below(AGED, number + 1));
  expect(await listOf(store)).toContain('kept.first');
}

async function agedStore(moves: number): Promise<string> {
  const dataDir = await freshStore();
  await withStore(dataDir, (store) => saveAll(store, ['kept.first', 'person.1']));
  await ageStore(dataDir, moves);
  return dataDir;
}

test('starts, passes and lists read as few commits after 10,000 moves of a mark as after 100', async () => {
  const costsAfter = async (moves: number) => {
    const dataDir = await agedStore(moves);
    let killed = '';
    const costs = { start: await blocksReadBy(() => withStore(dataDir, listOf)), move: 0, rule: 0, kill: 0 };
    await withStore(dataDir, async (store) => {
      costs.move = await blocksReadBy(() => moveMark(store).then(() => moveMark(store)));
      costs.rule = await blocksReadBy(() => retire(store, whole('person.1')));
      await moveMark(store);
      killed = await killedCopyOf(dataDir);
    });
    costs.kill = await blocksReadBy(() => withStore(killed, moveMark));
    expect(filesWith(killed, /<person|<aged/)).toEqual([]);
    await verifyStore(killed);
    return costs;
  };
  const [young, old] = [await costsAfter(100), await costsAfter(10_000)];
  expect(young.start).toBeGreaterThan(300);
  // Steps in the background shift a few reads between the counts. The old store has 30,000 commits more.
  for (const cost of ['start', 'move', 'rule', 'kill'] as const)
    expect(old[cost], cost).toBeLessThanOrEqual(young[cost] + 20);
  expect(old.move).toBeLessThan(30);
});

test('damage to an old entry, which a start skips, is found by verify; damage to a register still refuses the start', async () => {
  const dataDir = await agedStore(1_000);
  const damage = (id: number) => `UPDATE journal SET block = CAST(block || x'00' AS BLOB) WHERE id = ${id}`;
  await edit(dataDir, damage(2_000));
  expect(await codeOf(verifyStore(dataDir))).toBe('STELE_STORE_CORRUPT');
  await withStore(dataDir, listOf);
  await edit(dataDir, damage(1));
  expect(await codeOf(withStore(dataDir, async () => undefined))).toBe('STELE_STORE_CORRUPT');
});

test('a pass does not save the whole keydir', async () => {
  await withStore(await agedStore(100), async (store) => {
    const writes = vi.spyOn(IndexFile.prototype, 'write');
    for (const _ of numbers(5)) await moveMark(store);
    expect(writes).not.toHaveBeenCalled();
  });
});

test('a mark that moves does not read the names that wait below hundreds of other marks', async () => {
  await withStore(await freshStore(), async (store) => {
    const marksAt = (day: string) => numbers(200).map((at) => ({ name: `t${at}`, before: Date.parse(day) }));
    const moveTo = (day: string) => retire(store, ...marksAt(day).map((mark) => ({ ...mark, kind: 'time' }) as const));
    await saveAll(store, [
      't199.2025-01-02',
      ...numbers(6_000).map((at) => `t${at % 200}.2025-02-0${1 + (at % 7)}.${at}`),
    ]);
    await listOf(store);
    await moveTo('2025-01-01');
    await moveTo('2025-01-03');
    const admitted = vi.spyOn(NextToExpire.prototype, 'admit');
    await moveTo('2025-01-04');
    expect(admitted.mock.calls.length).toBeLessThan(10);
    await moveTo('2025-02-02');
    expect(store.registers).toBe(6_000 - Math.ceil(6_000 / 7));
  });
});

// Linux counts the bytes that a process reads.
describe.runIf(process.platform === 'linux')('beside 20 MB that stay', () => {
  const bytesRead = () => Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))?.[1]);

  test('a pass reads the pages that changed: also after a restart, a kill and a change of members', async () => {
    const dataDir = await freshStore();
    const expectCheapPass = async (store: Store) => {
      await erased(store);
      await listOf(store);
      const before = bytesRead();
      await saveAll(store, [`${AGED}.${store.retired.entries}`]);
      await retire(store, below(AGED, store.retired.entries + 1));
      expect(bytesRead() - before).toBeLessThan(500_000);
    };
    const killed = await withStore(dataDir, async (store) => {
      for (const first of numbers(10))
        await saveAll(
          store,
          numbers(4_000).map((at) => `kept.${first}.${at}`),
          500,
        );
      await listOf(store);
      await retire(store, below(AGED, 0));
      await expectCheapPass(store);
      await store.enter({ number: 1, replicas: [{ member: 'n1', storeId: store.identity.storeId }] });
      await expectCheapPass(store);
      return await killedCopyOf(dataDir);
    });
    for (const directory of [dataDir, killed]) {
      const renewals = vi.spyOn(IndexFile.prototype, 'purge');
      await withStore(directory, expectCheapPass);
      expect(await Promise.all(renewals.mock.results.map(({ value }) => value))).not.toContain(true);
    }
  });
});
