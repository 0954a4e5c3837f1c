import { execFileSync } from 'node:child_process';
import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { rewriteMembers } from '../../../../src/cli/admin/recovery/rewrite.ts';
import { salvageMembers } from '../../../../src/cli/admin/recovery/salvage.ts';
import { describeSalvage } from '../../../../src/cli/members/salvage-report.ts';
import { NameHash } from '../../../../src/store/index/name-hash.ts';
import { initStore } from '../../../../src/store/init.ts';
import { openStore } from '../../../../src/store/open.ts';
import { entryOf, retire, whole } from '../../../store/retiring.ts';
import { accepted, change, edit, fileOf, freshDirectory, killedCopyOf, peek, withStore } from '../../../store/world.ts';
import { sample } from '../../../support/long.ts';
import { alter, damageText, flip, PAGE_BYTES, zeroPage } from './damage.ts';
import { JOURNAL, NAMES, onlyStore, optionsFor, salvage, saveEach } from './world.ts';

const ROOT_AT = 2 * PAGE_BYTES;

test.each([
  ['the header and the list of tables', 0],
  ['the identity', PAGE_BYTES],
  ['the root of the journal', ROOT_AT],
])('all registers are saved without the page of %s, but nothing is proven', async (_, at) => {
  const dataDir = await onlyStore();
  alter(dataDir, JOURNAL, (bytes) => zeroPage(bytes, at));
  await expect(rewriteMembers(await optionsFor([dataDir]))).rejects.toThrow(/repeat this command with --salvage/);
  const made = await salvage(dataDir);
  expect(made).toMatchObject({
    registers: NAMES.length,
    loss: { isNone: false, doubt: { mayBeMore: true, rules: [] } },
  });
  expect(describeSalvage(made)).toMatch(/last commits may be missing.*unknown number of registers/s);
});

test('a register that is lost with its name is counted, and one whose name is left is named', async () => {
  const dataDir = await onlyStore(async (store) => {
    const promised = { ...accepted('none'), accepted: null };
    await store.save([change('voted', promised)]);
    await store.save([change('voted', accepted('second', 'other', 2), promised)]);
    await saveEach(store, NAMES);
  });
  for (const text of ['second', '<a.7x>']) damageText(dataDir, text);
  const made = await salvage(dataDir);
  expect(made.loss).toMatchObject({ isNone: false, doubt: { names: ['voted'], unnamed: 1, mayBeMore: false } });
  expect(made.damage).toEqual([{ data: dataDir, member: 'n1', unreadableCommits: 2, isEndCertain: true }]);
  expect(describeSalvage(made)).toMatch(/did not win:\n {2}voted\nIn doubt: up to 1 registers/);
});

test('a vote that was dropped in a damaged block does not outrank the value of a later epoch', async () => {
  const members = ['n1', 'n2', 'n3'];
  const directory = await freshDirectory();
  const from = members.map((member) => join(directory, member));
  for (const member of members) await initStore({ dataDir: join(directory, member), member, members });
  const stores = await Promise.all(from.map((dataDir) => openStore({ dataDir })));
  const dropped = accepted('dropped', 'first', 9);
  await stores[0]?.save([change('a', dropped)]);
  await stores[0]?.save([change('a', { ...dropped, accepted: null }, dropped), change('beside', dropped)]);
  const replicas = stores.map(({ identity: { member, storeId } }) => ({ member, storeId }));
  for (const store of stores) await store.enter({ number: 1, replicas });
  for (const store of stores.slice(1)) await store.save([change('a', accepted('chosen', 'second', 1))]);
  await Promise.all(stores.map((store) => store.close()));
  damageText(from[0] ?? '', 'beside');
  const made = await salvage(...from);
  const states = await withStore(made.members[0]?.data ?? '', (store) => store.load(['a']));
  expect([made.loss.isNone, states.get('a')?.accepted?.proposal.opId]).toEqual([true, 'second']);
});

