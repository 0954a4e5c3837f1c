import { describe, expect, test } from 'vitest';
import type { ReadResult } from '../../../src/common/contract/outcomes.ts';
import { JournalFollower } from '../../../src/node/follow/follower.ts';
import { DECISION, TestStore, VOTED } from '../../support/member/test-store.ts';

/** A follower of a journal with some votes. All of its reads have one result. */
async function world(...votes: string[]) {
  const peer = new TestStore('n2');
  await peer.put(VOTED, ...votes);
  const reads = { count: 0, result: { outcome: 'empty' } as ReadResult };
  const follower = new JournalFollower(peer.source, {
    target: { lacking: (names) => names, take: () => undefined },
    read: (_, done) => {
      reads.count += 1;
      done(reads.result);
    },
  });
  return { peer, reads, follower };
}

test('a step whose read fails says so, and does not move on', async () => {
  const { reads, follower } = await world('a');
  reads.result = { outcome: 'unavailable' };
  expect([await follower.step(), follower.commit]).toEqual([false, 0]);
  reads.result = { outcome: 'empty' };
  expect([await follower.step(), follower.commit]).toEqual([true, 1]);
});

test('the pages stop at the end of the journal, even if its store reports further commits', async () => {
  const { peer, follower } = await world();
  peer.commits = 3;
  const pages = follower.pages();
  expect([(await pages.next()).done, (await pages.next()).done]).toEqual([false, true]);
});

describe('an undecided register', () => {
  test('is remembered until a read finds its decision, also when a read fails', async () => {
    const { reads, follower } = await world('a');
    await follower.step();
    reads.result = { outcome: 'unavailable' };
    await follower.recheckUndecided();
    expect(follower).toMatchObject({ undecided: ['a'], settledCommit: 0 });
    reads.result = { outcome: 'decided', decision: DECISION };
    await follower.recheckUndecided();
    expect(follower).toMatchObject({ undecided: [], settledCommit: 1 });
  });

  test('is read at its first checks, and then ever more rarely', async () => {
    const { reads, follower } = await world('a');
    await follower.step();
    reads.count = 0;
    for (let check = 1; check <= 16; check += 1) await follower.recheckUndecided();
    expect(reads.count).toBe(6);
  });
});
