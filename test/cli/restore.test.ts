import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeBackup } from '../../src/cli/admin/backup/backup-file.ts';
import type { Pulled } from '../../src/common/formats/journal.ts';
import { temporaryDirectory } from '../support/host.ts';
import { run } from './support.ts';

const N1 = { cluster: 'stele', member: 'n1', storeId: 's1', epoch: 0, incarnation: 1, session: 'x', commits: 1 };

/** Restores a backup of n1 together with one of a store that differs in some respects. */
async function restoreWith(other: Partial<typeof N1>, ...flags: string[]) {
  const directory = await temporaryDirectory();
  const files = [join(directory, 'a'), join(directory, 'b')] as const;
  async function* pagesOf(sender: typeof N1): AsyncGenerator<Pulled> {
    yield { type: 'pulled', sender, next: { commit: 1, skip: 0 }, registers: [] };
  }
  await writeBackup(files[0], pagesOf(N1), () => undefined);
  await writeBackup(files[1], pagesOf({ ...N1, ...other }), () => undefined);
  const store = ['--id', 'a1', '--members', 'a1', '--data', join(directory, 'new')];
  const ended = await run(['restore', ...files, ...store, ...flags]);
  return { ...ended, left: await readdir(directory) };
}

test.each([
  [{ cluster: 'stele-1', member: 'n2', storeId: 's2' }, 'different clusters: stele and stele-1.'],
  [{ storeId: 's2' }, 'different clusters: both are called stele, but have different stores for n1.'],
])('a backup of another cluster is refused: %j', async (other, why) => {
  expect(await restoreWith(other, '--accept-loss')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(why),
    left: ['a', 'b'],
  });
});

test('a backup of the store that has replaced another one is accepted', async () => {
  expect(await restoreWith({ storeId: 's2', epoch: 1 }, '--accept-loss')).toMatchObject({ code: 0 });
});

test('backups that do not show their cluster, as those of earlier releases, are restored only with the flag', async () => {
  const stderr = expect.stringMatching(/Nothing shows that .* are of one cluster/);
  const other = { member: 'n2', storeId: 's2' };
  expect(await restoreWith(other)).toMatchObject({ code: 2, stderr, left: ['a', 'b'] });
  expect(await restoreWith(other, '--accept-loss')).toMatchObject({ code: 0, stderr });
});
