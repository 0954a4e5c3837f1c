import { expect, test } from 'vitest';
import { JOURNAL_END, JOURNAL_START } from '../../../src/common/formats/journal.ts';
import { UNKNOWN_STORE } from '../../../src/protocol/epochs.ts';
import { DECIDED, TestStore } from '../../support/member/test-store.ts';

test('an empty page names the enrolled stores of the members, if it is asked to', async () => {
  const store = new TestStore('n1');
  await store.enrol();
  await store.put(DECIDED, 'a');
  for (const id of ['n2', 'n3'])
    await store.savePeer(id, { storeId: id, incarnation: 1, session: 's', commits: 0, enrolled: id === 'n2' });
  const named = async (after: typeof JOURNAL_END, withReplicas: boolean) =>
    (await store.source({ type: 'pull', after, withProposals: false, withReplicas })).replicas?.map(
      ({ storeId }) => storeId,
    );
  expect(await named(JOURNAL_END, true)).toEqual([store.identity.storeId, 'n2', UNKNOWN_STORE]);
  expect([await named(JOURNAL_END, false), await named(JOURNAL_START, true)]).toEqual([undefined, undefined]);
});
