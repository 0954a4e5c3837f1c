import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type NewStore, restoreStores } from '../../src/store/restore.ts';
import type { SavedRegister } from '../../src/store/restored-registers.ts';
import { verifyStore } from '../../src/store/verify.ts';
import { ballotOf } from '../support/paxos.ts';
import { freshDirectory, MEMBERS, withStore } from './world.ts';

const restoreStore = (options: NewStore['options'], registers: NewStore['registers']) =>
  restoreStores([{ options, registers }]);
const register = (name: string, value: string, round: number, decided = false, epoch = 0): SavedRegister => ({
  ...{ name, decided, epoch },
  accepted: { ballot: ballotOf(round, 'n1'), proposal: { opId: `op-${value}`, value: Buffer.from(value) } },
});

async function restored(...pages: (readonly SavedRegister[])[]) {
  const dataDir = join(await freshDirectory(), 'restored');
  const options = { dataDir, member: 'n1', members: MEMBERS, cluster: 'new' };
  async function* registers() {
    yield* pages;
  }
  return { dataDir, done: restoreStore(options, registers()) };
}

test('a decision outlasts any other proposal, and of those that may have been chosen the highest ballot does', async () => {
  const { dataDir, done } = await restored(
    [register('decided', 'a', 1, true), register('open', 'b', 3), register('late', 'c', 7)],
    [register('decided', 'x', 9), register('open', 'x', 2), register('late', 'd', 2, true), register('open', 'e', 4)],
  );
  expect(await done).toEqual({ registers: 3 });
  expect(await verifyStore(dataDir)).toMatchObject({ registers: 3, identity: { cluster: 'new' } });
  const states = await withStore(dataDir, (store) => store.load(['decided', 'open', 'late']));
  const shown = [...states].map(([name, { accepted, decided }]) => [
    name,
    Buffer.from(accepted?.proposal.value ?? []).toString(),
    decided,
  ]);
  expect(new Map(shown.map(([name, ...rest]) => [name, rest]))).toEqual(
    new Map([
      ['decided', ['a', true]],
      ['open', ['e', false]],
      ['late', ['d', true]],
    ]),
  );
});

test('ballots of two epochs do not compare: the proposal of the later one may have been chosen there', async () => {
  const [early, late] = [register('open', 'early', 9), register('open', 'late', 2, false, 1)];
  for (const pages of [
    [[early], [late]],
    [[late], [early]],
  ]) {
    const { dataDir, done } = await restored(...pages);
    await done;
    const states = await withStore(dataDir, (store) => store.load(['open']));
    expect(states.get('open')?.accepted?.proposal.opId).toBe('op-late');
  }
});

test('backups that contradict each other make no store', async () => {
  const { dataDir, done } = await restored([register('a', 'one', 1, true)], [register('a', 'two', 2, true)]);
  await expect(done).rejects.toThrow('register a has two values');
  expect(await readdir(join(dataDir, '..'))).toEqual([]);
});

test('a directory with anything in it is left as it is', async () => {
  const { dataDir, done } = await restored([]);
  await done;
  const again = restoreStore({ dataDir, member: 'n1', members: MEMBERS }, (async function* () {})());
  await expect(again).rejects.toMatchObject({ code: 'STELE_STORE_EXISTS' });
  expect(await verifyStore(dataDir)).toMatchObject({ registers: 0 });
});

test('what a restore that was killed has left is replaced', async () => {
  const dataDir = join(await freshDirectory(), 'store');
  await mkdir(join(dataDir, 'stele.restoring'), { recursive: true });
  await writeFile(join(dataDir, 'stele.restoring/stele.sqlite'), 'half');
  await restoreStore({ dataDir, member: 'n1', members: MEMBERS }, (async function* () {})());
  expect(await readdir(dataDir)).not.toContain('stele.restoring');
  expect(await verifyStore(dataDir)).toMatchObject({ registers: 0 });
});

test('a second restore into the same directory is refused, and leaves the first one whole', async () => {
  const options = { dataDir: join(await freshDirectory(), 'restored'), member: 'n1', members: MEMBERS };
  async function* none() {}
  async function* interrupted() {
    yield [register('a', '1', 1, true)];
    await expect(restoreStore(options, none())).rejects.toThrow(/Another "stele restore"/);
    yield [register('b', '2', 1, true)];
  }
  expect(await restoreStore(options, interrupted())).toEqual({ registers: 2 });
  expect(await verifyStore(options.dataDir)).toMatchObject({ registers: 2 });
});
