import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { summaryOf, writeBackup } from '../../../src/cli/admin/backup/backup-file.ts';
import { backupPages } from '../../../src/cli/admin/backup/backup-pages.ts';
import { rewriteMembers } from '../../../src/cli/admin/recovery/rewrite.ts';
import type { Pulled } from '../../../src/common/formats/journal.ts';
import type { Store } from '../../../src/common/ports.ts';
import { JournalFollower } from '../../../src/node/follow/follower.ts';
import { JournalPages } from '../../../src/node/follow/journal-pages.ts';
import type { Source } from '../../../src/node/follow/source.ts';
import { retirementEntryOf, UNTOUCHED } from '../../../src/protocol/register.ts';
import { encodeEntry } from '../../../src/protocol/retirement-log.ts';
import { initStore } from '../../../src/store/init.ts';
import { openStore } from '../../../src/store/open.ts';
import { MemoryStore } from '../../../src/testing/memory-store.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { processOf } from '../../support/member/process.ts';
import { ballotOf } from '../../support/paxos.ts';
import { run } from '../support.ts';

const MEMBERS = ['n1', 'n2', 'n3'];

function save(store: Store, name: string, value: Uint8Array, { decided = true, round = 1 } = {}): Promise<void> {
  const accepted = { ballot: ballotOf(round, 'n1'), proposal: { opId: 'op', value } };
  return store.save([{ name, before: UNTOUCHED, after: { promised: accepted.ballot, accepted, decided } }]);
}

function retire(store: Store, entry: number, name: string, how = {}): Promise<void> {
  return save(store, retirementEntryOf(entry), encodeEntry([{ kind: 'name', name }]), how);
}

async function filled<Kind extends Store>(store: Kind): Promise<Kind> {
  for (const name of ['a.1', 'b.1', 'c.1']) await save(store, name, Buffer.from(`value of ${name}`));
  return store;
}

/** Serves a journal in pages of one register. */
function sourceOf(store: Store): Source {
  const credentials = () => ({ ...processOf(store.identity.member), commits: store.commits });
  const context = { store, transport: { payloadBytesMax: 1 }, credentials, fail: () => undefined };
  const journalEnd = { commit: 0, openingsAfter: 0, incarnation: 0, opening: 0 };
  return (pull) => new JournalPages(context, { journalEnd }).read(pull);
}

async function fileOf(pages: AsyncIterable<Pulled>): Promise<string> {
  const file = join(await temporaryDirectory(), 'backup');
  await writeBackup(file, pages, () => undefined);
  return file;
}

/** Returns the journal of a member that retires `b`, and then `c`, after the first page. */
async function retiringSource(): Promise<Source> {
  const store = await filled(new MemoryStore('n1', MEMBERS));
  return async (pull) => {
    const page = await sourceOf(store)(pull);
    for (const name of store.retired.entries === 0 ? ['b', 'c'] : [])
      await retire(store, store.retired.entries + 1, name);
    return page;
  };
}

async function contentsOf(dataDir: string) {
  const store = await openStore({ dataDir });
  const names = [...(await store.load(['a.1', 'b.1', 'c.1'])).keys()].sort();
  const { registers, retired } = store;
  await store.close();
  return { registers, names, retired: [...retired.rules()].map(({ name }) => name) };
}

async function restored(...files: string[]) {
  const dataDir = join(await temporaryDirectory(), 'a1');
  expect(
    await run(['restore', ...files, '--id', 'a1', '--members', 'a1', '--data', dataDir, '--accept-loss']),
  ).toMatchObject({
    code: 0,
  });
  return await contentsOf(dataDir);
}

test('a backup has the rules that arrive while it is taken, in a format that earlier releases refuse', async () => {
  const file = await fileOf(backupPages(await retiringSource()));
  expect(await summaryOf(file)).toMatchObject({ states: 1 });
  expect(await readFile(file, 'latin1')).toMatch(/^stele backup 2\n/);
  expect(await restored(file)).toEqual({ registers: 1, names: ['a.1'], retired: ['b', 'c'] });
});

test('seeded bug: a backup without its rules is refused', async () => {
  const file = await fileOf(new JournalFollower(await retiringSource(), { withProposals: true }).pages());
  await expect(summaryOf(file)).rejects.toThrow('lacks the rules that retire them');
});

test('a backup of a member without rules is as in earlier releases, after an empty first page', async () => {
  const source = sourceOf(await filled(new MemoryStore('n1', MEMBERS)));
  const bytes = await readFile(await fileOf(backupPages(source)), 'latin1');
  expect(bytes).toMatch(/^stele backup 1\n/);
  const [pages, journal]: [Pulled[], Pulled[]] = [[], []];
  for await (const page of backupPages(source)) pages.push(page);
  for await (const page of new JournalFollower(source, { withProposals: true }).pages()) journal.push(page);
  expect(pages.slice(1)).toEqual(journal);
  expect(pages[0]).toMatchObject({ registers: [], replicas: MEMBERS.map((member) => ({ member })) });
});

test('the rules of any backup apply to all, also one that is only accepted, and one after a gap', async () => {
  const [n1, n2, n3] = [new MemoryStore('n1', MEMBERS), new MemoryStore('n2', MEMBERS), new MemoryStore('n3', MEMBERS)];
  await retire(await filled(n1), 1, 'a', { decided: false, round: 1 });
  await retire(n2, 1, 'b', { decided: false, round: 2 });
  await save(n2, 'b.1', Buffer.from('would contradict'));
  await retire(n3, 3, 'c');
  const files = await Promise.all([n1, n2, n3].map((store) => fileOf(backupPages(sourceOf(store)))));
  expect(await restored(...files)).toEqual({ registers: 1, names: ['a.1'], retired: ['b', 'c'] });
});

test('a rewrite keeps no value that any of the stores has retired', async () => {
  const directory = await temporaryDirectory();
  for (const member of ['n1', 'n2']) {
    await initStore({ dataDir: join(directory, member), member, members: MEMBERS });
    const store = await filled(await openStore({ dataDir: join(directory, member) }));
    if (member === 'n2') await retire(store, 1, 'b');
    await store.close();
  }
  const [from, to] = [[join(directory, 'n1'), join(directory, 'n2')], join(directory, 'a1')];
  await rewriteMembers({ from, to: [to], cluster: 'new', onProgress: () => undefined });
  expect(await contentsOf(to)).toEqual({ registers: 2, names: ['a.1', 'c.1'], retired: ['b'] });
});
