import { expect, test } from 'vitest';
import { countsIn, GoneError, heldAt, since } from '../../../src/node/follow/source.ts';
import { RULES } from '../../../src/protocol/rules.ts';
import { DECIDED, DECISION, decidedWith, PROMISED, TestStore, VOTED } from '../../support/member/test-store.ts';

test('a store shows the states of the registers for which it has accepted something', async () => {
  const peer = new TestStore('n2');
  await peer.put(PROMISED, 'promised');
  await peer.put(VOTED, 'voted');
  await peer.put(DECIDED, 'decided', 'not-asked');
  expect(Object.fromEntries(await heldAt(peer.source, ['unknown', 'promised', 'voted', 'decided']))).toEqual({
    voted: { accepted: DECISION, decided: false },
    decided: { accepted: DECISION, decided: true },
  });
});

test('states that do not fit into one page all arrive, and the next request is twice the last answer', async () => {
  const peer = new TestStore('n2');
  peer.payloadBytesMax = 8_192;
  const names = [...'abcdefg'];
  await peer.put(decidedWith(new Uint8Array(2_500)), ...names);
  expect([...(await heldAt(peer.source, names)).keys()]).toEqual(names);
  expect(peer.pulls.map(({ names }) => names?.join(''))).toEqual(['abcdefg', 'cdef', 'efg', 'g']);
});

test('a journal counts in its own epoch, until it has a vote on the next one', async () => {
  const peer = new TestStore('n2');
  peer.moveToEpoch(3);
  await peer.put(DECIDED, '_epoch.2', '_epoch.3');
  await peer.put(PROMISED, '_epoch.4');
  expect([await countsIn(2, peer.source), await countsIn(3, peer.source)]).toEqual([false, true]);
  await peer.put(VOTED, '_epoch.4');
  expect(await countsIn(3, peer.source)).toBe(false);
});

test('an old copy of a store counts as gone while it has fewer commits than the store has reported', async () => {
  const peer = new TestStore('n2');
  const source = since({ ...peer.replica, commit: 1 }, peer.source, RULES);
  await expect(heldAt(source, ['a'])).rejects.toEqual(new GoneError('n2'));
  await peer.put(VOTED, 'a');
  expect((await heldAt(source, ['a'])).size).toBe(1);
});
