import { writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, expect, test } from 'vitest';
import type { Store } from '../../src/common/ports.ts';
import { nextIncarnation } from '../../src/protocol/ballot.ts';
import { Database } from '../../src/store/sqlite/database.ts';
import { readIdentity, writeIdentity } from '../../src/store/sqlite/identity.ts';
import { Dice } from '../faults/simulation/dice.ts';
import { filesWith } from '../support/files-with.ts';
import { listOf, pagesWithRemains, retire, whole } from './retiring.ts';
import { eraseWithoutPauses } from './unpaced.ts';
import { accepted, change, edit, fileOf, freshStore, indexOf, killedCopyOf, peek, withStore } from './world.ts';

beforeEach(() => eraseWithoutPauses());

const namesOf = (stem: string, count: number) => Array.from({ length: count }, (_, at) => `${stem}.${at}`);

function noteUndecided(store: Store, member: string, commit: number, undecided: readonly string[]): void {
  store.noteFollowed(member, { storeId: `store-of-${member}`, commit: 1, further: { commit, undecided } });
}

test.each([
  ['before the first rule', false],
  ['between rules', true],
])('no file keeps a retired name that a position in the journal of a peer listed %s', async (_, hasRule) => {
  const dataDir = await freshStore();
  const killed = await withStore(dataDir, async (store) => {
    if (hasRule) await retire(store, whole('other'));
    for (let commit = 2; commit < 200; commit += 1) noteUndecided(store, 'n2', commit, namesOf('gone.long', commit));
    noteUndecided(store, 'n2', 200, []);
    noteUndecided(store, 'n3', 200, ['gone.1', 'kept.1']);
    await store.reusableBytes();
    return await killedCopyOf(dataDir);
  });
  for (const directory of [dataDir, killed]) {
    await withStore(directory, async (store) => {
      expect(filesWith(directory, /gone\./)).not.toEqual([]);
      await retire(store, whole('gone'));
      expect(filesWith(directory, /gone\./)).toEqual([]);
      // A follower lists a retired register until it looks at it again.
      noteUndecided(store, 'n2', 201, ['gone.2', 'kept.2']);
    });
    expect(filesWith(directory, /gone\./)).toEqual([]);
    const lists = await withStore(directory, async ({ followed }) =>
      [...followed].sort().map(([, one]) => one.further),
    );
    expect(lists).toEqual([
      { commit: 201, undecided: ['kept.2'] },
      { commit: 200, undecided: ['kept.1'] },
    ]);
  }
});

test('the position in the stream of decisions keeps no retired name, nor does its draft', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async (store) => {
    const position = { commit: 7, open: ['gone.1', 'kept.1'], witness: { name: 'gone.2', sequence: 3 } };
    await store.streamPosition.write(position);
    expect(await store.streamPosition.read()).toEqual(position);
    writeFileSync(join(dataDir, 'stele-stream.json.draft'), '{"open":["gone.3"');
    await retire(store, whole('gone'));
    expect(filesWith(dataDir, /gone\./)).toEqual([]);
    await store.streamPosition.write(position);
    expect(await store.streamPosition.read()).toEqual({ commit: 7, open: ['kept.1'] });
  });
});

test('a start removes the names that an earlier release has left, without a further rule', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, (store) => retire(store, whole('gone')));
  // Such a release begins an incarnation, and knows nothing of the record of clean files.
  const database = await Database.open(fileOf(dataDir));
  const identity = await readIdentity(database, fileOf(dataDir));
  await writeIdentity(database, { ...identity, incarnation: nextIncarnation(identity.incarnation) });
  await database.close();
  const leave = "INSERT INTO followed VALUES ('n2', hex(zeroblob(9000)) || 'gone.1', 0); DELETE FROM followed";
  await edit(dataDir, `PRAGMA secure_delete = OFF; ${leave}`, indexOf(dataDir));
  expect(filesWith(dataDir, /gone\./)).toEqual(['stele-index.sqlite']);
  await withStore(dataDir, async (store) => {
    while (store.isErasing) await sleep(2);
    expect(filesWith(dataDir, /gone\./)).toEqual([]);
  });
});

test('no copy of a row stays in a page, however many checkpoints, kills and other programs come between two passes', async () => {
  const dice = new Dice(1);
  let dataDir = await freshStore();
  for (let round = 0; round < 9; round += 1) {
    const directory = dataDir;
    dataDir = await withStore(directory, async (store) => {
      await retire(store, whole(`t${round}`));
      expect(filesWith(directory, new RegExp(`t[0-${round}]\\.`))).toEqual([]);
      expect(pagesWithRemains(directory)).toEqual([]);
      for (let save = 0; save < 120; save += 1) {
        const tenant = `t${round + 1 + dice.below(9 - round)}`;
        const value = Buffer.alloc(dice.pick([20, 300, 1_500, 5_000, 60_000, 200_000]), `${tenant}.value`);
        await store.save([change(`${tenant}.${round}.${save}`, accepted(value))]);
      }
      await listOf(store);
      // Without checkpoints it would have over 5 MB.
      expect((await stat(`${fileOf(directory)}-wal`)).size).toBeLessThan(5_000_000);
      return round % 3 === 0 ? directory : await killedCopyOf(directory);
    });
    // SQLite copies the log of the killed process into the file, and deletes it.
    if (round % 3 === 2) expect(await peek(dataDir, 'PRAGMA integrity_check')).toEqual([{ integrity_check: 'ok' }]);
  }
});
