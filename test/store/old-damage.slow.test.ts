import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { DamagedBlockError } from '../../src/common/contract/damaged-block.ts';
import { compactStore } from '../../src/store/compact.ts';
import { initStore } from '../../src/store/init.ts';
import type { SqliteStore } from '../../src/store/sqlite-store.ts';
import { verifyStore } from '../../src/store/verify.ts';
import { codeOf } from './code-of.ts';
import { BALLAST, damageOldBlock, OLD_VALUE } from './old-damage.ts';
import { entryOf, whole } from './retiring.ts';
import { accepted, change, freshDirectory, MEMBERS, openWithParts, withStore } from './world.ts';

const KINDS = [
  ['a value', 'the checksum', undefined, 'old'],
  ['the pages of a value', 'SQLite', undefined, 'old'],
  ['a page with many commits', 'SQLite', 'small.150', 'small.150'],
] as const;

let intact: string;

beforeAll(async () => {
  intact = await mkdtemp(join(tmpdir(), 'stele-store-'));
  await initStore({ dataDir: intact, member: 'n1', members: MEMBERS });
  await withStore(intact, async (store) => {
    await store.save([change('first', accepted('v'))]);
    await store.save([change('old', accepted(OLD_VALUE))]);
    await Promise.all(Array.from({ length: 300 }, (_, at) => store.save([change(`small.${at}`, accepted('v'))])));
    const { registers, value } = BALLAST;
    await store.save(Array.from({ length: registers }, (_, at) => change(`ballast.${at}`, accepted(value))));
  });
});

afterAll(() => rm(intact, { recursive: true, force: true }));

async function damagedCopy(...how: [foundBy?: 'the checksum' | 'SQLite', text?: string]): Promise<string> {
  const dataDir = await freshDirectory();
  await cp(intact, dataDir, { recursive: true });
  await damageOldBlock(dataDir, ...how);
  return dataDir;
}

async function expectWorking(store: SqliteStore): Promise<void> {
  await store.save([change('new', accepted('v'))]);
  expect([...(await store.load(['new', 'ballast.7'])).keys()]).toEqual(['new', 'ballast.7']);
}

async function readJournal(store: SqliteStore): Promise<void> {
  for (let commit = 0; commit < store.commits;) commit = (await store.savedAfter(commit)).upTo;
}

test.each(KINDS)(
  'damage in %s is found unasked, fails copies, and ends the store at a vote',
  async (_, by, text, name) => {
    const dataDir = await damagedCopy(by, text);
    await withStore(dataDir, async (store) => {
      await expect.poll(() => store.damage).toMatch(/stele\.sqlite is damaged/);
      await expect(readJournal(store)).rejects.toThrow(DamagedBlockError);
      await expect(store.loadForCopy(['first', name])).rejects.toThrow(DamagedBlockError);
      await expect(store.namesAfter({ pattern: '>', after: '', count: 9 })).rejects.toThrow(DamagedBlockError);
      await expectWorking(store);
      expect(await codeOf(store.load([name]))).toBe('STELE_STORE_CORRUPT');
      expect(await codeOf(store.save([change('later', accepted('v'))]))).toBe('STELE_STORE_CORRUPT');
    });
  },
);

test('damage that a copy has met is reported again after a restart', async () => {
  const dataDir = await damagedCopy('SQLite', 'small.150');
  await withStore(dataDir, async (store) => {
    await expect(store.loadForCopy(['small.150'])).rejects.toThrow(DamagedBlockError);
    expect(store.damage).toMatch(/damaged after commit 152/);
  });
  await withStore(dataDir, (store) => expect.poll(() => store.damage).toMatch(/damaged after commit 152/));
});

test('copies that fail do not keep the store from entering an epoch', async () => {
  await withStore(await damagedCopy('SQLite'), async (store) => {
    let isOver = false;
    const copy = async () => {
      while (!isOver) await expect(store.loadForCopy(['old'])).rejects.toThrow(DamagedBlockError);
    };
    const copies = copy();
    const replicas = MEMBERS.map((member) => ({ member, storeId: member === 'n1' ? store.identity.storeId : member }));
    for (let number = 1; number <= 5; number += 1) await store.enter({ number, replicas });
    isOver = true;
    await copies;
    await expectWorking(store);
  });
});

test('erasing ends at the damage and is never reported as done, and the tools refuse the store', async () => {
  const dataDir = await damagedCopy();
  const { store } = await openWithParts(dataDir);
  await store.save([entryOf(1, whole('old'))]);
  await expect.poll(() => store.isErasing).toBe(false);
  expect([store.erasure.erasedEntries, store.damage]).toEqual([0, expect.stringContaining('Commit 2 ')]);
  await expectWorking(store);
  await store.close();
  expect(await codeOf(verifyStore(dataDir))).toBe('STELE_STORE_CORRUPT');
  expect(await codeOf(compactStore(dataDir))).toBe('STELE_STORE_CORRUPT');
});
