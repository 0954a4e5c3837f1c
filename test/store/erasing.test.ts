import { cpSync } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { JOURNAL_START, type JournalPosition } from '../../src/common/formats/journal.ts';
import type { Store } from '../../src/common/ports.ts';
import { JournalPages } from '../../src/node/follow/journal-pages.ts';
import { floorRegisterOf, type RegisterState, retirementEntryOf } from '../../src/protocol/register.ts';
import { Pace } from '../../src/store/background/pace.ts';
import type { StoreParts } from '../../src/store/commits.ts';
import { Eraser } from '../../src/store/erase/eraser.ts';
import { Plan } from '../../src/store/erase/plan.ts';
import { SEGMENTS } from '../../src/store/index/keydir.ts';
import { NameHash } from '../../src/store/index/name-hash.ts';
import { Journal } from '../../src/store/journal/journal.ts';
import { openStore } from '../../src/store/open.ts';
import { factsOf, verifyStore } from '../../src/store/verify.ts';
import { Dice } from '../faults/simulation/dice.ts';
import { filesWith } from '../support/files-with.ts';
import { state } from '../support/paxos.ts';
import { codeOf } from './code-of.ts';
import { below, entryOf, erased, listOf, retire, whole } from './retiring.ts';
import { eraseWithoutPauses } from './unpaced.ts';
import {
  accepted,
  change,
  edit,
  fileOf,
  freshDirectory,
  freshStore,
  indexOf,
  openWithParts,
  peek,
  plain,
  withStore,
} from './world.ts';

beforeEach(() => {
  onStep = undefined;
  eraseWithoutPauses(() => onStep?.());
});
let onStep: (() => void) | undefined;

const numbers = (count: number, first = 0) => Array.from({ length: count }, (_, at) => first + at);
const namesOf = (stem: string, count: number, first = 0) => numbers(count, first).map((at) => `${stem}.${at}`);
const saveAll = (store: Store, names: readonly string[], valueBytes = 64) =>
  store.save(names.map((name) => change(name, accepted(Buffer.alloc(valueBytes, `<${name}>`)))));
const entriesIn = ({ keydir }: StoreParts) =>
  numbers(SEGMENTS).reduce((sum, number) => sum + keydir.segment(number).entries, 0);

async function opened(dataDir: string) {
  const both = await openWithParts(dataDir);
  await both.store.applyRules();
  return both;
}

/** Saves registers of six tenants, of many sizes, and returns their states. */
async function saveTenants(store: Store, dice: Dice): Promise<Map<string, RegisterState>> {
  const model = new Map<string, RegisterState>();
  const tenant = () => `t${dice.below(6)}`;
  const value = (name: string) => Buffer.alloc(dice.pick([20, 100, 300, 1_500, 5_000]), `${name.slice(0, 2)}.value`);
  for (let save = 0; save < 300; save += 1) {
    const common = tenant();
    const names = numbers(1 + dice.below(5)).map((at) => `${save % 2 ? common : tenant()}.name.${save}.${at}`);
    const changes = names.map((name) => change(name, accepted(value(name))));
    // A later state refers to the proposal in an earlier block.
    for (const [name, before] of await store.load(model.size > 0 ? [dice.pick([...model.keys()])] : [])) {
      changes.push(change(name, { ...before, decided: true }, before));
    }
    await store.save(changes);
    for (const { name, after } of changes) model.set(name, after);
  }
  return model;
}

test('no file keeps a retired name or value, and every other state stays, rule after rule', async () => {
  const dataDir = await freshStore();
  const { store } = await opened(dataDir);
  const model = await saveTenants(store, new Dice(1));
  const all = [...model.keys()];
  for (const tenant of ['t3', 't0', 't5', 't1']) {
    const traces = new RegExp(`${tenant}\\.(name|value)`);
    expect(filesWith(dataDir, traces)).not.toEqual([]);
    await retire(store, whole(tenant));
    await saveAll(store, [`${tenant}.name.late`]);
    expect(filesWith(dataDir, traces)).toEqual([]);
    for (const name of all) if (name.startsWith(tenant)) model.delete(name);
    expect(plain(await store.load(all))).toEqual(plain(model));
    expect([store.registers, store.erasure.erasedRegisters]).toEqual([model.size, all.length - model.size]);
  }
  const { erasure } = store;
  await store.close();
  expect(await peek(dataDir, 'PRAGMA integrity_check')).toEqual([{ integrity_check: 'ok' }]);
  expect((await verifyStore(dataDir)).registers).toBe(model.size);
  expect((await factsOf(dataDir)).registers).toBe(model.size);
  await rm(indexOf(dataDir));
  await withStore(dataDir, async (again) => {
    expect(plain(await again.load(all))).toEqual(plain(model));
    expect(again.erasure).toEqual(erasure);
  });
});

