import { expect, test } from 'vitest';
import { describeLoss, lossOf } from '../../src/cli/members/rewrite.ts';

const MEMBERS = ['n1', 'n2', 'n3'];

/** The store of a member that is left: how many commits it has heard of, and seen, of each peer. */
function left(member: string, commits: number, peers: Record<string, readonly [heard: number, seen: number]>) {
  const identity = { cluster: 'stele', member, members: MEMBERS, epoch: 0, storeId: member, incarnation: 1 };
  const recordOf = (id: string, heard: number) =>
    [id, { storeId: id, incarnation: 1, session: '', commits: heard, enrolled: true }] as const;
  return {
    ...{ identity, commits },
    peers: new Map(Object.entries(peers).map(([id, [heard]]) => recordOf(id, heard))),
    followed: new Map(Object.entries(peers).map(([id, [, seen]]) => [id, { storeId: id, commit: seen }])),
  };
}

test('what was decided without the member that is left is in the journals of both others, so the shorter unseen part bounds it', () => {
  const loss = lossOf([left('n3', 90, { n1: [100, 70], n2: [95, 90] })]);
  expect(loss).toMatchObject({ isNone: false, unseen: 5 });
  expect(describeLoss(loss)).toMatch(
    /n1, n2 are lost.*while the remaining members were down.*the last 5 commits.*After a crash.*have those registers too/s,
  );
});

test('a majority lacks nothing, unless one of them is an old copy of its store', () => {
  const whole = left('n2', 50, { n1: [100, 70], n3: [90, 80] });
  expect(lossOf([whole, left('n3', 90, { n1: [100, 70], n2: [50, 50] })])).toMatchObject({ isNone: true });
  const loss = lossOf([whole, left('n3', 60, { n1: [100, 90], n2: [50, 50] })]);
  expect(loss).toMatchObject({ isNone: false, unseen: 10, lost: [{ member: 'n1' }, { member: 'n3', seen: 80 }] });
});