test('a name with an entry of its own does not explain another entry with the same hash', async () => {
  const { of } = NameHash.prototype;
  const spy = vi.spyOn(NameHash.prototype, 'of').mockImplementation(function (this: NameHash, name) {
    of.call(this, name.slice(0, 1));
  });
  onTestFinished(() => spy.mockRestore());
  const dataDir = await onlyStore(async (store) => {
    for (const name of ['a.1', 'a.2', 'b'])
      await store.save([change(name, { ...accepted(`<${name}>`), decided: true })]);
  });
  damageText(dataDir, '<a.1>');
  expect((await salvage(dataDir)).loss).toMatchObject({ isNone: false, doubt: { unnamed: 1 } });
});

test('a last page that counts a cell too few is not taken for the end of the journal', async () => {
  const dataDir = await onlyStore(async (store, directory) => {
    await saveEach(store, NAMES);
    return await killedCopyOf(directory);
  });
  // These are the files of a store that was closed after a failure. Neither the identity nor the index knows the last commit.
  await peek(dataDir, 'SELECT count(*) FROM journal');
  for (const name of ['stele.lock', 'stele-index.sqlite-wal']) truncateSync(join(dataDir, name));
  expect((await salvage(dataDir)).loss.isNone).toBe(true);
  alter(dataDir, JOURNAL, (bytes) => {
    const countAt = (bytes.readUInt32BE(ROOT_AT + 8) - 1) * PAGE_BYTES + 3;
    bytes.writeUInt16BE(bytes.readUInt16BE(countAt) - 1, countAt);
  });
  expect(await salvage(dataDir)).toMatchObject({ registers: NAMES.length - 1, loss: { isNone: false } });
});

test.each([
  ['its header', (bytes: Buffer) => flip(bytes, 17)],
  ['its first frames', (bytes: Buffer) => zeroPage(bytes, 0)],
  ['a frame in the middle', (bytes: Buffer) => flip(bytes, bytes.indexOf('<a.21x>'))],
  ['a salt of its last frame', (bytes: Buffer) => flip(bytes, bytes.length - PAGE_BYTES - 16 + 3, 1)],
])('the commits of a log are saved despite damage to %s', async (_, damage) => {
  const dataDir = await onlyStore((store, directory) => saveEach(store, NAMES).then(() => killedCopyOf(directory)));
  alter(dataDir, `${JOURNAL}-wal`, damage);
  expect(await salvage(dataDir)).toMatchObject({ registers: NAMES.length, loss: { isNone: false } });
});

test('a log that was reused, and has frames of its earlier use, is sound', async () => {
  const dataDir = await onlyStore(async (store, directory) => {
    for (let at = 0; at < 80; at += 1) await store.save([change(`large.${at}`, accepted(Buffer.alloc(65_000)))]);
    return await killedCopyOf(directory);
  });
  expect(await salvage(dataDir)).toMatchObject({ registers: 80, loss: { isNone: true }, damage: [] });
});

test.each([512, 8_192, 65_536])('a store with pages of %i bytes is read, also without its header', async (bytes) => {
  const dataDir = await onlyStore();
  await edit(dataDir, `PRAGMA journal_mode = delete; PRAGMA page_size = ${bytes}; VACUUM; PRAGMA journal_mode = wal`);
  const killed = await withStore(dataDir, async (store) => {
    await store.save([change('large', accepted(Buffer.alloc(65_536, 'v')))]);
    return await killedCopyOf(dataDir);
  });
  const registers = NAMES.length + 1;
  for (const from of [dataDir, killed]) {
    expect(await salvage(from)).toMatchObject({ registers, damage: [], loss: { isNone: true } });
  }
  alter(dataDir, JOURNAL, (file) => file.fill(0, 0, 512));
  expect(await salvage(dataDir)).toMatchObject({ registers, loss: { isNone: false } });
});

test('the progress counts each register once, and has a share only while the new stores are written', async () => {
  const [dataDir, above] = [await onlyStore(), await freshDirectory()];
  const to = ['a1', 'a2'].map((member) => join(above, member));
  const shown = new Map<string, readonly number[]>();
  const onProgress = (registers: number, share: number, step: string) => shown.set(step, [registers, share]);
  await salvageMembers({ from: [dataDir, await killedCopyOf(dataDir)], to, cluster: 'new', onProgress });
  expect(shown.get(`Comparing ${dataDir}, 100 %`)).toEqual([0, 0]);
  expect(to.map((one) => shown.get(`Writing ${one}`))).toEqual([0.5, 1].map((share) => [NAMES.length, share]));
});