test('copies in pages that were freed before the first rule are erased too', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async (store) => {
    for (const name of ['gone.1', 'kept.1']) await saveAll(store, [name], 30_000);
  });
  await edit(dataDir, 'PRAGMA secure_delete = OFF; CREATE TABLE old AS SELECT * FROM journal, (VALUES (1), (2), (3))');
  await edit(dataDir, 'PRAGMA secure_delete = OFF; DROP TABLE old');
  await withStore(dataDir, async (store) => {
    await retire(store, whole('gone'));
    expect(filesWith(dataDir, /gone\.1/)).toEqual([]);
    expect(store.erasure.freedBytes).toBeGreaterThan(30_000);
    expect(store.erasure.freedBytes).toBeLessThan(30_100);
  });
});

test('a moving window keeps the journal and the keydir at their size, and reads little of what stays', async () => {
  const dataDir = await freshStore();
  const { store, parts } = await opened(dataDir);
  const reads = vi.spyOn(Plan.prototype, 'add');
  onTestFinished(() => reads.mockRestore());
  const sizes: number[] = [];
  for (let round = 0; round < 14; round += 1) {
    await saveAll(store, namesOf('log', 640, 640 * round), 500);
    reads.mockClear();
    await retire(store, below('log', Math.max(0, 640 * (round - 5) - 7)));
    sizes.push((await stat(fileOf(dataDir))).size);
  }
  expect(reads.mock.calls.flatMap(([block]) => block.names).length).toBeLessThanOrEqual(3 * 640);
  expect(store.registers).toBe(6 * 640 + 7);
  expect(entriesIn(parts)).toBe(store.registers + 14);
  expect(sizes[13]).toBeLessThan(1.05 * (sizes[7] as number));
  // One hole and one entry for each round that is erased.
  const [row] = await parts.database.all('SELECT count(*) AS rows FROM journal');
  expect(row?.rows).toBe(6 * 26 + 1 + 8 + 14);
});

test('after a large erasure the file shrinks, the index of names has no trace, and one page crosses the hole', async () => {
  const dataDir = await freshStore();
  const { store, parts } = await opened(dataDir);
  await saveAll(store, namesOf('kept', 64));
  for (const first of numbers(5)) await saveAll(store, namesOf('gone', 8_000, 8_000 * first));
  await saveAll(store, ['last']);
  expect((await listOf(store)).length).toBe(40_065);
  expect(filesWith(dataDir, /gone\.\d/).join()).toContain('stele-names.sqlite');
  await retire(store, whole('gone'));
  expect(filesWith(dataDir, /gone\.\d/)).toEqual([]);
  expect(await listOf(store)).toEqual([...namesOf('kept', 64), 'last'].sort());
  expect((await stat(fileOf(dataDir))).size).toBeLessThan(100_000);
  expect(numbers(SEGMENTS).reduce((sum, at) => sum + parts.keydir.segment(at).copy().byteLength, 0)).toBeLessThan(
    40_000,
  );
  expect(await store.savedAfter(300)).toMatchObject({ upTo: 628, names: ['last', retirementEntryOf(1)] });
  expect(await store.savedAfter(300, 400)).toMatchObject({ upTo: 400, names: [] });
  await store.close();
  await withStore(dataDir, async (again) => expect((await listOf(again)).length).toBe(65));
});

