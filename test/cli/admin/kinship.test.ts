import { expect, test } from 'vitest';
import { areOfOneCluster, type Origin } from '../../../src/cli/admin/recovery/kinship.ts';
import { NO_EPOCH } from '../../../src/protocol/epochs.ts';

/** `a2` is the store `a2` of member n2, and `-2` an unknown store of n2. */
function origin(own: string, epoch: number, known = '', more: Partial<Origin> = {}): Origin {
  const replicaOf = (id: string) => ({ member: `n${id[1]}`, storeId: id.startsWith('-') ? '-' : id });
  const replicas = known.split(' ').filter(Boolean).map(replicaOf);
  return { ...replicaOf(own), path: own, cluster: 'stele', epoch, commits: 1, replicas, lacksFirstOf: [], ...more };
}

const [A, B] = ['a1 a2 a3', 'b1 b2 b3'];
const A1 = origin('a1', 0, A);
const lacking = (path: string) => ({ lacksFirstOf: [path] });

test.each<[string, Origin[]]>([
  ['one store', [origin('a1', 0)]],
  ['two members', [A1, origin('a2', 0, A)]],
  ['an earlier backup that a later one names', [A1, origin('a2', 0)]],
  ['a member and its replacement', [A1, origin('b1', 1, 'b1 a2 a3')]],
  ['a member and an observer', [A1, origin('a9', NO_EPOCH, A)]],
  ['stores that a third one links', [A1, origin('b1', 3, B), origin('b2', 2, 'b1 b2 a3')]],
  ['a member and a blank store', [A1, origin('b2', 0, '-1 -2 -3', { commits: 0 })]],
])('%s: one cluster', (_, origins) => {
  for (const order of [origins, origins.toReversed()]) expect(areOfOneCluster(order)).toEqual({ answer: 'yes' });
});

test.each<[string, Origin[]]>([
  ['a1 and a2 are of different clusters: stele and other.', [A1, origin('a2', 0, A, { cluster: 'other' })]],
  ['different stores for n1', [origin('a1', 0), origin('b1', 0)]],
  ['different stores for n1', [A1, origin('b2', 0, B, { commits: 0 })]],
  ['different stores for n2', [A1, origin('a3', 0, A), origin('b2', 0)]],
  ['different members', [A1, origin('b4', 0)]],
  ['no store in common', [A1, origin('b2', 1, B)]],
  ['other decisions', [origin('a1', 0, A, lacking('b2')), origin('b2', 5, B, lacking('a1'))]],
  ['other decisions', [origin('a1', 0, A, lacking('c3')), origin('c3', NO_EPOCH, 'b1 b2 -3', lacking('a1'))]],
])('two clusters: %s (%#)', (why, origins) => {
  expect(areOfOneCluster(origins)).toEqual({ answer: 'no', why: expect.stringContaining(why) });
  expect(areOfOneCluster(origins.toReversed()).answer).toBe('no');
});

test.each<[string, Origin[]]>([
  ['earlier backups of two members', [origin('a1', 0), origin('b2', 0)]],
  ['an earlier backup of the next epoch', [A1, origin('b2', 1)]],
  ['members that have not met', [origin('a1', 0, 'a1 -2 -3'), origin('b2', 0, '-1 b2 -3')]],
  ['a store that was never enrolled', [origin('a1', 0, '-1 a2 a3'), origin('b2', 1, B)]],
  ['all stores replaced', [origin('a1', 0, A, lacking('b2')), origin('b2', 3, B)]],
  ['an observer of unknown stores', [A1, origin('b2', NO_EPOCH, 'b1 b3')]],
  ['an empty observer', [A1, origin('b2', NO_EPOCH, 'b1 b3', { commits: 0 })]],
  ['two observers', [origin('a1', NO_EPOCH, 'a3'), origin('b2', NO_EPOCH, 'b3')]],
  [
    'an observer with a part of the members',
    [origin('a1', 0, A, lacking('b2')), origin('b2', NO_EPOCH, 'b1 -3', lacking('a1'))],
  ],
])('%s: not known', (_, origins) => {
  expect(areOfOneCluster(origins)).toEqual({
    answer: 'unknown',
    why: 'Nothing shows that a1 and b2 are of one cluster.',
  });
});
