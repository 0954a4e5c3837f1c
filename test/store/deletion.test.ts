import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { NoStoreError } from '../../src/contract/errors.ts';
import { watchDeletion } from '../../src/store/deletion.ts';
import { initStore } from '../../src/store/init.ts';
import { openStore } from '../../src/store/open.ts';
import { temporaryDirectory } from '../support/host.ts';

/** Opens a store, does something to its directory, and returns what the member is told. */
async function toldAfter(harm: (dataDir: string) => Promise<unknown>): Promise<string> {
  const dataDir = join(await temporaryDirectory(), 'n1');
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
