import { expect, test } from 'vitest';
import { DamagedBlockError } from '../../../src/common/contract/damaged-block.ts';
import { JOURNAL_START, type Pull } from '../../../src/common/formats/journal.ts';
import type { PeerMessage } from '../../../src/common/ports.ts';
import { JournalPages } from '../../../src/node/follow/journal-pages.ts';
import { Lister } from '../../../src/node/follow/lists/lister.ts';
import { ReadWindow } from '../../../src/node/follow/read-window.ts';
import { contextOf } from '../../support/member/context.ts';
import { settled } from '../../support/member/manual-clock.ts';
import { DECIDED, DECISION, TestStore } from '../../support/member/test-store.ts';

const END = { commit: 3, openingsAfter: 3, incarnation: 0, opening: 0 };

/** A member with the registers a, b and c. The block of b is damaged. */
async function world() {
  const store = new TestStore('n1');
  await store.put(DECIDED, 'a', 'b', 'c');
  store.damageRegister('b');
  const { context, failures } = contextOf();
  const pages = new JournalPages({ ...context, store }, { journalEnd: END });
  const answersTo = async (pull: Partial<Pull>) => {
    const answers: PeerMessage[] = [];
    pages.pull({ type: 'pull', after: JOURNAL_START, withProposals: true, ...pull }, (answer) => answers.push(answer));
    await settled();
    return answers;
  };
  return { store, context, failures, answersTo };
}

test('a pull that needs a damaged block gets no answer, however often, and the member answers the others', async () => {
  const { failures, answersTo } = await world();
  for (let round = 0; round < 20; round += 1) {
    expect(await answersTo({ after: { commit: 1, skip: 0 } })).toEqual([]);
    expect(await answersTo({ names: ['a', 'b'], withProposals: false })).toEqual([]);
  }
  expect(await answersTo({ after: { commit: 2, skip: 0 } })).toMatchObject([{ registers: [{ name: 'c' }] }]);
  expect(failures).toEqual([]);
});

test('any other failure of a pull stops the member', async () => {
  const { store, failures, answersTo } = await world();
  store.savedAfter = () => Promise.reject(new Error('The disk has failed.'));
  expect([await answersTo({}), failures]).toEqual([[], [new Error('The disk has failed.')]]);
});

test('a list that needs a damaged block is refused without a read of it', async () => {
  const { store, context } = await world();
  const reads: string[] = [];
  const lister = new Lister({
    store,
    clock: context.clock,
    barrier: { wait: async () => ({ type: 'passed', undecided: [] }) },
    read: (name, done) => reads.push(name) && done({ outcome: 'decided', decision: DECISION }),
    window: new ReadWindow(context),
  });
  const list = (pattern: string, withValues: boolean) => lister.list({ pattern, withValues, bytesMax: 10_000 });
  const refusal = { outcome: 'refused', code: 503, error: expect.stringContaining('is damaged') };
  expect(await list('>', true)).toMatchObject(refusal);
  expect(await list('c', true)).toMatchObject({ registers: [{ name: 'c' }] });
  expect(await list('>', false)).toMatchObject({ registers: [{ name: 'a' }, { name: 'b' }, { name: 'c' }] });
  expect(reads).toEqual(['c']);
  store.namesAfter = () => Promise.reject(new DamagedBlockError('It is damaged.', 'Replace it.', 0));
  expect(await list('>', false)).toMatchObject(refusal);
});
