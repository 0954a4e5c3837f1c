import { expect, test } from 'vitest';
import { lossOf } from '../../../src/cli/admin/recovery/loss.ts';
import { describeLoss } from '../../../src/cli/members/loss-report.ts';
import { NO_EPOCH } from '../../../src/protocol/epochs.ts';

const MEMBERS = ['n1', 'n2', 'n3'];

/** The store of a member that is left: how many commits it has heard of, and seen, of each peer. */
function left(member: string, commits: number, peers: Record<string, readonly [heard: number, seen: number]>) {
  const identity = { cluster: 'stele', member, members: MEMBERS, epoch: 0, storeId: member, incarnation: 1 };
  const recordOf = (id: string, heard: number) =>
    [id, { storeId: id, incarnation: 1, session: '', commits: heard, enrolled: true }] as const;
  return {
    ...{ identity, commits, enrolled: true, isSealed: false },
    peers: new Map(Object.entries(peers).map(([id, [heard]]) => recordOf(id, heard))),
    followed: new Map(Object.entries(peers).map(([id, [, seen]]) => [id, { storeId: id, commit: seen }])),
  };
}

test('what was decided without the member that is left is in the journals of both others, so the shorter unseen part bounds it', () => {
  const loss = lossOf([left('n3', 90, { n1: [100, 70], n2: [95, 90] })]);
  expect(loss).toMatchObject({ isNone: false, unseen: 5 });
});

test('commits that were not compared are called neither missing nor safe', () => {
  expect(describeLoss(lossOf([left('n3', 300, { n1: [300, 0], n2: [300, 20] })]))).toBe(
    'The stores of n1, n2 are lost. A register is missing only if it was decided without the remaining members: while they were down, cut off or behind, or in the last moment. These stores cannot tell whether that happened. They had checked the journal of n1 up to commit 0 of at least 300, of n2 up to commit 20 of at least 300; this check runs seconds behind the writes.',
  );
});

test('a minority that has compared all commits that it knows of promises nothing either', () => {
  expect(describeLoss(lossOf([left('n3', 9, { n1: [9, 9], n2: [9, 9] })]))).toContain('cannot tell');
});

test('a majority lacks nothing, unless one of them is an old copy of its store', () => {
  const whole = left('n2', 50, { n1: [100, 70], n3: [90, 80] });
  expect(lossOf([whole, left('n3', 90, { n1: [100, 70], n2: [50, 50] })])).toMatchObject({ isNone: true });
  const loss = lossOf([whole, left('n3', 60, { n1: [100, 90], n2: [50, 50] })]);
  expect(loss).toMatchObject({ isNone: false, unseen: 10, lost: [{ member: 'n1' }, { member: 'n3', seen: 80 }] });
});

const withoutVote = (store: ReturnType<typeof left>) => ({
  ...store,
  identity: { ...store.identity, epoch: NO_EPOCH },
});

test('commits whose decisions an observer has copied cannot be missing', () => {
  const observer = withoutVote(left('o1', 9, { n1: [100, 98], n2: [100, 98] }));
  const loss = lossOf([left('n3', 70, { n1: [100, 70], n2: [100, 70] }), observer]);
  expect(loss).toMatchObject({ isNone: false, unseen: 2 });
});

test('the position in the journal of a replaced store says nothing about the new one', () => {
  const store = left('n3', 90, { n1: [100, 70], n2: [40, 0] });
  store.followed.set('n2', { storeId: 'replaced', commit: 900 });
  expect(lossOf([store]).unseen).toBe(30);
});

test('of two copies of a store, the later one counts', () => {
  expect(lossOf([left('n2', 50, { n3: [90, 80] }), left('n3', 60, {}), left('n3', 90, {})]).isNone).toBe(true);
});

test('stores that never voted make no majority', () => {
  const [n2, n3] = [left('n2', 0, {}), left('n3', 0, {})];
  expect(lossOf([n2, { ...n3, enrolled: false }]).isNone).toBe(false);
  expect(lossOf([n2, n3].map(withoutVote)).isNone).toBe(false);
});

test('a majority of an epoch that may have ended lacks what later members decided', () => {
  const loss = lossOf([left('n2', 9, {}), { ...left('n3', 9, {}), isSealed: true }]);
  expect(loss.isNone).toBe(false);
  expect(describeLoss(loss)).toContain('later members');
});

test('an observer shows that the only member is an old copy, by its position or by its record', () => {
  const only = left('n1', 5, {});
  only.identity.members = ['n1'];
  const isNone = (heard: number, seen: number) =>
    lossOf([only, withoutVote(left('o1', 9, { n1: [heard, seen] }))]).isNone;
  expect([isNone(5, 5), isNone(0, 6), isNone(6, 0)]).toEqual([true, false, false]);
});

test('a store of an earlier epoch is no part of the majority, and its peers may have been replaced', () => {
  const later = left('n2', 9, {});
  later.identity.epoch = 1;
  expect(lossOf([left('n3', 9, { n1: [50, 40] }), later])).toEqual({
    ...{ isNone: false, mayHaveEnded: false, unseen: 0 },
    lost: ['n1', 'n3'].map((member) => ({ member, seen: 0, heard: 0 })),
  });
});
