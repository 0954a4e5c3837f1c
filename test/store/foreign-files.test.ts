import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { writeWhole } from '../../src/cli/admin/files/whole-file.ts';
import { initStore } from '../../src/store/init.ts';
import { type NewStore, restoreStores } from '../../src/store/restore.ts';
import { codeOf } from './code-of.ts';
import { freshDirectory, freshStore, MEMBERS, withStore } from './world.ts';

const FOREIGN = ['n1.backup', 'stele.sqlite.bak', 'stele.sqlite.draft-notes', 'old/stele.sqlite'];
const LEFT_BY_A_CRASH = ['stele.sqlite', 'stele.sqlite-wal', 'stele-names.sqlite', 'stele-scan.json', 'restore.lock'];

/** Creates files, and returns a function that checks that they are unchanged. */
function plant(directory: string, names: readonly string[]): () => void {
  for (const name of names) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), name);
  }
  return () => expect(names.map((name) => readFileSync(join(directory, name), 'utf8'))).toEqual(names);
}

function plantDraft(draft: string): () => void {
  plant(draft, LEFT_BY_A_CRASH);
  const expectKept = plant(draft, FOREIGN);
  return () => {
    expectKept();
    expect(readdirSync(draft)).toHaveLength(FOREIGN.length);
  };
}

const restore = (dataDir: string, registers: NewStore['registers'] = (async function* () {})()) =>
  restoreStores([{ options: { dataDir, member: 'n1', members: MEMBERS }, registers }]);
const start = (dataDir: string) => withStore(dataDir, async () => undefined);

test('a restore deletes only its own files in its draft', async () => {
  const above = await freshDirectory();
  const expectOnlyForeign = plantDraft(join(above, 'stele/stele.restoring'));
  async function* failing() {
    yield await Promise.reject(new Error('a damaged backup'));
  }
  await expect(restore(join(above, 'stele'), failing())).rejects.toThrow('a damaged backup');
  expectOnlyForeign();
  await restore(join(above, 'stele'));
  await start(join(above, 'stele'));
  expectOnlyForeign();
});

test('a start deletes only its own files in the draft of a restore', async () => {
  const dataDir = await freshStore();
  const expectOnlyForeign = plantDraft(join(dataDir, 'stele.restoring'));
  await start(dataDir);
  expectOnlyForeign();
});

test('init and a start keep files whose names only begin like a draft', async () => {
  const dataDir = await freshDirectory();
  const names = ['stele.sqlite.draft-notes', 'stele.sqlite.draft-01.bak', 'stele.sqlite.draft-02/a', 'stele.restoring'];
  const expectKept = plant(dataDir, names);
  await initStore({ dataDir, member: 'n1', members: MEMBERS });
  await start(dataDir);
  expectKept();
});

test('a link with the name of a draft is not followed', async () => {
  const [other, above] = [await freshStore(), await freshDirectory()];
  const dataDir = join(above, 'stele');
  mkdirSync(dataDir);
  symlinkSync(other, join(dataDir, 'stele.restoring'));
  expect(await codeOf(restore(dataDir))).toBe('STELE_STORE_EXISTS');
  await initStore({ dataDir, member: 'n1', members: MEMBERS });
  await start(dataDir);
  expect(readdirSync(other)).toEqual(['stele.sqlite']);
});

test('a restore keeps a directory beside its own, which earlier releases took for their draft', async () => {
  const above = await freshDirectory();
  const expectKept = plant(join(above, 'a.restoring'), LEFT_BY_A_CRASH);
  await restore(join(above, 'a'));
  expectKept();
});

test('a backup deletes an abandoned draft, and keeps files that only look like one', async () => {
  const directory = await freshDirectory();
  plant(directory, ['n1.backup.20270101.part', 'n1.backup.0a1b2c3d.part', 'n1.backup.7_20270101.part']);
  await writeWhole(join(directory, 'n1.backup'), async () => undefined);
  expect(readdirSync(directory).sort()).toEqual(['n1.backup', 'n1.backup.0a1b2c3d.part', 'n1.backup.20270101.part']);
});
