import { execFile, spawnSync } from 'node:child_process';
import { cp, readdir, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { OpenProgress } from '../../src/common/contract/status.ts';
import { openStore } from '../../src/store/open.ts';
import { factsOf, verifyStore } from '../../src/store/verify.ts';
import { snapshotOf } from '../support/snapshot.ts';
import { codeOf } from './code-of.ts';
import { edit, freshDirectory, indexOf, peek, withStore } from './world.ts';

const RECORDED = join(import.meta.dirname, '../compatibility/recorded/schema-2');
const REGISTERS = 79;
const COMMITS = 6;
const isRoot = process.platform === 'linux' && process.getuid?.() === 0;

/** A store of schema 2: one whose process was killed, unless another archive is given. */
async function earlierStore(archive = 'killed'): Promise<string> {
  const directory = await freshDirectory();
  await promisify(execFile)('tar', ['-C', directory, '-xzf', join(RECORDED, `${archive}.tar.gz`)]);
  return join(directory, 'n1');
}

/** The same store after an orderly end: SQLite has copied the log into the file. */
async function closedStore(): Promise<string> {
  const dataDir = await earlierStore();
  await peek(dataDir, 'SELECT count(*) FROM journal');
  return dataDir;
}

async function expectWhole(dataDir: string): Promise<void> {
  await withStore(dataDir, async (store) => {
    expect([store.commits, store.registers]).toEqual([COMMITS, REGISTERS]);
    expect(store.peers.get('n2')?.commits).toBe(5);
    const { promised, accepted } = (await store.load(['shared'])).get('shared') ?? {};
    expect(promised?.round).toBe(5);
    expect(Buffer.from(accepted?.proposal.value ?? []).toString()).toBe('of save 4');
  });
}

describe('a store of schema 2', () => {
  test('is verified and reported as it is, and changed by neither', async () => {
    const dataDir = await earlierStore();
    const before = await snapshotOf(dataDir);
    expect(await verifyStore(dataDir)).toMatchObject({ commits: COMMITS, registers: REGISTERS });
    expect(await snapshotOf(dataDir)).toEqual(before);
    const closed = await closedStore();
    expect(await factsOf(closed)).toMatchObject({ commits: COMMITS, registers: REGISTERS });
  });

  test('tells how far it is while it is migrated, once', async () => {
    const dataDir = await earlierStore();
    const steps: OpenProgress[] = [];
    for (const _ of ['once', 'and again']) {
      await (await openStore({ dataDir, onProgress: (progress) => steps.push(progress) })).close();
    }
    const migrated = steps.filter(({ step }) => step === 'migrate').map(({ commit }) => commit);
    expect(migrated).toEqual([1, 2, 3, 4, 5, 6]);
    await expectWhole(dataDir);
  });

  test('stays of schema 2 if its migration fails in the middle, and is migrated by the next start', async () => {
    const dataDir = await earlierStore();
    const onProgress = ({ step, commit }: OpenProgress) => {
      if (step === 'migrate' && commit === 3) throw new Error('in the middle');
    };
    expect(await codeOf(openStore({ dataDir, onProgress }))).toBe('STELE_STORE_FAILED');
    expect(await peek(dataDir, 'PRAGMA user_version')).toEqual([{ user_version: 2 }]);
    await expectWhole(dataDir);
  });

  test.each([
    ['with its index', async () => undefined, true],
    ['without its index', (index: string) => rm(index), false],
    ['with a damaged index', (index: string) => truncate(index, 5_000), false],
    ['with an index that is none', (index: string) => writeFile(index, 'none'), false],
  ])('is whole %s, which alone knows what was decided after its commit', async (_, change, isMarked) => {
    const dataDir = await earlierStore('members');
    await change(indexOf(dataDir));
    await withStore(dataDir, async (store) => {
      const { accepted, decided } = (await store.load(['orders.17'])).get('orders.17') ?? {};
      expect([store.registers, accepted?.proposal.opId, decided]).toEqual([5, 'op-1', isMarked]);
    });
  });

  test('is refused, and left as it is, if it has another commit than its index knows of', async () => {
    const dataDir = await earlierStore('members');
    await edit(dataDir, 'UPDATE journal SET block = (SELECT block FROM journal WHERE id = 7) WHERE id = 8');
    const before = await snapshotOf(dataDir);
    await expect(openStore({ dataDir })).rejects.toThrow(/is older than its index/);
    expect(await snapshotOf(dataDir)).toEqual(before);
  });

  test.each([
    ['a damaged commit', "UPDATE journal SET block = CAST(substr(block, 1, 60) || 'x' AS BLOB) WHERE id = 2"],
    ['a missing commit', 'DELETE FROM journal WHERE id = 3'],
    ['a damaged identity', "UPDATE identity SET member = 'n2'"],
    ['another table', 'CREATE TABLE mine (a)'],
  ])('is refused, and left as it is, for %s', async (_, sql) => {
    const dataDir = await closedStore();
    await edit(dataDir, sql);
    const before = await snapshotOf(dataDir);
    expect(await codeOf(openStore({ dataDir }))).toBe('STELE_STORE_CORRUPT');
    expect(await snapshotOf(dataDir)).toEqual(before);
  });

  test.runIf(isRoot)('is refused, and left as it is, where its disk has no room for the migration', async () => {
    const mount = await freshDirectory();
    expect(spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=160k', 'tmpfs', mount]).status).toBe(0);
    onTestFinished(() => void spawnSync('umount', ['--lazy', mount]));
    await cp(await earlierStore(), mount, { recursive: true });
    const before = await snapshotOf(mount);
    await expect(openStore({ dataDir: mount })).rejects.toThrow(/its own size again, 0\.1 MB/);
    expect(await snapshotOf(mount)).toEqual(before);
    const roomy = await freshDirectory();
    for (const name of await readdir(mount)) await cp(join(mount, name), join(roomy, name));
    await expectWhole(roomy);
  });
});
