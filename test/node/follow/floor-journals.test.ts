import { describe, expect, test } from 'vitest';
import type { Follows } from '../../../src/common/ports.ts';
import { FloorJournals } from '../../../src/node/follow/floor-journals.ts';
import { GoneError } from '../../../src/node/follow/source.ts';
import { RULES } from '../../../src/protocol/rules.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';
import { DECIDED, TestStore, VOTED } from '../../support/member/test-store.ts';
import { ballotOf, state } from '../../support/paxos.ts';

const FLOOR = ballotOf(5);
const RESERVED = state('5/n1/1');

/** Member n1, which reads the journal of n2 for its floor. That journal has one commit for each of the votes. */
async function world(...votes: string[]) {
  const [store, peer] = [new TestStore('n1'), new TestStore('n2')];
  await peer.put(VOTED, ...votes);
  const clock = new ManualClock();
  const follows: Follows[] = [];
  const journals = new FloorJournals(
    { store, clock, rules: RULES },
    { sourceOf: () => peer.source, follows: () => follows, take: store.take, reserve: store.take },
  );
  const read = async (commit = peer.commits, isNeeded = () => true) => {
    const [isRead] = await Promise.all([journals.readUpTo(peer.replica, commit, FLOOR, isNeeded), clock.pass(1_000)]);
    return isRead;
  };
  return { store, peer, follows, journals, read };
}

test('every register of the journal gets a state: its decision, or a promise of the floor', async () => {
  const { store, peer, read } = await world('voted');
  await peer.put(DECIDED, 'decided');
  expect(await read()).toBe(true);
  expect(store.states).toEqual({ voted: RESERVED, decided: DECIDED });
});

test('a register that has a state, or is retired here, is not fetched', async () => {
  const { store, peer, read } = await world('known', 'retired', 'new');
  await store.put(VOTED, 'known');
  await store.retire('retired');
  await read();
  expect(peer.pulls.flatMap(({ names = [] }) => names)).toEqual(['new']);
});

test('the own journal counts without being read', async () => {
  const { store, peer, journals } = await world('a');
  expect(await journals.readUpTo(store.replica, 7, FLOOR, () => true)).toBe(true);
  expect(peer.pulls).toEqual([]);
});

describe('the reading skips', () => {
  test('what was followed in this journal, except for the registers that were found empty', async () => {
    const { store, peer, follows, read } = await world('followed', 'empty', 'later');
    follows.push({ storeId: 'disk-of-n3', commit: 3, undecided: [] });
    follows.push({ storeId: peer.replica.storeId, commit: 2, undecided: ['empty'] });
    expect(await read()).toBe(true);
    expect(store.states).toEqual({ empty: RESERVED, later: RESERVED });
  });

  test('what an earlier floor has read', async () => {
    const { peer, read } = await world('a', 'b', 'c');
    await read(2);
    await read(3);
    expect(peer.pagesPulled).toEqual([0, 1, 2]);
  });
});

describe('a journal does not count', () => {
  test('if it ends before the commit that its member reported', async () => {
    const { read } = await world('a');
    expect(await read(2)).toBe(false);
  });

  test('if the floor is given up before its end', async () => {
    const { peer, read } = await world('a', 'b');
    expect(await read(2, () => peer.pulls.length === 0)).toBe(false);
  });

  test('if its member does not answer, until another attempt succeeds', async () => {
    const { peer, read } = await world('a');
    peer.onPull = () => Promise.reject(new GoneError('n2'));
    expect(await read()).toBe(false);
    peer.onPull = () => undefined;
    expect(await read()).toBe(true);
  });

  test('for a second call while the first is still reading it', async () => {
    const { read } = await world('a');
    expect(await Promise.all([read(), read()])).toEqual([true, false]);
  });
});

test('a failure of the store is passed on', async () => {
  const { store, read } = await world('a');
  store.save = () => Promise.reject(new Error('The disk failed.'));
  await expect(read()).rejects.toThrow('The disk failed.');
});

test('a journal does not count if it names a register in a damaged block of this member', async () => {
  const { store, read } = await world('old');
  await store.put(VOTED, 'old');
  store.damageRegister('old');
  expect(await read()).toBe(false);
});
