import { cp } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { floorRegisterOf } from '../../src/protocol/register.ts';
import { state } from '../support/paxos.ts';
import { accepted, change, freshDirectory, freshStore, peek, withStore } from './world.ts';

const FLOOR = floorRegisterOf(0);
const schemaOf = async (dataDir: string) => (await peek(dataDir, 'PRAGMA user_version'))[0]?.user_version;

test('a store is of schema 5 from the moment that its floor is saved, and until its next epoch', async () => {
  const dataDir = await freshStore();
  const crashed = await freshDirectory();
  await withStore(dataDir, (store) => store.save([change('a', accepted('v')), change('a.floor', accepted('v'))]));
  expect(await schemaOf(dataDir)).toBe(4);

  await withStore(dataDir, async (store) => {
    await store.save([change(FLOOR, state('1/n2/1'))]);
    await cp(dataDir, crashed, { recursive: true });
  });
  expect(await schemaOf(crashed)).toBe(5);

  await withStore(crashed, async (store) => {
    expect((await store.load([FLOOR])).get(FLOOR)).toEqual(state('1/n2/1'));
    expect(store.registers).toBe(2);
  });
  expect(await schemaOf(crashed)).toBe(5);

  await withStore(crashed, (store) => {
    const { member, storeId } = store.identity;
    return store.enter({ number: 1, replicas: [{ member, storeId }] });
  });
  expect(await schemaOf(crashed)).toBe(4);
});
