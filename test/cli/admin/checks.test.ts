import { expect, test } from 'vitest';
import { type ChangeKind, mayChange, requireName, requireSense } from '../../../src/cli/admin/change/checks.ts';
import type { Present, Voter } from '../../../src/cli/admin/cluster/present.ts';
import { describe as describePresent } from '../../../src/cli/members/present-report.ts';
import { BadInputError, UnavailableError } from '../../../src/common/contract/errors.ts';

function present(
  up: readonly string[],
  down: readonly string[] = [],
  learners: readonly string[] = [],
  observes = false,
): Present {
  const voter = (member: string): Voter => {
    const isUp = up.includes(member);
    const storeId = isUp ? `store-of-${member}` : null;
    return {
      member,
      storeId,
      state: isUp ? 'serving' : 'down',
      takesWrites: member === 'n1',
      registers: 9,
      behindMs: 0,
      savingMs: 0,
    };
  };
  return {
    cluster: 'stele',
    epoch: 3,
    members: [...up, ...down].map(voter),
    learners: learners.map((member) => ({ member, storeId: 'new', observes, registers: 5, behindMs: 0 })),
  };
}

function problemOf(change: ChangeKind, member: string, given: Present): unknown {
  try {
    requireSense(change, member, given);
    return undefined;
  } catch (error) {
    return error;
  }
}

test.each([
  ['home', 'n2', present(['n1', 'n2', 'n3'])],
  ['remove', 'n3', present(['n1', 'n2'], ['n3'])],
  ['replace', 'n3', present(['n1', 'n2'], ['n3'], ['n3'])],
  ['replace', 'n3', present(['n1', 'n2', 'n3'], [], ['n3'])],
  ['add', 'n4', present(['n1', 'n2', 'n3'], [], ['n4'])],
] as const)('%s %s makes sense', (change, member, given) => {
  expect(problemOf(change, member, given)).toBeUndefined();
});

test.each([
  ['home', 'n1', present(['n1', 'n2']), 'is already the home'],
  ['home', 'n9', present(['n1', 'n2']), 'is not a member. The members are n1, n2'],
  ['remove', 'n1', present(['n1']), 'is the last member'],
  ['remove', 'n1', present(['n1', 'n2'], ['n3']), 'would be up, and 2 are needed'],
  ['replace', 'n3', present(['n1', 'n2', 'n3']), 'No learner called n3 runs'],
  ['add', 'n3', present(['n1', 'n2', 'n3'], [], ['n3']), 'use "stele members replace n3"'],
  ['add', 'n4', present(['n1', 'n2', 'n3'], [], ['n4', 'n4']), '2 learners called n4 run'],
  ['add', 'n4', present(['n1', 'n2', 'n3'], [], ['n4'], true), 'start it again without --observer'],
] as const)('%s %s is refused, and nothing is changed', (change, member, given, reason) => {
  const error = problemOf(change, member, given);
  expect(error).toBeInstanceOf(BadInputError);
  expect((error as Error).message).toContain(reason);
  expect((error as Error).message).toContain('Nothing was changed.');
});

test('without a majority nobody can change the members', () => {
  expect(problemOf('remove', 'n3', present(['n1'], ['n2', 'n3']))).toBeInstanceOf(UnavailableError);
});

test('the list shows the home first, who is down, and who learns', () => {
  expect(describePresent(present(['n1'], ['n2'], ['n3'])).split('\n')).toEqual([
    'cluster stele, epoch 3',
    '',
    'member  state                       store',
    'n1      serving, the home           store-of-n1',
    'n2      down                        -',
    'n3      learns, 5 registers so far  new',
  ]);
});

test('the list of a minority does not show that a name is wrong, since it may have missed a change', () => {
  expect(() => requireName('remove', 'n4', present(['n1'], ['n2', 'n3']))).toThrow(UnavailableError);
  expect(() => requireName('remove', 'n4', present(['n1', 'n2'], ['n3']))).toThrow(BadInputError);
  expect(() => requireName('add', 'n4', present(['n1'], ['n2', 'n3']))).not.toThrow();
});

const withHungDisks = (given: Present, ...hung: string[]): Present => ({
  ...given,
  members: given.members.map((one) => (hung.includes(one.member) ? { ...one, savingMs: 600_000 } : one)),
});

test.each([
  ['add', 'n2', present(['n1'], [], ['n2']), 'yes', ''],
  ['add', 'n4', present(['n1', 'n2'], ['n3'], ['n4']), 'yes', ''],
  ['home', 'n3', present(['n1', 'n2'], ['n3']), 'yes', ''],
  ['home', 'n2', present(['n1', 'n2'], ['n3']), 'yes', ''],
  ['replace', 'n2', present(['n1', 'n2'], ['n3'], ['n2']), 'unknown', 'Start n3 first'],
  ['replace', 'n2', present(['n1', 'n2', 'n3'], ['n4', 'n5'], ['n2']), 'unknown', 'Start n4, n5 first'],
  ['replace', 'n1', present(['n1'], [], ['n1']), 'unknown', 'Start another member first'],
  ['remove', 'n3', present(['n1'], ['n2', 'n3']), 'unknown', 'Only 1 of n1, n2, n3 serve'],
  ['remove', 'n1', present(['n1', 'n2'], ['n3']), 'no', 'Only 1 of n2, n3 would be up'],
  ['remove', 'n3', withHungDisks(present(['n1', 'n2', 'n3']), 'n3'), 'yes', ''],
  [
    'remove',
    'n1',
    withHungDisks(present(['n1', 'n2', 'n3']), 'n2', 'n3'),
    'unknown',
    'without n2, n3 too few of n2, n3 could serve. Nothing was changed.',
  ],
] as const)('the verdict on %s %s rests on the members that answer (%#)', (change, member, given, answer, why) => {
  expect({ why: '', ...mayChange(change, member, given) }).toEqual({ answer, why: expect.stringContaining(why) });
});
