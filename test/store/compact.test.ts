import { execFileSync } from 'node:child_process';
import { chownSync, cpSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { Pace } from '../../src/store/background/pace.ts';
import { compactStore } from '../../src/store/compact.ts';
import * as files from '../../src/store/files.ts';
import { verifyStore } from '../../src/store/verify.ts';
import { filesWith } from '../support/files-with.ts';
import { codeOf } from './code-of.ts';
import { entryOf, listOf, retire, whole } from './retiring.ts';
import { eraseWithoutPauses } from './unpaced.ts';
import {
  accepted,
  change,
  edit,
  fileOf,
  freshDirectory,
  freshStore,
  indexOf,
  killedCopyOf,
  outputOf,
  plain,
  startChild,
  withStore,
} from './world.ts';

beforeEach(() => {
  eraseWithoutPauses();
  onTestFinished(() => void vi.restoreAllMocks());
});

const NAMES = Array.from({ length: 900 }, (_, at) => `${['kept', 'later', 'gone'][at % 3]}.${at}`);
const FILES = ['stele-index.sqlite', 'stele.lock', 'stele.sqlite'];
const contentsOf = (dataDir: string) => readdirSync(dataDir).map((name) => readFileSync(join(dataDir, name), 'latin1'));

/** Makes a store of 9 MB. With a third of it free, it does not shrink by itself. */
async function filledStore(): Promise<string> {
  const dataDir = await freshStore();
  const changes = NAMES.map((name) => change(name, accepted(Buffer.alloc(10_000, `<${name}>`))));
  await withStore(dataDir, (store) => store.save(changes));
  return dataDir;
}

test('gives back what the store calls reusable, and changes no state and no identity', async () => {
  const dataDir = await filledStore();
  const before = await withStore(dataDir, async (store) => {
    await retire(store, whole('gone'));
    return { states: plain(await store.load(NAMES)), identity: store.identity, reusable: await store.reusableBytes() };
  });
  // Each erased block had two pages of its own, and shared a third.
  expect(before.reusable).toBeGreaterThanOrEqual(300 * 2 * 4_096);
  const { member, bytesBefore, bytesAfter } = await compactStore(dataDir);
  expect([member, bytesBefore - bytesAfter >= before.reusable]).toEqual(['n1', true]);
  expect(readdirSync(dataDir).sort()).toEqual(FILES);
  expect(statSync(fileOf(dataDir)).mode & 0o777).toBe(0o600);
  expect((await verifyStore(dataDir)).identity.incarnation).toBe(before.identity.incarnation);
  await withStore(dataDir, async (store) => {
    expect(await store.reusableBytes()).toBe(0);
    expect(plain(await store.load(NAMES))).toEqual(before.states);
    await retire(store, whole('later'));
    expect(filesWith(dataDir, /(later|gone)\.\d/)).toEqual([]);
    expect((await listOf(store)).length).toBe(300);
  });
});

test('first erases what a killed member had not', async () => {
  const dataDir = await filledStore();
  const killed = await withStore(dataDir, async (store) => {
    vi.mocked(Pace.prototype.run).mockRestore();
    await store.save([entryOf(1, whole('gone'))]);
    return await killedCopyOf(dataDir);
  });
  expect(filesWith(killed, /gone\.\d/)).not.toEqual([]);
  expect((await compactStore(killed)).bytesAfter).toBeLessThan(6_500_000);
  expect(filesWith(killed, /gone\.\d/)).toEqual([]);
  expect((await verifyStore(killed)).registers).toBe(600);
});

test('is refused while the member runs, and without a store', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async () => {
    await expect(compactStore(dataDir)).rejects.toMatchObject({
      code: 'STELE_STORE_LOCKED',
      message: expect.stringContaining('Stop its member'),
    });
  });
  expect(await codeOf(compactStore(await freshDirectory()))).toBe('STELE_NO_STORE');
});

test('is refused for a damaged journal, and leaves a damaged index to the next start', async () => {
  const dataDir = await filledStore();
  writeFileSync(indexOf(dataDir), 'no database'.repeat(1_000));
  await compactStore(dataDir);
  expect(await withStore(dataDir, async ({ registers }) => registers)).toBe(900);
  await edit(dataDir, "UPDATE journal SET block = CAST(block || x'00' AS BLOB) WHERE id = 5");
  const before = contentsOf(dataDir);
  expect(await codeOf(compactStore(dataDir))).toBe('STELE_STORE_CORRUPT');
  expect(contentsOf(dataDir).join() === before.join()).toBe(true);
});

test('says how much room it needs, and changes nothing without that', async () => {
  const dataDir = await filledStore();
  const before = contentsOf(dataDir);
  const usage = await files.diskUsageOf(dataDir);
  vi.spyOn(files, 'diskUsageOf').mockResolvedValue({ ...usage, freeBytes: 2_000_000 });
  await expect(compactStore(dataDir)).rejects.toThrow(/needs 10\.\d MB for a copy .* has 2\.0 MB free/);
  expect(contentsOf(dataDir).join() === before.join()).toBe(true);
});

const isRoot = process.getuid?.() === 0;

test.runIf(isRoot)('succeeds on a real disk with the least room that it accepts', async () => {
  const [filled, disk] = [await filledStore(), await freshDirectory()];
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=32m', 'tmpfs', disk]);
  try {
    cpSync(filled, disk, { recursive: true });
    const { freeBytes } = await files.diskUsageOf(disk);
    const compactWith = (bytes: number) => {
      writeFileSync(join(disk, 'filler'), Buffer.alloc(Math.round(freeBytes - bytes)));
      return compactStore(disk).then(() => 'compact', String);
    };
    let outcome = await compactWith(2_000_000);
    const asked = 1_000_000 * Number(/needs (\S+) MB/.exec(outcome)?.[1]);
    for (let bytes = asked - 100_000; bytes <= asked && outcome.includes('needs'); bytes += 10_000)
      outcome = await compactWith(bytes);
    expect(outcome).toBe('compact');
  } finally {
    execFileSync('umount', ['--lazy', disk]);
  }
});

test.runIf(isRoot)('names the owner of a store, and does not link to a full disk', async () => {
  const dataDir = await freshStore();
  chownSync(fileOf(dataDir), 65_534, 65_534);
  const refusal = { code: 'STELE_STORE_FAILED', message: expect.stringContaining('user 65534'), runbook: undefined };
  await expect(compactStore(dataDir)).rejects.toMatchObject(refusal);
});

test('leaves no copy if a write fails halfway', async () => {
  const dataDir = await filledStore();
  const output = await outputOf(startChild('compact', dataDir, { shellBefore: "trap '' XFSZ; ulimit -f 2000" }));
  expect(output).toMatch(/^STELE_STORE_FAILED: The store .* could not be compacted: .* It is intact\./);
  expect(readdirSync(dataDir).sort()).toEqual(FILES);
  expect((await verifyStore(dataDir)).registers).toBe(900);
});

test('a start deletes the copy that an interruption has left', async () => {
  const dataDir = await freshStore();
  writeFileSync(files.copyOf(fileOf(dataDir)), 'gone.1');
  await withStore(dataDir, async () => expect(filesWith(dataDir, /gone/)).toEqual([]));
});
