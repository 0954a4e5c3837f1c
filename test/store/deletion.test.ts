import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { NoStoreError } from '../../src/common/contract/errors.ts';
import { watchDeletion } from '../../src/store/deletion.ts';
import { initStore } from '../../src/store/init.ts';
import { openStore } from '../../src/store/open.ts';
import { mountTmpfs, unmount } from '../faults/torture/capabilities.ts';
import { temporaryDirectory } from '../support/host.ts';

/** Opens a store, does something to its directory, and returns what the member is told. */
async function toldAfter(harm: (dataDir: string) => unknown, given?: string): Promise<string> {
  const dataDir = given ?? join(await temporaryDirectory(), 'n1');
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const store = await openStore({ dataDir });
  const told = new Promise<NoStoreError>((resolve) => watchDeletion(dataDir, resolve));
  // The file is looked at once before anything happens to it.
  await expect.poll(() => process.getActiveResourcesInfo()).not.toContain('FSReqPromise');
  await harm(dataDir);
  const { message } = await told;
  await store.close().catch(() => undefined);
  return message;
}

test('a directory that is moved while its member runs is called moved, and where it is now', async () => {
  const message = await toldAfter((dataDir) => rename(dataDir, `${dataDir}-moved`));
  expect(message).toMatch(
    /n1\/stele\.sqlite was moved to .*n1-moved\/stele\.sqlite .*start the member with --data .*n1-moved\.$/,
  );
});

test('so is one that another takes the place of', async () => {
  const message = await toldAfter(async (dataDir) => {
    await rename(dataDir, `${dataDir}-moved`);
    await mkdir(dataDir);
  });
  expect(message).toContain('was moved to');
});

test('a store that is deleted is called deleted', async () => {
  expect(await toldAfter((dataDir) => rm(dataDir, { recursive: true }))).toMatch(/was deleted while its member ran/);
});

test.runIf(process.getuid?.() === 0)(
  'a store that a mount hides, or whose volume is gone, is not called moved',
  async () => {
    const [below, volume] = [await temporaryDirectory(), await temporaryDirectory()];
    onTestFinished(() => void [below, volume].map(unmount));
    expect(mountTmpfs(volume, 4_000_000)).toBe(true);
    for (const message of [
      await toldAfter(() => mountTmpfs(below, 65_536), below),
      await toldAfter(() => unmount(volume), volume),
    ]) {
      expect(message).toMatch(/stele\.sqlite went out of reach .* Restore the mounts/);
    }
  },
);