test('a store that is killed during a pass goes on where it was, and keeps no stale entry', async () => {
  const dataDir = await freshStore();
  const killed = await freshDirectory();
  const names = numbers(6_400).map((at) => `${at % 640 === 0 ? 'kept' : 'gone'}.${at}`);
  await withStore(dataDir, (store) => saveAll(store, names));
  await withStore(dataDir, async (store) => {
    onStep = () => {
      if (store.erasure.erasedRegisters < 3_000) return;
      onStep = undefined;
      cpSync(dataDir, killed, { recursive: true });
    };
    await retire(store, whole('gone'));
  });
  await verifyStore(killed);
  const { store, parts } = await openWithParts(killed);
  expect(parts.progress?.pass?.after).toBeGreaterThan(40);
  expect([store.erasure.erasedEntries, entriesIn(parts)]).toEqual([0, 6_401]);
  await store.applyRules();
  await erased(store);
  expect([store.registers, store.erasure.erasedRegisters, entriesIn(parts)]).toEqual([10, 6_390, 11]);
  expect((await store.load(names)).size).toBe(10);
  await store.close();
  expect(entriesIn((await opened(killed)).parts)).toBe(11);
});

test('a load that a rule overtakes returns no state, and does not fail the store', async () => {
  const { store, parts } = await opened(await freshStore());
  await saveAll(store, ['gone.1']);
  const before = (await store.load(['gone.1'])).get('gone.1') as RegisterState;
  await store.save([change('gone.1', { ...before, decided: true }, before)]);
  const read = (commits: Iterable<number>) => Journal.prototype.read.call(parts.journal, commits);
  vi.spyOn(parts.journal, 'read')
    .mockImplementationOnce(read)
    .mockImplementationOnce((commits) => retire(store, whole('gone')).then(() => read(commits)));
  expect((await store.load(['gone.1'])).size).toBe(0);
  expect(store.erasure.erasedRegisters).toBe(1);
});

test('a reader of the journal misses no register, wherever it is when others are erased', async () => {
  const { store } = await opened(await freshStore());
  const commits = ['aab', 'aaa', 'bkk', 'aa', 'kbk', 'bb', 'akk', 'bbk', 'a'];
  const names = commits.map((stems, commit) => [...stems].map((stem, at) => `${stem}.${commit}.${at}`));
  for (const some of names) await saveAll(store, some);
  const credentials = () => ({ ...store.identity, session: 's', commits: store.commits });
  const context = { store, transport: { payloadBytesMax: 1e6 }, credentials, fail: () => undefined };
  const pages = new JournalPages(context, { journalEnd: { commit: 0, openingsAfter: 0, incarnation: 0, opening: 0 } });
  /** Reads one register at a time, and returns each with the position after it. */
  const readFrom = async (start: JournalPosition) => {
    const found: { name: string; next: JournalPosition }[] = [];
    for (let after = start; after.commit < store.commits;) {
      const { registers, next } = await pages.read({ type: 'pull', after, withProposals: true, bytes: 1 });
      found.push(...registers.map(({ name }) => ({ name, next })));
      after = next;
    }
    return found;
  };
  const readers = [];
  for (const stem of ['a', 'b']) {
    const all = await readFrom(JOURNAL_START);
    readers.push(...all.map(({ next }, at) => ({ next, unread: all.slice(at + 1).map(({ name }) => name) })));
    await retire(store, whole(stem));
    for (const { next, unread } of readers) {
      const live = unread.filter((name) => !store.retired.covers(name));
      expect((await readFrom(next)).map(({ name }) => name)).toEqual(expect.arrayContaining(live));
    }
  }
  const kept = names.flat().filter((name) => name.startsWith('k'));
  expect((await readFrom(JOURNAL_START)).map(({ name }) => name)).toEqual([...kept, '_retired.1', '_retired.2']);
});

