import { expect, test } from 'vitest';
import type { Store } from '../../src/common/ports.ts';
import { openStore } from '../../src/store/open.ts';
import { verifyStore } from '../../src/store/verify.ts';
import { filesWith } from '../support/files-with.ts';
import { retire, whole } from './retiring.ts';
import { accepted, change, freshStore } from './world.ts';

const savePart = (store: Store, epoch: number) =>
  store.save([change(`_epoch.${epoch}.6-abc.1`, accepted(Buffer.from(`<carried into ${epoch}>`)))]);

test('a store with rules erases a state transfer once it has entered that epoch, and no sooner', async () => {
  const dataDir = await freshStore();
  const store = await openStore({ dataDir });
  const { member, storeId } = store.identity;
  const enter = (number: number) => store.enter({ number, replicas: [{ member, storeId }] });
  try {
    await store.save([change('_epoch.1', accepted(Buffer.from('members'))), change('b', accepted(Buffer.from('b')))]);
    await savePart(store, 1);
    await enter(1);
    await savePart(store, 2);
    expect((await store.load(['_epoch.1.6-abc.1'])).size).toBe(1);
    await retire(store, whole('a'));
    expect(filesWith(dataDir, /<carried into 1>/)).toEqual([]);
    const kept = await store.load(['_epoch.1', '_epoch.1.6-abc.1', '_epoch.2.6-abc.1', 'b']);
    expect([...kept.keys()].sort()).toEqual(['_epoch.1', '_epoch.2.6-abc.1', 'b']);
    await enter(2);
    await expect.poll(() => filesWith(dataDir, /<carried into/)).toEqual([]);
    expect([store.registers, store.erasure.erasedRegisters]).toEqual([1, 0]);
  } finally {
    await store.close();
  }
  await verifyStore(dataDir);
});
