import { cpSync, existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { writeBackup } from '../../../../src/cli/admin/backup/backup-file.ts';
import { copyOfStore, rewriteMembers } from '../../../../src/cli/admin/recovery/rewrite.ts';
import { salvageMembers } from '../../../../src/cli/admin/recovery/salvage.ts';
import { describeSalvage } from '../../../../src/cli/members/salvage-report.ts';
import type { SqliteStore } from '../../../../src/store/sqlite-store.ts';
import { verifyStore } from '../../../../src/store/verify.ts';
import { entryOf, whole } from '../../../store/retiring.ts';
import { accepted, change, freshDirectory, killedCopyOf, withStore } from '../../../store/world.ts';
import { snapshotOf } from '../../../support/snapshot.ts';
import { alter, damageText, flip, PAGE_BYTES, without, zeroPage } from './damage.ts';
import { JOURNAL, LOG, NAMES, onlyStore, openCluster, opIdIn, optionsFor, salvage, saveEach } from './world.ts';

const INDEX = ['stele-index.sqlite', 'stele-index.sqlite-wal'];
const zeroIdentity = (dataDir: string) => alter(dataDir, JOURNAL, (bytes) => zeroPage(bytes, PAGE_BYTES));
const zeroLastPage = (dataDir: string) => alter(dataDir, JOURNAL, (bytes) => zeroPage(bytes, bytes.length - 1));

/** Makes a copy of a stopped store with ten registers, and the store after it has got the others. */
async function copyAndLater() {
  const closed = await onlyStore((store) => saveEach(store, NAMES.slice(0, 10)));
  const copy = await killedCopyOf(closed);
  const killed = await withStore(closed, (store) => saveEach(store, NAMES.slice(10)).then(() => killedCopyOf(closed)));
  return { copy, killed, closed };
}

async function backupOf(store: SqliteStore): Promise<string> {
  const path = join(await freshDirectory(), 'backup');
  await writeBackup(path, copyOfStore(path, store).pages(), () => undefined);
  return path;
}

describe('an older copy takes no register away, and ends no doubt', () => {
  test.each<[string, 'killed' | 'closed', (dataDir: string) => void]>([
    ['a bit of its log', 'killed', (dataDir) => alter(dataDir, LOG, (bytes) => flip(bytes, 17, 1))],
    ['its log', 'killed', without([LOG])],
    ['its last page', 'closed', zeroLastPage],
    ['its identity', 'closed', zeroIdentity],
    ['its identity and its index', 'closed', (dataDir) => [zeroIdentity(dataDir), without(INDEX)(dataDir)]],
  ])('beside a store that has lost %s', async (_, which, damage) => {
    const { copy, [which]: later } = await copyAndLater();
    damage(later);
    const { registers } = await salvage(later);
    for (const from of [
      [later, copy],
      [copy, later],
    ]) {
      const made = await salvage(...from);
      expect(made).toMatchObject({ registers, loss: { isNone: false, doubt: { mayBeMore: true } } });
      expect(describeSalvage(made)).toContain(
        `The store in ${copy} proves nothing about later writes, because ${later}`,
      );
    }
  });
});

test('a damaged copy from before the last stop casts no doubt on its original', async () => {
  const { copy, closed } = await copyAndLater();
  zeroLastPage(copy);
  expect(await salvage(copy, closed)).toMatchObject({ registers: NAMES.length, loss: { isNone: true } });
});

test.each([[[]], [INDEX]])(
  'a store without identity casts no doubt on other members, also without %j',
  async (files) => {
    const { from, stores, close } = await openCluster();
    await saveEach(stores[0] as SqliteStore, ['first']);
    for (const store of stores) await saveEach(store, NAMES.slice(0, 3));
    await close();
    zeroIdentity(from[0] ?? '');
    without(files)(from[0] ?? '');
    expect((await salvage(...from)).loss.isNone).toBe(true);
  },
);

test('a newer backup shows that a store is an old copy', async () => {
  const { copy, closed } = await copyAndLater();
  const backup = await withStore(closed, backupOf);
  const made = await salvageMembers({ ...(await optionsFor([copy])), backups: [backup] });
  expect(made).toMatchObject({ registers: NAMES.length, loss: { isNone: false } });
  expect(describeSalvage(made)).toContain(`${backup} is newer`);
});

test('a directory that is named twice counts once', async () => {
  const dataDir = await onlyStore();
  damageText(dataDir, '<a.7x>');
  expect(await salvage(dataDir, `${dataDir}/.`)).toMatchObject({ damage: [{}], loss: { doubt: { unnamed: 1 } } });
});

test('a vote that only a damaged store has is kept, although the others never had it', async () => {
  const { from, stores, enter, close } = await openCluster();
  await enter(1);
  await stores[0]?.save([change('lone', accepted('lone', 'only'))]);
  await close();
  alter(from[0] ?? '', JOURNAL, (bytes) => zeroPage(bytes, 0));
  expect(await opIdIn(await salvage(...from), 'lone')).toBe('only');
});

test('a rule that lost in an earlier epoch does not come back with a backup', async () => {
  const { from, stores, enter, close } = await openCluster();
  const [n1, rule] = [stores[0] as SqliteStore, entryOf(1, whole('a'))];
  const vote = { ...rule.after, decided: false };
  await n1.save([{ ...rule, after: vote }]);
  const backup = await backupOf(n1);
  await n1.save([change(rule.name, { ...vote, accepted: null }, vote)]);
  await enter(1);
  for (const store of stores) await saveEach(store, ['a.1']);
  await close();
  const made = await salvageMembers({ ...(await optionsFor(from)), backups: [backup] });
  expect(made).toMatchObject({ registers: 1, loss: { isNone: true } });
});

describe('no source is deleted', () => {
  test('beside the new directory, under the name that earlier releases gave to drafts', async () => {
    const to = join(await freshDirectory(), 'n1');
    cpSync(await onlyStore(), `${to}.restoring`, { recursive: true });
    alter(`${to}.restoring`, JOURNAL, (bytes) => zeroPage(bytes, 0));
    const before = await snapshotOf(`${to}.restoring`);
    const made = await salvageMembers({ ...(await optionsFor([`${to}.restoring`])), to: [to] });
    expect([made.registers, await snapshotOf(`${to}.restoring`)]).toEqual([NAMES.length, before]);
  });

  test.each([rewriteMembers, salvageMembers])('in the draft of the new directory: %o', async (rewrite) => {
    const to = await freshDirectory().then((directory) => join(directory, 'n1'));
    const draft = join(to, 'stele.restoring');
    cpSync(await onlyStore(), draft, { recursive: true });
    const before = await snapshotOf(draft);
    const rewriting = rewrite({ ...(await optionsFor([draft])), to: [to] });
    await expect(rewriting).rejects.toMatchObject({ code: 'STELE_STORE_EXISTS' });
    expect(await snapshotOf(draft)).toEqual(before);
  });
});

test('a directory above the store gets the path of the store, and no advice to replace a member', async () => {
  const above = await freshDirectory();
  mkdirSync(join(above, 'lib'));
  renameSync(await onlyStore(), join(above, 'lib/stele'));
  const options = await optionsFor([above]);
  for (const read of [() => rewriteMembers(options), () => salvageMembers(options), () => verifyStore(above)]) {
    const { code, message, runbook } = await read().catch((error) => error);
    expect([code, runbook]).toEqual(['STELE_NO_STORE', undefined]);
    expect(message).toContain(`There is one in ${above}/lib/stele.`);
    expect(message).not.toContain('replace');
  }
  expect(existsSync(options.to[0] ?? '')).toBe(false);
});
