import { expect, test } from 'vitest';
import {
  adopted,
  bestSeals,
  commitsBehind,
  followedOf,
  hasContinuing,
  heldJournals,
  isOver,
  isRecent,
  NO_EPOCH,
  onSealedRequest,
  patienceMs,
  peersIn,
  replicasAfter,
  type Seal,
  transferParts,
  transferred,
  UNKNOWN_STORE,
} from '../../src/protocol/epochs.ts';
import { accepted, NAME, state } from '../support/paxos.ts';

const replicasOf = (ids: string) => [...ids].map((id) => ({ member: id, storeId: id }));
const VOTE = accepted('1/n1/1', 'v');

function sealOf(id: string, commit: number, followed: Record<string, number> = {}): Seal {
  const follows = Object.entries(followed).map(([storeId, commit]) => ({ storeId, commit }));
  return { member: id, storeId: id, commit, follows };
}

test('the marks for no epoch and for an unknown store keep the values that stores and messages have', () => {
  expect([NO_EPOCH, UNKNOWN_STORE]).toEqual([-1, '-']);
});

test.each([
  { present: 'abc', next: 'abd', needed: 2 },
  { present: 'abcde', next: 'abcdf', needed: 3 },
  { present: 'abcde', next: 'abc', needed: 2 },
  { present: 'a', next: 'abc', needed: 1 },
])('from $present to $next, $needed sealed stores must stay: more than may be lost', ({ present, next, needed }) => {
  const isEnough = (count: number) =>
    hasContinuing({ number: 0, replicas: replicasOf(present) }, replicasOf(next), [...next.slice(0, count), 'e']);
  expect([isEnough(needed - 1), isEnough(needed)]).toEqual([false, true]);
});

test('a store is not over just because the next epoch has begun', () => {
  expect(isOver({ epoch: 4, members: 3 }, { number: 5, replicas: replicasOf('abc') }, 1)).toBe(false);
});

test('a store has followed only the journals that its seal names, and is as far behind as in the worst of the others', () => {
  const seals = [sealOf('a', 100, { b: 7, c: 20 }), sealOf('b', 10), sealOf('c', 25), sealOf('d', 2)] as const;
  expect(seals.slice(1).map((other) => followedOf(seals[0], other))).toEqual([7, 20, 0]);
  expect(commitsBehind(seals[0], seals)).toBe(5);
});

test('the seals that count are the most whose lag is within twice the least and the usual one, and then the closest', () => {
  /** Each store has followed the others except for this many commits. */
  const best = (...lags: number[]) => {
    const ids = [...'abcd'].slice(0, lags.length);
    const followed = (lag = 0) => Object.fromEntries(ids.map((id) => [id, 10_000 - lag]));
    const seals = ids.map((id, at) => sealOf(id, 10_000, followed(lags[at])));
    const isEnough = (some: readonly Seal[]) => some.length >= 2 && some.length <= 3;
    return bestSeals(seals, isEnough)
      .map(({ storeId }) => storeId)
      .join('');
  };
  expect([best(1_000, 1_000, 3_024), best(1_000, 1_000, 3_025)]).toEqual(['abc', 'ab']);
  expect(best(30, 10, 20, 5)).toBe('bcd');
});

test('if no set of seals is enough, all of them are returned for the caller to refuse', () => {
  const seals = [sealOf('a', 1)];
  expect(bestSeals(seals, () => false)).toBe(seals);
});

test('the proposal of the highest ballot is carried over, wherever it comes', () => {
  const held = [state('2/n1/1', accepted('2/n1/1', 'w')), state('1/n1/1', VOTE), state('3/n1/1')];
  expect(transferred(held)).toEqual(accepted('2/n1/1', 'w'));
});

test('a part of a state transfer has room for the names, operation ids and values, and 128 bytes around each', () => {
  const transferredState = [
    { name: 'ab', accepted: accepted('1/n1/1', 'op', 'value') },
    { name: 'c', accepted: null },
  ];
  expect(transferParts(transferredState, 266)).toEqual([transferredState]);
  expect(transferParts(transferredState, 265)).toHaveLength(2);
});

test('a sealed acceptor adopts the mark of a decision, also on the vote that it has already', () => {
  const own = state('1/n1/1', VOTE);
  const decided = { ...own, decided: true };
  expect(onSealedRequest(own, { type: 'adopt', name: NAME, held: decided })).toEqual({ state: decided, reply: null });
  expect(adopted(own, undefined).accepted).toBeNull();
});

test('a new member holds the journals of the other seals that count, and no others', () => {
  const journals = replicasOf('abc').map((replica) => ({ ...replica, commit: 5 }));
  const choice = { number: 1, replicas: journals, seals: ['a', 'b'], transferredState: [], journals };
  expect(heldJournals(choice, 'a')).toEqual([journals[1]]);
});

test('a sealed member waits two to four seconds before it ends the epoch itself', () => {
  expect([0, 0.5, 1].map(patienceMs)).toEqual([2_000, 3_000, 4_000]);
});

test('a new store takes the place of the old one of its member', () => {
  const add = [
    { member: 'b', storeId: 'new' },
    { member: 'd', storeId: 'd' },
  ];
  const next = replicasAfter({ number: 0, replicas: replicasOf('abc') }, { remove: [], add });
  expect(next.map(({ storeId }) => storeId)).toEqual(['a', 'new', 'c', 'd']);
});

test('a page is of an old copy if it has fewer commits than its store has reported', () => {
  expect([4, 5, 6].map((commits) => isRecent({ commits }, sealOf('a', 5)))).toEqual([false, true, true]);
});

test('a member that joins with an epoch is known by the store that the epoch names', () => {
  const peers = peersIn({ replicas: replicasOf('ab') }, 'a', new Map());
  expect(peers.get('b')).toEqual({ storeId: 'b', incarnation: 0, session: '', commits: 0, enrolled: true });
});
