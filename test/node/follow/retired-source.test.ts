import { expect, test } from 'vitest';
import { JOURNAL_END } from '../../../src/common/formats/journal.ts';
import { unretired, withRulesFirst } from '../../../src/node/follow/retired-source.ts';
import { GoneError, type Source } from '../../../src/node/follow/source.ts';
import { RULES } from '../../../src/protocol/rules.ts';
import { TestStore } from '../../support/member/test-store.ts';

const pull = (store: TestStore, source: Source) =>
  withRulesFirst(
    { store, rules: RULES },
    source,
    store.take,
  )({ type: 'pull', after: JOURNAL_END, withProposals: false });

test('a member has applied all rules of a store before it sees a page of it, however many they are', async () => {
  const [store, peer] = [new TestStore('n1'), new TestStore('n2')];
  for (let entry = 1; entry <= 257; entry += 1) await peer.retire(`r${entry}`);
  expect(await pull(store, peer.source)).toMatchObject({ retirements: 257 });
  expect(unretired(store, ['r1', 'r257', 'r258'])).toEqual(['r258']);
});

test('a member that has the rules does not ask for them', async () => {
  const [store, peer] = [new TestStore('n1'), new TestStore('n2')];
  for (const one of [store, peer]) await one.retire('a');
  await pull(store, peer.source);
  expect(peer.pulls).toHaveLength(1);
});

test('a page is not used if its store does not show a rule as decided', async () => {
  const [store, peer] = [new TestStore('n1'), new TestStore('n2')];
  await peer.retire('a');
  peer.registersHeld.clear();
  await expect(pull(store, peer.source)).rejects.toEqual(new GoneError('n2'));
});
