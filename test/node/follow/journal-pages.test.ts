import { expect, test, vi } from 'vitest';
import { encodePulled, JOURNAL_START, type Pulled } from '../../../src/common/formats/journal.ts';
import { JournalPages } from '../../../src/node/follow/journal-pages.ts';
import { UNTOUCHED } from '../../../src/protocol/register.ts';
import { contextOf } from '../../support/member/context.ts';
import { ballotOf, proposal } from '../../support/paxos.ts';

const PAYLOAD_BYTES_MAX = 8_192;
const END = { commit: 0, openingsAfter: 0, incarnation: 0, opening: 0 };

/** Journal pages over commits with these registers; every value takes `valueBytes`. */
async function pagesOf(commits: readonly (readonly string[])[], valueBytes: number) {
  const { context, store } = contextOf({ self: 'n1', members: ['n1'], payloadBytesMax: PAYLOAD_BYTES_MAX });
  const accepted = { ballot: ballotOf(0), proposal: proposal('op', 'v'.repeat(valueBytes)) };
  const after = { promised: ballotOf(0), accepted, decided: false };
  for (const names of commits) await store.save(names.map((name) => ({ name, before: UNTOUCHED, after })));
  const pages = new JournalPages(context, { journalEnd: END });
  const pull = (after = JOURNAL_START, withProposals = true) =>
    new Promise<Pulled>((resolve) =>
      pages.pull({ type: 'pull', after, withProposals }, (answer) => resolve(answer as Pulled)),
    );
  return { pages, pull, store, lifetime: context.lifetime };
}

test('pages go on where the last one ended, also within a commit, and fit into what NATS carries', async () => {
  const commits = [Array.from({ length: 20 }, (_, at) => `a.${at}`), ['b'], ['a.0', 'c']];
  const { pull, store } = await pagesOf(commits, 1_000);
  const names: string[] = [];
  let page = await pull();
  for (; page.registers.length > 0; page = await pull(page.next)) {
    expect(encodePulled(page).length).toBeLessThanOrEqual(PAYLOAD_BYTES_MAX);
    names.push(...page.registers.map(({ name }) => name));
  }
  expect(names).toEqual(commits.flat());
  expect(page.next).toEqual({ commit: store.commits, skip: 0 });
});

test('only a page without registers carries the table of rules, and only if that is asked for', async () => {
  const { pages } = await pagesOf([['a']], 1);
  const pull = { type: 'pull', after: JOURNAL_START, withProposals: false } as const;
  const first = await pages.read({ ...pull, table: 0 });
  expect(first).not.toHaveProperty('table');
  expect(await pages.read({ ...pull, after: first.next })).not.toHaveProperty('table');
  expect(await pages.read({ ...pull, after: first.next, table: 0 })).toHaveProperty('table', { rules: '[]' });
});

test('the largest value that a member takes has a page of its own', async () => {
  const { pull } = await pagesOf([['a', 'b']], PAYLOAD_BYTES_MAX - 4_096);
  const page = await pull();
  expect(page.registers.map(({ name }) => name)).toEqual(['a']);
  expect(encodePulled(page).length).toBeLessThanOrEqual(PAYLOAD_BYTES_MAX);
  expect((await pull(page.next)).registers.map(({ name }) => name)).toEqual(['b']);
});

test('a page without proposals has the same registers', async () => {
  const { pull } = await pagesOf([Array.from({ length: 20 }, (_, at) => `a.${at}`)], 1_000);
  const [page, names] = [await pull(), await pull(JOURNAL_START, false)];
  expect(names).toEqual({ ...page, registers: page.registers.map((register) => ({ ...register, accepted: null })) });
});

test("a member's page of names covers many large values, and several commits", async () => {
  const commits = Array.from({ length: 20 }, (_, at) => [`a.${at}`, `b.${at}`]);
  const { pages } = await pagesOf(commits, 4_090);
  const pull = { type: 'pull', after: JOURNAL_START, withProposals: false, bytes: 65_536 } as const;
  const found: string[][] = [];
  for (
    let page = await pages.read(pull);
    page.end === undefined;
    page = await pages.read({ ...pull, after: page.next })
  )
    found.push(page.registers.map(({ name }) => name));
  expect(found.flat()).toEqual(commits.flat());
  expect(found).toHaveLength(4);
});

test('more pulls than may wait are dropped, and none is answered once the member has left', async () => {
  const { pages, pull, lifetime } = await pagesOf([['a']], 1);
  const anyPull = { type: 'pull', after: JOURNAL_START, withProposals: true } as const;
  let answers = 0;
  for (let sent = 0; sent < 100; sent += 1) pages.pull(anyPull, () => (answers += 1));
  await expect.poll(() => answers).toBe(16);
  await pull();
  pages.pull(anyPull, () => (answers += 1));
  lifetime.end();
  pages.pull(anyPull, () => (answers += 1));
  await new Promise(setImmediate);
  expect(answers).toBe(16);
});

test('no register is skipped if others of its commit are erased between two pages', async () => {
  const { pull, store } = await pagesOf([['a', 'b', 'c']], PAYLOAD_BYTES_MAX - 4_096);
  const first = await pull();
  store.retired.apply([{ kind: 'name', name: 'other' }]);
  const second = await pull((await pull(first.next)).next);
  expect(second.registers.map(({ name }) => name)).toEqual(['b']);
  store.retired.apply([{ kind: 'name', name: 'a' }]);
  vi.spyOn(store, 'savedAfter').mockResolvedValue({ upTo: 1, names: ['b', 'c'] });
  const third = await pull(second.next);
  const names = [third, await pull(third.next)].flatMap(({ registers }) => registers.map(({ name }) => name));
  expect(names).toEqual(['b', 'c']);
});

test("a member's page with the rest of a commit goes on into the next, and that of a tool or the stream does not", async () => {
  const { pages } = await pagesOf([['a', 'b'], ['c'], ['d']], 1_000);
  const pull = { type: 'pull', after: { commit: 0, skip: 1 }, withProposals: true } as const;
  expect(await pages.read({ ...pull, bytes: 65_536 })).toMatchObject({
    registers: [{ name: 'b' }, { name: 'c' }],
    next: { commit: 2, skip: 0 },
  });
  expect(await pages.read(pull)).toMatchObject({ registers: [{ name: 'b' }], next: { commit: 1, skip: 0 } });
});
