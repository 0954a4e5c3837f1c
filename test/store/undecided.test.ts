import { rm } from 'node:fs/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Store } from '../../src/common/ports.ts';
import { Keydir } from '../../src/store/index/keydir.ts';
import { Journal } from '../../src/store/journal/journal.ts';
import { accepted, change, freshStore, indexOf, killedCopyOf, withStore } from './world.ts';

const DECIDED = { ...accepted('v'), decided: true };
const namesOf = (prefix: string) => Array.from({ length: 640 }, (_, at) => `${prefix}.${at}`);

/** Lists the undecided registers, and counts the commits that this reads. */
async function listCounting(store: Store) {
  const read = vi.spyOn(Journal.prototype, 'read');
  const names = await store.listUndecided();
  const commits = new Set(read.mock.calls.flatMap(([some]) => [...some])).size;
  read.mockRestore();
  return { names, commits };
}

test('a store lists its votes, and no promise, dropped vote or decision', async () => {
  await withStore(await freshStore(), async (store) => {
    const vote = accepted('v');
    await store.save(['vote', 'dropped', 'marked', 'told'].map((name) => change(name, vote)));
    await store.save([change('dropped', { ...vote, accepted: null }, vote), change('told', DECIDED, vote)]);
    await store.save([change('promised', { ...vote, accepted: null })]);
    store.markDecided(['marked']);
    expect(await store.listUndecided()).toEqual(['vote']);
  });
});

test('the list covers a save that is under way, and a vote that a later save moves to another commit', async () => {
  await withStore(await freshStore(), async (store) => {
    const first = store.save([change('a', accepted('v'))]);
    const listed = store.listUndecided();
    const second = store.save([change('a', accepted('v', 'op', 2), accepted('v'))]);
    expect(await listed).toEqual(['a']);
    await Promise.all([first, second]);
  });
});

test('only the commits of undecided registers are read, also after a restart', async () => {
  const dataDir = await freshStore();
  const expected = { names: ['vote'], commits: 1 };
  await withStore(dataDir, async (store) => {
    await store.save(namesOf('told').map((name) => change(name, DECIDED)));
    await store.save([change('vote', accepted('v'))]);
    await store.save(namesOf('marked').map((name) => change(name, accepted('v'))));
    store.markDecided(namesOf('marked'));
    expect(await listCounting(store)).toEqual(expected);
  });
  await withStore(dataDir, async (store) => expect(await listCounting(store)).toEqual(expected));
});

test('a register whose mark was lost is undecided again, and one that was saved as decided is not read', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async (store) => {
    await store.save(namesOf('told').map((name) => change(name, DECIDED)));
    await store.save([change('marked', accepted('v'))]);
    store.markDecided(['marked']);
  });
  await rm(indexOf(dataDir));
  await withStore(dataDir, async (store) =>
    expect(await listCounting(store)).toEqual({ names: ['marked'], commits: 1 }),
  );
});

test('decisions that an earlier release saved without a mark are read only once', async () => {
  await withStore(await freshStore(), async (store) => {
    const mark = vi.spyOn(Keydir.prototype, 'markDecided').mockReturnValue();
    onTestFinished(() => mark.mockRestore());
    await store.save(namesOf('told').map((name) => change(name, DECIDED)));
    mark.mockRestore();
    expect(await listCounting(store)).toEqual({ names: [], commits: 10 });
    expect(await listCounting(store)).toEqual({ names: [], commits: 0 });
  });
});

test('a kill loses the flag "decided" of no register that 8 MiB of values have followed', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async (store) => {
    await store.save(namesOf('marked').map((name) => change(name, accepted('v'))));
    store.markDecided(namesOf('marked'));
    const large = { ...accepted(new Uint8Array(65_536)), decided: true };
    await store.save(Array.from({ length: 128 }, (_, at) => change(`large.${at}`, large)));
    const afterKill = async () => withStore(await killedCopyOf(dataDir), (copy) => copy.listUndecided());
    await expect.poll(async () => (await afterKill()).length, { interval: 1_000 }).toBe(0);
  });
});
