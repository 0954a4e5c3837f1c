import { describe, expect, test } from 'vitest';
import type { Follows } from '../../../../src/common/ports.ts';
import type { QuorumRead } from '../../../../src/node/follow/copy.ts';
import { PeerNames } from '../../../../src/node/follow/lists/peer-names.ts';
import { ReadWindow } from '../../../../src/node/follow/read-window.ts';
import { GoneError } from '../../../../src/node/follow/source.ts';
import { contextOf } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { DECIDED, PROMISED, TestStore, VOTED } from '../../../support/member/test-store.ts';

/** Member n1, which learns the names in the journal of n2. All reads find nothing. */
async function world(...votes: string[]) {
  const [store, peer] = [new TestStore('n1'), new TestStore('n2')];
  await peer.put(VOTED, ...votes);
  const around = { isWanted: true, follows: undefined as Follows | undefined };
  const read: QuorumRead = (_, done) => done({ outcome: 'empty' });
  const { context } = contextOf();
  const window = new ReadWindow(context);
  const names = new PeerNames(
    { ...context, store },
    {
      source: peer.source,
      take: store.take,
      read,
      window,
      follows: () => around.follows,
      isWanted: () => around.isWanted,
    },
  );
  return { store, peer, around, names };
}

test('a name stays undecided, over several passes, until this member has a vote for it or retires it', async () => {
  const { store, peer, names } = await world('promised', 'voted', 'retired');
  await store.put(PROMISED, 'promised');
  await names.readToEnd(0);
  await peer.put(VOTED, 'later');
  await names.readToEnd(0);
  expect(names.undecided).toEqual(['promised', 'voted', 'retired', 'later']);
  await store.put(VOTED, 'voted');
  await store.retire('retired');
  expect(await names.readToEnd(0)).toBe(true);
  expect(names.undecided).toEqual(['promised', 'later']);
  expect(peer.pagesPulled).toEqual([0, 1, 2, 3]);
});

test('a journal that has not grown takes one question', async () => {
  const { peer, names } = await world('a');
  await names.readToEnd(0);
  peer.pulls.length = 0;
  expect([await names.readToEnd(0), peer.pulls.length]).toEqual([true, 1]);
});

test('a pass skips what was followed in the background, but keeps its undecided registers and never goes back', async () => {
  const { peer, around, names } = await world('followed', 'empty', 'later');
  around.follows = { storeId: peer.replica.storeId, commit: 2, undecided: ['empty'] };
  await names.readToEnd(0);
  await names.readToEnd(0);
  expect([names.undecided, peer.pagesPulled]).toEqual([['empty', 'later'], [2]]);
});

test('a call during a pass waits for the next one, which sees what was saved before the call', async () => {
  const { store, peer, names } = await world('a');
  const arrivals: (() => void)[] = [];
  peer.onPull = (pull) =>
    pull.names !== undefined && peer.pulls.length > 1 && new Promise<void>((go) => arrivals.push(go));
  const first = names.readToEnd(0);
  await settled();
  // The first pass has read all pages, and asks once more whether the journal counts.
  expect(arrivals).toHaveLength(1);
  await peer.put(DECIDED, 'b');
  const second = names.readToEnd(0);
  peer.onPull = () => undefined;
  arrivals[0]?.();
  expect([await first, await second, store.states]).toEqual([true, true, { b: DECIDED }]);
});

describe('a journal does not count', () => {
  test('if it has a vote on the next epoch, even if it has not grown', async () => {
    const { peer, names } = await world();
    peer.registersHeld.set('_epoch.1', VOTED);
    expect(await names.readToEnd(0)).toBe(false);
  });

  test('if its store enters another epoch during the pass', async () => {
    const { peer, names } = await world('a');
    peer.onPull = ({ names }) => names === undefined && peer.moveToEpoch(1);
    expect(await names.readToEnd(0)).toBe(false);
  });

  test('if its member does not answer', async () => {
    const { peer, names } = await world('a');
    peer.onPull = () => Promise.reject(new GoneError('n2'));
    expect(await names.readToEnd(0)).toBe(false);
  });

  test('if the pass ends early because nobody lists any more', async () => {
    const { peer, around, names } = await world('a', 'b');
    peer.onPull = () => {
      around.isWanted = false;
    };
    expect([await names.readToEnd(0), await names.readToEnd(0)]).toEqual([false, false]);
    expect(peer.pagesPulled).toEqual([0]);
  });
});

test('a failure of the store is passed on', async () => {
  const { store, names } = await world('a');
  store.load = () => Promise.reject(new Error('The disk failed.'));
  await expect(names.readToEnd(0)).rejects.toThrow('The disk failed.');
});

test('a journal that ends before the position in it does not count', async () => {
  const { peer, around, names } = await world('a');
  around.follows = { storeId: peer.replica.storeId, commit: 2, undecided: [] };
  expect(await names.readToEnd(0)).toBe(false);
});

test('a journal does not count if it names a register in a damaged block of this member', async () => {
  const { store, names } = await world('old');
  await store.put(VOTED, 'old');
  store.damageRegister('old');
  expect(await names.readToEnd(0)).toBe(false);
});
