import { expect, test } from 'vitest';
import { DecisionCache } from '../../../src/node/roles/decision-cache.ts';
import { Learner } from '../../../src/node/roles/learner.ts';
import { recordingAnnouncer } from '../../support/member/announcer.ts';
import { contextOf } from '../../support/member/context.ts';
import { ballotOf, proposal } from '../../support/paxos.ts';

/* A member announces the decisions that it has counted, unless their fast proposer reports them as chosen. */

const FLOOR = ballotOf(2, 'n2');
const OTHER_FLOOR = ballotOf(3, 'n3');

/** Fast accept number 7 has one write, of `r7`. */
function world() {
  const announcer = recordingAnnouncer();
  const learner = new Learner(contextOf({ ports: { announcer } }).context, new DecisionCache(10_000));
  const open = (number: number) =>
    learner.onFastAccept({
      ballot: FLOOR,
      number,
      writes: [{ name: `r${number}`, proposal: proposal('v') }],
      chosen: [],
    });
  const count = (number: number) => {
    open(number);
    for (const member of ['n2', 'n3']) learner.onVote(FLOOR, member, { number, refusals: [] });
  };
  /** Returns the names that the announcer is told of. */
  const notice = (number: number, ballot = FLOOR) => {
    learner.onChosenNotice({ ballot, number: 1_000, writes: [], chosen: [number] });
    return announcer.onTold.mock.lastCall?.[0].map(({ name }) => name);
  };
  return { open, count, notice };
}

test('a notice tells the announcer the decisions of its fast accept', () => {
  const { open, notice } = world();
  open(1);
  expect(notice(1)).toEqual(['r1']);
});

test('so it does, once, if this member has counted the votes before', () => {
  const { count, notice } = world();
  for (const number of [1, 2, 3]) count(number);
  expect([notice(2), notice(1), notice(1)]).toEqual([['r2'], ['r1'], []]);
});

test('a notice of another fast accept or ballot tells it nothing', () => {
  const { count, notice } = world();
  count(1);
  expect([notice(2), notice(1, OTHER_FLOOR), notice(1)]).toEqual([[], [], ['r1']]);
});

test('only the last 128 counted fast accepts wait for their notice', () => {
  const { count, notice } = world();
  for (let number = 1; number <= 129; number += 1) count(number);
  expect([notice(1), notice(2)]).toEqual([[], ['r2']]);
});
