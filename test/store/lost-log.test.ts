import fs, {
  cpSync,
  linkSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { openStore } from '../../src/store/open.ts';
import type { SqliteStore } from '../../src/store/sqlite-store.ts';
import { codeOf } from './code-of.ts';
import { retire, whole } from './retiring.ts';
import { accepted, change, fileOf, freshDirectory, freshStore, indexOf, killedCopyOf, withStore } from './world.ts';

const save = (store: SqliteStore, name: string) => store.save([change(name, accepted('v'))]);

/** Opens a store whose log has the registers `a` and `b`. `older` is a copy of that log without `b`. */
async function running({ erases = false } = {}) {
  const [dataDir, elsewhere] = [await freshStore(), await freshDirectory()];
  const store = await openStore({ dataDir });
  onTestFinished(() => store.close().catch(() => undefined));
  if (erases) await retire(store, whole('gone'));
  const [file, log, older] = [fileOf(dataDir), `${fileOf(dataDir)}-wal`, join(elsewhere, 'older')];
  await save(store, 'a');
  cpSync(log, older);
  await save(store, 'b');
  return { store, dataDir, file, log, older, moved: join(elsewhere, 'moved') };
}

type Harm = (paths: Awaited<ReturnType<typeof running>>) => void;

function namesIn(dataDir: string): Promise<string[]> {
  return withStore(dataDir, async (store) => [...(await store.load(['a', 'b', 'c'])).keys()].sort());
}

describe.each<[string, Harm]>([
  ['deleted', ({ log }) => rmSync(log)],
  ['moved', ({ log, moved }) => renameSync(log, moved)],
  ['replaced by an older copy', ({ log, older }) => renameSync(older, log)],
  [
    'replaced by an empty file',
    ({ log }) => {
      rmSync(log);
      writeFileSync(log, '');
    },
  ],
  [
    'replaced by a link to itself',
    ({ log, moved }) => {
      renameSync(log, moved);
      symlinkSync(moved, log);
    },
  ],
])('a log that is %s', (_, harm) => {
  test.each([false, true])('loses no commit to a kill after the next one (erases: %s)', async (erases) => {
    const world = await running({ erases });
    harm(world);
    await save(world.store, 'c');
    expect(await namesIn(await killedCopyOf(world.dataDir))).toEqual(['a', 'b', 'c']);
    await expect(save(world.store, 'd')).rejects.toMatchObject({
      code: 'STELE_STORE_FAILED',
      message: expect.stringMatching(/stele\.sqlite-wal was .* while its member ran.* Nothing is lost/),
    });
  });

  test('is saved without a commit too', async () => {
    const world = await running();
    harm(world);
    expect(await world.store.findLoss()).toMatchObject({ code: 'STELE_STORE_FAILED' });
    expect(await namesIn(await killedCopyOf(world.dataDir))).toEqual(['a', 'b']);
  });
});

test('a log that was moved does no harm if it is put back after later commits', async () => {
  const { store, dataDir, log, moved } = await running();
  renameSync(log, moved);
  await store.close();
  await withStore(dataDir, (again) => save(again, 'c'));
  renameSync(moved, log);
  expect(await namesIn(dataDir)).toEqual(['a', 'b', 'c']);
});

test.each<[string, Harm]>([
  ['emptied', ({ log }) => truncateSync(log)],
  ['overwritten with an older copy', ({ log, older }) => writeFileSync(log, readFileSync(older))],
])('a log that is %s ends the store, which does not start without its commits', async (_, harm) => {
  const world = await running();
  harm(world);
  expect(await codeOf(save(world.store, 'c'))).toBe('STELE_STORE_CORRUPT');
  expect(await codeOf(openStore({ dataDir: await killedCopyOf(world.dataDir) }))).toBe('STELE_STORE_CORRUPT');
  await world.store.close();
  expect(await codeOf(openStore({ dataDir: world.dataDir }))).toBe('STELE_STORE_CORRUPT');
});

test.each<[string, Harm]>([
  ['the file is deleted', ({ file }) => rmSync(file)],
  [
    'the file is replaced by a copy',
    ({ file, moved }) => {
      cpSync(file, moved);
      renameSync(moved, file);
    },
  ],
  [
    'the directory is replaced by a copy',
    ({ dataDir, moved }) => {
      renameSync(dataDir, moved);
      cpSync(moved, dataDir, { recursive: true });
    },
  ],
])('no commit succeeds after %s', async (what, harm) => {
  const world = await running();
  harm(world);
  expect(await codeOf(save(world.store, 'c'))).toBe('STELE_NO_STORE');
  await world.store.close();
  if (what.includes('copy')) expect(await namesIn(world.dataDir)).toEqual(expect.arrayContaining(['a', 'b']));
});

describe('a busy store that reuses its log', () => {
  /** No time passes between its commits, however slow the machine is. */
  async function busy() {
    const world = await running();
    const large = accepted(new Uint8Array(65_536).fill(1));
    for (let at = 0; at < 80; at += 1) await world.store.save([change(`large.${at}`, large)]);
    await sleep(60);
    const [now, lstat] = [vi.spyOn(performance, 'now').mockReturnValue(performance.now()), vi.spyOn(fs, 'lstatSync')];
    syncBuiltinESMExports();
    onTestFinished(() => {
      for (const spy of [now, lstat]) spy.mockRestore();
      syncBuiltinESMExports();
    });
    for (let at = 0; at < 20; at += 1) await save(world.store, `small.${at}`);
    return { ...world, looks: lstat.mock.calls.filter(([path]) => path === world.log).length };
  }

  test('asks for the status of its log in few of 20 commits', async () => {
    expect((await busy()).looks).toBeLessThan(20);
  });

  test('loses no commit to a kill after the next one, if its log is deleted', async () => {
    const { store, log, dataDir } = await busy();
    rmSync(log);
    await save(store, 'c');
    expect(await namesIn(await killedCopyOf(dataDir))).toEqual(['a', 'b', 'c']);
  });

  test.each<[string, Harm, string]>([
    ['its log is emptied', ({ log }) => truncateSync(log), 'STELE_STORE_CORRUPT'],
    ['its file is deleted', ({ file }) => rmSync(file), 'STELE_NO_STORE'],
    ['its directory is moved', ({ dataDir, moved }) => renameSync(dataDir, moved), 'STELE_NO_STORE'],
  ])('fails the next commit if %s', async (_, harm, code) => {
    const world = await busy();
    harm(world);
    expect(await codeOf(save(world.store, 'c'))).toBe(code);
  });
});

test('a store whose directory was deleted closes without an error', async () => {
  const { store, dataDir } = await running();
  rmSync(dataDir, { recursive: true });
  await store.close();
});

test('a store goes on through checkpoints, erasing, shrinking, and changes to files that hold no votes', async () => {
  const { store, dataDir, log, moved } = await running();
  const large = accepted(new Uint8Array(65_536).fill(1));
  for (let at = 0; at < 10; at += 1) {
    await store.save(Array.from({ length: 8 }, (_, one) => change(`gone.${at}.${one}`, large)));
  }
  await retire(store, whole('gone'));
  linkSync(log, moved);
  utimesSync(log, 0, 0);
  rmSync(`${indexOf(dataDir)}-wal`);
  rmSync(join(dataDir, 'stele.lock'));
  await save(store, 'c');
  expect(await store.findLoss()).toBeUndefined();
  expect(await namesIn(await killedCopyOf(dataDir))).toEqual(['a', 'b', 'c']);
});