describe('registers whose names have one hash', () => {
  beforeEach(() => {
    const { of } = NameHash.prototype;
    const spy = vi.spyOn(NameHash.prototype, 'of').mockImplementation(function (this: NameHash, name) {
      of.call(this, name.startsWith('_') ? name : 'same');
    });
    onTestFinished(() => spy.mockRestore());
  });

  test.each([[[['gone'], ['kept']]], [[['gone', 'kept']]]])('keep their entry and their mark in %j', async (saves) => {
    await withStore(await freshStore(), async (store) => {
      for (const names of saves) await saveAll(store, names);
      await retire(store, whole('gone'));
      store.markDecided(['gone']);
      expect((await store.load(['kept'])).get('kept')?.decided).toBe(false);
    });
  });

  test('keep their entry when the index is rebuilt from a register that is half erased', async () => {
    const dataDir = await freshStore();
    const killed = await freshDirectory();
    await withStore(dataDir, async (store) => {
      await saveAll(store, ['gone']);
      for (const name of namesOf('_epoch', 10)) await saveAll(store, [name]);
      await saveAll(store, ['kept']);
      await store.save([change('gone', accepted('later', 'op', 2), accepted(''))]);
      onStep = () => {
        if (store.erasure.erasedRegisters === 0) return;
        onStep = undefined;
        cpSync(dataDir, killed, { recursive: true });
      };
      await retire(store, whole('gone'));
    });
    expect(filesWith(killed, /later/)).not.toEqual([]);
    for (const end of ['', '-wal']) await rm(indexOf(killed) + end, { force: true });
    await withStore(killed, async (store) => expect((await store.load(['kept'])).size).toBe(1));
  });
});

test('a store is of schema 6 from its first state of an entry, also with a floor and in the next epoch', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async (store) => {
    await store.save([change(retirementEntryOf(1), state('1/n2/1'))]);
    await store.save([change(floorRegisterOf(0), state('1/n2/1'))]);
    await store.enter({ number: 1, replicas: [{ member: 'n1', storeId: store.identity.storeId }] });
  });
  expect(await peek(dataDir, 'PRAGMA user_version')).toEqual([{ user_version: 6 }]);
});

test('no rule rests on a mark, which a crash can lose', async () => {
  await withStore(await freshStore(), async (store) => {
    const first = entryOf(1, whole('a'));
    await store.save([{ ...first, after: { ...first.after, decided: false } }]);
    store.markDecided([first.name]);
    await store.save([entryOf(2, whole('b'))]);
    expect(store.retired.entries).toBe(0);
  });
});

test('many rules share a pass, and a start takes them from a snapshot unless that is damaged', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async (store) => {
    await store.save(numbers(2_000, 1).map((number) => entryOf(number, whole(`person.${number}`))));
    await erased(store);
  });
  expect(vi.mocked(Pace.prototype.run).mock.calls.filter(([job]) => job instanceof Eraser)).toHaveLength(1);
  const { store, parts } = await openWithParts(dataDir);
  expect([parts.rules.entries, parts.rules.size]).toEqual([2_000, 2_000]);
  await store.close();
  await edit(dataDir, "UPDATE retirement SET record = replace(record, 'person.7\"', 'person.x\"') WHERE id = 0");
  await withStore(dataDir, async ({ retired }) => {
    expect([retired.entries, retired.covers('person.7'), retired.covers('person.x')]).toEqual([2_000, true, false]);
  });
});

test('damage is not taken for a hole', async () => {
  const dataDir = await freshStore();
  await withStore(dataDir, async (store) => {
    for (const name of ['gone.1', 'gone.2', 'kept.3', 'gone.4', 'gone.5', 'kept.6']) await saveAll(store, [name]);
    await retire(store, whole('gone'));
  });
  expect((await peek(dataDir, 'SELECT id FROM journal')).map(({ id }) => id)).toEqual([2, 3, 5, 6, 7]);
  const damages = [
    ...[2, 3, 5, 6].map((id) => `DELETE FROM journal WHERE id = ${id}`),
    "UPDATE journal SET block = CAST(block || x'00' AS BLOB) WHERE id = 5",
    'UPDATE journal SET block = (SELECT block FROM journal WHERE id = 5) WHERE id IN (3, 6)',
    'DELETE FROM retirement',
    'UPDATE retirement SET checksum = 0',
    'PRAGMA user_version = 4',
  ];
  for (const sql of damages) {
    const damaged = await freshDirectory();
    cpSync(dataDir, damaged, { recursive: true });
    await edit(damaged, sql);
    expect(await codeOf(openStore({ dataDir: damaged })), sql).toBe('STELE_STORE_CORRUPT');
  }
  // A long journal is not read at a start.
  const { store, parts } = await opened(dataDir);
  await parts.database.exec('DELETE FROM journal WHERE id = 3');
  expect(await codeOf(store.load(['kept.3']))).toBe('STELE_STORE_CORRUPT');
});
