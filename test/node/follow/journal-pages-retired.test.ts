import { describe, expect, test } from 'vitest';
import { JOURNAL_START, type Pull } from '../../../src/common/formats/journal.ts';
import type { PeerMessage } from '../../../src/common/ports.ts';
import { JournalPages } from '../../../src/node/follow/journal-pages.ts';
import { UNTOUCHED } from '../../../src/protocol/register.ts';
import { contextOf } from '../../support/member/context.ts';
import { settled } from '../../support/member/manual-clock.ts';
import { DECIDED, decidedWith, TestStore } from '../../support/member/test-store.ts';

const PULL: Pull = { type: 'pull', after: JOURNAL_START, withProposals: true };
const END = { commit: 0, openingsAfter: 0, incarnation: 0, opening: 0 };

test('a page leaves out a retired register that is not erased yet', async () => {
  const store = new TestStore('n1');
  await store.put(DECIDED, 'a', 'b');
  store.retired.apply([{ kind: 'name', name: 'a' }]);
  expect(await store.source({ ...PULL, names: ['a', 'b'] })).toMatchObject({ registers: [{ name: 'b' }] });
});

test('a page has no count of rules while there are none', async () => {
  expect(await new TestStore('n1').source(PULL)).not.toHaveProperty('retirements');
});

test('a page counts a rule that was applied while it was read', async () => {
  const store = new TestStore('n1');
  await store.put(DECIDED, 'a');
  const load = store.load.bind(store);
  store.load = (names) => {
    store.retired.apply([{ kind: 'name', name: 'a' }]);
    return load(names);
  };
  expect(await store.source(PULL)).toMatchObject({ registers: [], retirements: 1 });
});

test('commits whose registers are all erased are not the end of the journal', async () => {
  const store = new TestStore('n1');
  store.savedAfter = async (commit) => ({ upTo: Math.max(commit, 4), names: [] });
  const page = await store.source(PULL);
  expect([page.next, page.end]).toEqual([{ commit: 4, skip: 0 }, undefined]);
  expect((await store.source({ ...PULL, after: page.next })).end).toBeDefined();
});

describe('a page that continues within a commit', () => {
  /** Pulls the first two registers of a commit of a store with rules. Returns the next page if only some are left. */
  async function nextPageWith(...left: string[]) {
    const store = new TestStore('n1');
    store.payloadBytesMax = 8_192;
    const after = decidedWith(new Uint8Array(2_500));
    await store.save(['a', 'bc', 'ab', 'c'].map((name) => ({ name, before: UNTOUCHED, after })));
    store.retired.apply([{ kind: 'name', name: 'other' }]);
    const { next } = await store.source(PULL);
    store.savedAfter = async () => ({ upTo: 1, names: left });
    return (await store.source({ ...PULL, after: next })).registers.map(({ name }) => name);
  }

  test('skips the registers that were sent', async () => {
    expect(await nextPageWith('a', 'bc', 'c')).toEqual(['c']);
  });

  test('skips none that has moved into the place of an erased one', async () => {
    expect(await nextPageWith('ab', 'c')).toEqual(['ab', 'c']);
  });
});

test('a pull of a release that is too old gets no page, with rules or without, and is reported once', async () => {
  const { context, store, events } = contextOf();
  const pages = new JournalPages(context, { journalEnd: END });
  const answersTo = async (pull: Pull) => {
    const answers: PeerMessage[] = [];
    pages.pull(pull, (answer) => answers.push(answer));
    await settled();
    return answers.length;
  };
  expect([await answersTo(PULL), events]).toEqual([1, []]);
  const earlier: Pull = { ...PULL, isTooOld: true };
  expect(await answersTo(earlier)).toBe(0);
  store.retired.apply([{ kind: 'name', name: 'a' }]);
  expect([await answersTo(earlier), await answersTo(earlier), await answersTo(PULL)]).toEqual([0, 0, 1]);
  expect(events).toMatchObject([{ type: 'trouble', what: expect.stringContaining('too old') }]);
});
