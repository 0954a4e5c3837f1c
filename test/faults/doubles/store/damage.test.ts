import { expect, test } from 'vitest';
import { DamagedBlockError } from '../../../../src/common/contract/damaged-block.ts';
import { StoreCorruptError } from '../../../../src/common/contract/errors.ts';
import type { Store } from '../../../../src/common/ports.ts';
import { accepted, change, freshStore, openWithParts } from '../../../store/world.ts';
import { type Bench, simulatedBench } from './benches.ts';

interface Damageable {
  readonly store: Store;
  readonly settle: Bench['settle'];
  damage(commit: number): unknown;
}

async function onSqlite(): Promise<Damageable> {
  const { store, parts } = await openWithParts(await freshStore(), { cacheBytesMax: 1 });
  const damage = (commit: number) => parts.database.exec(`UPDATE journal SET block = x'00' WHERE id = ${commit}`);
  return { store, settle: (call) => call, damage };
}

async function simulated(): Promise<Damageable> {
  const { open, settle, disk } = await simulatedBench(1);
  return { store: await open(), settle, damage: (commit) => disk.damaged.add(commit) };
}

test.each([
  ['the store on SQLite', onSqlite, 'load'],
  ['the store on SQLite', onSqlite, 'listUndecided'],
  ['the simulated store', simulated, 'load'],
  ['the simulated store', simulated, 'listUndecided'],
] as const)('in %s a damaged block fails a copy alone, and ends the store at a vote (%#)', async (_, open, vote) => {
  const { store, settle, damage } = await open();
  const save = (name: string) => settle(store.save([change(name, accepted('v'))]));
  for (const name of ['a', 'b', 'c']) await save(name);
  expect(store.damage).toBeUndefined();
  await damage(2);

  await expect(settle(store.savedAfter(1))).rejects.toThrow(DamagedBlockError);
  await expect(settle(store.loadForCopy(['a', 'b']))).rejects.toThrow(DamagedBlockError);
  expect(store.damage).toMatch(/^Commit 2 /);
  expect(await settle(store.savedAfter(0, 1))).toEqual({ upTo: 1, names: ['a'] });
  expect(await settle(store.savedAfter(2))).toEqual({ upTo: 3, names: ['c'] });
  await save('d');
  expect([...(await settle(store.load(['a', 'c', 'd']))).keys()]).toEqual(['a', 'c', 'd']);

  const calls: (() => Promise<unknown>)[] = [
    () => (vote === 'load' ? store.load(['b']) : store.listUndecided()),
    () => store.loadForCopy(['a']),
    () => store.savedAfter(2),
    () => store.save([change('e', accepted('v'))]),
  ];
  for (const call of calls) {
    const failure = await settle(call()).catch((error: unknown) => error);
    expect([failure instanceof StoreCorruptError, failure instanceof DamagedBlockError]).toEqual([true, false]);
  }
});