test('a file that was cut off gives the registers that are left', async () => {
  const dataDir = await onlyStore();
  truncateSync(fileOf(dataDir), statSync(fileOf(dataDir)).size - PAGE_BYTES - 1);
  const { registers, loss } = await salvage(dataDir);
  expect([registers > 0, registers + loss.doubt.unnamed, loss.isNone]).toEqual([true, NAMES.length, false]);
});

test('a lost rule is reported, also the last one', async () => {
  const dataDir = await onlyStore(async (store) => {
    await saveEach(store, NAMES);
    for (const name of ['a.1x', 'a.2x', 'a.3x']) await retire(store, whole(name));
  });
  for (const text of ['entry-1', 'entry-3']) damageText(dataDir, text);
  const made = await salvage(dataDir);
  expect(made).toMatchObject({ registers: NAMES.length - 3, loss: { isNone: false, doubt: { rules: [1, 3] } } });
  expect(describeSalvage(made)).toContain('log entries 1, 3');
});

test('a lost rule that the snapshot of a long log has still closes its names', async () => {
  const dataDir = await onlyStore(async (store) => {
    await store.save([entryOf(1, whole('a'))]);
    await store.save(Array.from({ length: 70 }, (_, at) => entryOf(2 + at, whole(`b${at}`))));
  });
  damageText(dataDir, '_retired.1\n');
  const { members, loss } = await salvage(dataDir);
  expect(loss).toMatchObject({ isNone: false, doubt: { rules: [1] } });
  expect(await withStore(members[0]?.data ?? '', async ({ retired }) => retired.covers('a.1'))).toBe(true);
});

test('a store that is in use, of a later release, or no store at all is refused', async () => {
  const dataDir = await onlyStore();
  const refusal = async (from: string) => salvageMembers(await optionsFor([from])).catch(({ code }) => code);
  expect(await withStore(dataDir, () => refusal(dataDir))).toBe('STELE_STORE_LOCKED');
  await edit(dataDir, 'PRAGMA user_version = 8');
  expect(await refusal(dataDir)).toBe('STELE_STORE_VERSION');
  writeFileSync(fileOf(dataDir), 'something else'.repeat(1_000));
  expect(await refusal(dataDir)).toBe('STELE_STORE_CORRUPT');
  expect(await refusal(await freshDirectory())).toBe('STELE_NO_STORE');
});

const SCHEMAS = ['schema-2', 'schema-3-first', 'schema-3', 'schema-4', 'schema-6', 'schema-7'];

test.each(sample(SCHEMAS, 2))('stores of %s, one of them damaged, give what a plain rewrite gives', async (schema) => {
  const archive = join(import.meta.dirname, '../../../compatibility/recorded', schema, 'members.tar.gz');
  const unpack = async () => {
    const directory = await freshDirectory();
    execFileSync('tar', ['-xzf', archive, '-C', directory]);
    return ['n1', 'n2', 'n3'].map((member) => join(directory, member));
  };
  const plain = await rewriteMembers(await optionsFor(await unpack()));
  const from = await unpack();
  alter(from[0] as string, JOURNAL, (bytes) => zeroPage(bytes, bytes.length - 1));
  const made = await salvage(...from);
  expect(made).toMatchObject({ registers: plain.registers, loss: { isNone: true } });
  const states = JSON.parse(readFileSync(join(archive, '../states.json'), 'utf8'));
  const names = Object.values<object>(states).flatMap((ofMember) => Object.keys(ofMember));
  const proposalsIn = ({ members }: typeof plain) =>
    withStore(members[0]?.data ?? '', async (store) => {
      const held = await store.load(names);
      return new Map(Array.from(held, ([name, state]) => [name, state.accepted?.proposal]));
    });
  const expected = await proposalsIn(plain);
  expect(expected.size).toBeGreaterThan(0);
  expect(await proposalsIn(made)).toEqual(expected);
});
