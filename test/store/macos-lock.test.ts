import { readFile } from 'node:fs/promises';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { openStore } from '../../src/store/open.ts';
import { fileLocks } from '../../src/store/sqlite/driver.ts';
import { verifyStore } from '../../src/store/verify.ts';
import { codeOf } from './code-of.ts';
import { fileOf, freshStore, withStore } from './world.ts';

/**
 * Locks files as `fs-native-extensions` does on macOS (its src/apple.c): with `flock`, which knows whole files only. Such a lock
 * belongs to the open file, and keeps off SQLite's own locks, even those of the same process.
 */
beforeEach(() => {
  for (const name of ['tryLock', 'unlock'] as const) {
    const locks = fileLocks() as Record<typeof name, (...args: number[]) => unknown>;
    const onLinux = locks[name];
    const spy = vi.spyOn(locks, name).mockImplementation((descriptor = 0, offset = 0, length = 0) => {
      if (offset !== 0 || length !== 0) throw Object.assign(new Error('invalid argument'), { code: 'EINVAL' });
      return onLinux(descriptor, 0, 0);
    });
    onTestFinished(() => spy.mockRestore());
  }
});

test('a store opens where only whole files can be locked, is kept, and opens again', async () => {
  const dataDir = await freshStore();
  for (const incarnation of [1, 2]) {
    await withStore(dataDir, async ({ identity }) => {
      expect(identity.incarnation).toBe(incarnation);
      // Takes the locks away that SQLite has on it.
      await readFile(fileOf(dataDir));
      for (const _ of ['once', 'and again']) expect(await codeOf(openStore({ dataDir }))).toBe('STELE_STORE_LOCKED');
    });
  }
  expect(await verifyStore(dataDir)).toMatchObject({ commits: 0 });
});

test('one gets it, where several start at the same time on a store that never had a lock file', async () => {
  for (let round = 0; round < 5; round += 1) {
    const dataDir = await freshStore();
    const opened = await Promise.allSettled(Array.from({ length: 5 }, () => openStore({ dataDir })));
    const stores = opened.filter((one) => one.status === 'fulfilled');
    expect(stores).toHaveLength(1);
    await stores[0]?.value.close();
  }
});
