import { cpSync, existsSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { compactStore } from '../../src/store/compact.ts';
import { LockedFile } from '../../src/store/lock/locked-file.ts';
import { StoreLock } from '../../src/store/lock/store-lock.ts';
import { openStore } from '../../src/store/open.ts';
import type { SqliteStore } from '../../src/store/sqlite-store.ts';
import { verifyStore } from '../../src/store/verify.ts';
import { snapshotOf } from '../support/snapshot.ts';
import { BATCH_REGISTERS } from './children/batch.ts';
import { codeOf } from './code-of.ts';
import { retire, whole } from './retiring.ts';
import {
  accepted,
  change,
  fileOf,
  freshDirectory,
  freshStore,
  killedCopyOf,
  killedStore,
  openWithParts,
  peek,
  startChild,
  withStore,
} from './world.ts';

const logIn = (dataDir: string) => `${fileOf(dataDir)}-wal`;
const lockIn = (dataDir: string) => join(dataDir, 'stele.lock');
const save = (store: SqliteStore, name: string, value: string | Uint8Array = 'v') =>
  store.save([change(name, accepted(value))]);
const saveOne = (store: SqliteStore) => save(store, 'a');
const startOf = (dataDir: string) =>
  withStore(dataDir, async ({ registers, missingLog }) => ({ registers, missingLog }));

async function expectRefused(dataDir: string, cause: string): Promise<void> {
  const before = await snapshotOf(dataDir);
  for (const use of [() => openStore({ dataDir }), () => verifyStore(dataDir), () => compactStore(dataDir)]) {
    await expect(use()).rejects.toMatchObject({
      code: 'STELE_STORE_CORRUPT',
      message: expect.stringMatching(new RegExp(`stele.sqlite-wal ${cause}.*put it back.*stele members replace`)),
      runbook: 'docs/RUNBOOK.md#a--wal-file-is-deleted',
    });
  }
  expect(await snapshotOf(dataDir)).toEqual(before);
}

describe('a killed store that has lost its log', () => {
  test('is refused, unchanged, and opens whole once the log is back', async () => {
    const [dataDir, aside] = [await killedStore(saveOne), join(await freshDirectory(), 'log')];
    renameSync(logIn(dataDir), aside);
    await expectRefused(dataDir, 'is missing');
    renameSync(aside, logIn(dataDir));
    expect(await startOf(dataDir)).toEqual({ registers: 1 });
  });

  test('is refused if the log was emptied', async () => {
    const dataDir = await killedStore(saveOne);
    truncateSync(logIn(dataDir));
    await expectRefused(dataDir, 'has lost commits');
  });

  test.each<[string, (store: SqliteStore) => Promise<unknown>]>([
    ['a vote', saveOne],
    ['a seal', (store) => store.seal()],
    ['a new epoch', (store) => store.enter({ number: 1, replicas: [{ member: 'n1', storeId: 'any' }] })],
  ])('is refused if the log had only %s', async (_, use) => {
    const dataDir = await freshStore();
    const { store, parts } = await openWithParts(dataDir);
    await save(store, 'earlier');
    await parts.scrubber.emptyLog();
    await use(store);
    const copy = await killedCopyOf(dataDir);
    rmSync(logIn(copy));
    await expectRefused(copy, 'is missing');
  });

  test.each([false, true])('never opens with fewer registers, across checkpoints (erases: %s)', async (erases) => {
    const dataDir = await freshStore();
    const syncs = vi.spyOn(LockedFile.prototype, 'sync');
    onTestFinished(() => syncs.mockRestore());
    await withStore(dataDir, async (store) => {
      if (erases) await retire(store, whole('gone'));
      syncs.mockClear();
      const large = accepted(new Uint8Array(65_536).fill(1));
      for (let at = 0; at < 12; at += 1) {
        await store.save(Array.from({ length: 14 }, (_, one) => change(`large.${at}.${one}`, large)));
        const copy = await killedCopyOf(dataDir);
        rmSync(logIn(copy));
        const found = await verifyStore(copy).then(
          ({ commits }) => commits,
          ({ code }) => code,
        );
        expect(['STELE_STORE_CORRUPT', store.commits]).toContain(found);
      }
    });
    // One sync for each log, not for each commit.
    expect([2, 3, 4]).toContain(syncs.mock.calls.length);
  });

  test('is refused also after a process has released the store and left the log', async () => {
    const dataDir = await killedStore(saveOne);
    const lock = await StoreLock.take(fileOf(dataDir));
    await lock.claim();
    await lock.release();
    rmSync(logIn(dataDir));
    await expectRefused(dataDir, 'is missing');
  });
});

describe('a store without a log opens whole, without a warning', () => {
  test('after another SQLite program has copied the log into the file', async () => {
    const dataDir = await killedStore(saveOne);
    await peek(dataDir, 'SELECT count(*) FROM journal');
    expect(existsSync(logIn(dataDir))).toBe(false);
    expect(await startOf(dataDir)).toEqual({ registers: 1 });
  });

  test.each(['has nothing left to do', 'exits', 'throws', 'terminates its worker', 'exits beside its worker'])(
    'after a host that %s',
    async (ending) => {
      const dataDir = await freshStore();
      await startChild('end-without-closing', dataDir, { argument: ending }).ended;
      expect(await startOf(dataDir)).toEqual({ registers: BATCH_REGISTERS });
    },
  );

  test('beside the lock file of another store', async () => {
    const dataDir = await freshStore();
    cpSync(lockIn(await killedStore(saveOne)), lockIn(dataDir));
    expect((await startOf(dataDir)).registers).toBe(0);
  });
});

describe.each<[string, (text: string) => string]>([
  ['names only its process', (text) => `${text.split('\n')[0]}\n`],
  ['is torn', (text) => text.replace(/"commits":\d/, '"commits":7')],
])('a lock file that %s', (_, edit) => {
  test('refuses no store, and a missing log is reported, also after a compaction', async () => {
    const dataDir = await killedStore(saveOne);
    writeFileSync(lockIn(dataDir), edit(readFileSync(lockIn(dataDir), 'utf8')));
    rmSync(logIn(dataDir));
    expect((await compactStore(dataDir)).missingLog).toBe(logIn(dataDir));
    expect((await startOf(dataDir)).missingLog).toBe(logIn(dataDir));
    expect(await codeOf(verifyStore(dataDir))).toBe('no error');
  });
});
