import { describe, expect, test } from 'vitest';
import type { ReadResult } from '../../../src/common/contract/outcomes.ts';
import type { QuorumRead } from '../../../src/node/follow/copy.ts';
import { PeerJournal } from '../../../src/node/follow/peer-journal.ts';
import type { Source } from '../../../src/node/follow/source.ts';
import { contextOf } from '../../support/member/context.ts';
import { DECIDED, TestStore, VOTED } from '../../support/member/test-store.ts';

/** Member n1, which has followed the journal of n2 to its end. Each commit of that journal is a fast accept of the home. */
async function world({ isVoter = true } = {}) {
  const [store, peer] = [new TestStore('n1'), new TestStore('n2')];
  const { context, clock } = contextOf();
  const around = { holds: false, result: { outcome: 'empty' } as ReadResult };
  const source: Source = async (pull) => {
    const { end, ...page } = await peer.source(pull);
    return { ...page, end: end && { ...end, openingsAfter: 0, opening: end.commit } };
  };
  const read: QuorumRead = (_, done) => done(around.result);
  const target = { take: store.take, read: isVoter ? read : undefined, holds: () => around.holds };
  const journal = new PeerJournal({ ...context, store }, peer.replica, source, target);
  /** Takes some steps, and returns for each whether there was more to read. */
  const follow = async (steps: number) => {
    const hasMore: boolean[] = [];
    while (hasMore.length < steps) hasMore.push(await journal.follow(peer.commits));
    return hasMore;
  };
  await follow(1);
  return { store, peer, clock, around, journal, follow };
}

test('a journal that has not grown is not asked for, and counts as held at present', async () => {
  const { peer, clock, journal, follow } = await world();
  clock.step(5);
  expect([await follow(1), journal.heldMs, peer.pulls.length]).toEqual([[false], 5, 1]);
});

describe('new fast accepts in a journal', () => {
  test('are read a heartbeat later, page by page, by a voter that has missed one', async () => {
    const { store, peer, follow } = await world();
    await store.put(DECIDED, 'a');
    await peer.put(DECIDED, 'a', 'b');
    expect([await follow(3), store.states]).toEqual([[false, true, false], { a: DECIDED, b: DECIDED }]);
    expect(peer.pulls.flatMap(({ names = [] }) => names)).toEqual(['b']);
  });

  test('are read at once by a learner', async () => {
    const { store, peer, follow } = await world({ isVoter: false });
    await peer.put(DECIDED, 'a');
    expect([await follow(1), store.states]).toEqual([[false], { a: DECIDED }]);
  });

  test('are passed over by a member that holds them all', async () => {
    const { peer, around, journal, follow } = await world();
    await peer.put(DECIDED, 'a', 'b');
    around.holds = true;
    await follow(2);
    expect([journal.follows.commit, peer.pagesPulled]).toEqual([2, []]);
  });

  test('are not passed over in the middle of a page whose reads have failed', async () => {
    const { peer, around, journal, follow } = await world();
    await peer.put(VOTED, 'a');
    around.result = { outcome: 'unavailable' };
    await follow(2);
    around.holds = true;
    expect([await follow(1), journal.follows.commit]).toEqual([[false], 0]);
  });
});
