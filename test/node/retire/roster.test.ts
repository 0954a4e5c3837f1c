import { expect, test } from 'vitest';
import type { Roster, RosterVoter } from '../../../src/common/formats/roster.ts';
import {
  EMPTY_ROSTER,
  hasLeftInDoubt,
  isListed,
  merged,
  withLearner,
  withoutLearners,
} from '../../../src/node/retire/roster.ts';

const O1 = { member: 'o1', storeId: 'a' };
const listed = ({ learners }: Roster) => learners.filter(isListed).map(({ storeId }) => storeId);
const voter = (epoch: number, more: Partial<RosterVoter> = {}): RosterVoter => ({
  member: 'n1',
  storeId: `of ${epoch}`,
  epoch,
  confirmedEntries: 0,
  ...more,
});

test('the later word on a store wins, in whichever order rosters merge', () => {
  const heard = withLearner(EMPTY_ROSTER, O1);
  const removed = withoutLearners(heard, ['a']);
  const back = withLearner(removed, O1);
  expect([merged(heard, removed), merged(removed, heard)].map(listed)).toEqual([[], []]);
  expect([merged(back, removed), merged(removed, back)].map(listed)).toEqual([['a'], ['a']]);
});

test('a learner that has become a member is listed no more', () => {
  const heard = withLearner(EMPTY_ROSTER, O1);
  const voting = merged(heard, { voters: [voter(1, O1)] });
  expect([voting, merged(voting, heard), withLearner(voting, O1)].map(listed)).toEqual([[], [], []]);
});

test('a member that sees late that a store has left casts no doubt on the rules in between', () => {
  const [early, late] = [1, 5].map((entries) => voter(0, { confirmedEntries: 1, left: { atMs: entries, entries } }));
  expect(merged(EMPTY_ROSTER, { voters: [late, early] as RosterVoter[] }).voters).toEqual([early]);
});

test('a full roster drops removed learners first, and then lists one that stands for the rest', () => {
  const add = (roster: Roster, count: number, tag: string) =>
    Array.from({ length: count }, (_, at) => ({ member: 'o1', storeId: `${tag}${at}` })).reduce(withLearner, roster);
  const first = add(EMPTY_ROSTER, 100, 'a');
  const second = add(withoutLearners(first, listed(first)), 100, 'b');
  expect(listed(second)).toHaveLength(100);
  const full = add(second, 100, 'c');
  expect(full.learners).toHaveLength(128);
  expect(listed(full)).toContain('unlisted');
});

test('a full roster keeps its members, and the doubts about former ones', () => {
  const gone = Array.from({ length: 200 }, (_, at) =>
    voter(at, { confirmedEntries: at + 3, left: { atMs: at, entries: 1_000 } }),
  );
  const { voters } = gone.reduce((roster, row) => merged(roster, { voters: [row] }), {
    learners: [],
    voters: [voter(200)],
  } as Roster);
  expect(voters.length).toBeLessThanOrEqual(64);
  expect(voters).toContainEqual(voter(200));
  expect(Math.min(...voters.filter(hasLeftInDoubt).map(({ confirmedEntries }) => confirmedEntries))).toBe(3);
});
