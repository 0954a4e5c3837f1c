import { describe, expect, test } from 'vitest';
import { FastAcceptLearner } from '../../src/protocol/learner.ts';
import type { FastAccept, FastAccepted } from '../../src/protocol/messages.ts';
import { awaitedFor, sharesVote, takesRegion } from '../../src/protocol/passing.ts';
import { accepted, ballotOf, proposal } from '../support/paxos.ts';

const HOME = ballotOf(0, 'n1', 1);
const FLOOR = ballotOf(2, 'n1', 1);

/** A learner that holds a fast accept of the registers a and b, and has accepted both. */
function learnerOf(ballot = HOME, members = 3) {
  const fastAccept: FastAccept = {
    ballot,
    number: 4,
    writes: ['a', 'b'].map((name) => ({ name, proposal: proposal(name) })),
    chosen: [],
  };
  const learner = new FastAcceptLearner();
  learner.onFastAccept(fastAccept);
  learner.onSaved(
    fastAccept,
    fastAccept.writes.map(({ name }) => ({ type: 'accepted', name, ballot })),
  );
  const vote = (from: string, refusals: FastAccepted['refusals'] = [], at = ballot, number = 4) => {
    const { decides, markDecided } = learner.onVote({ ballot: at }, from, { number, refusals }, members);
    return {
      decided: decides.map(({ type, name, decision }) => `${type} ${name} ${decision.proposal.opId}`),
      markDecided,
    };
  };
  return vote;
}

const NOTHING = { decided: [], markDecided: [] };
const BOTH = { decided: ['decide a a', 'decide b b'], markDecided: ['a', 'b'] };
const rejected = (name: string) => ({ type: 'rejected', name, ballot: HOME, promised: FLOOR }) as const;

describe('a learner that counts votes', () => {
  test("needs the home's in round 0, and any majority at a floor", () => {
    const [inRoundZero, atFloor] = [learnerOf(HOME), learnerOf(FLOOR)];
    expect(['n3', 'n2', 'n1', 'n1'].map((from) => inRoundZero(from))).toEqual([NOTHING, NOTHING, BOTH, NOTHING]);
    expect(['n3', 'n2'].map((from) => atFloor(from))).toEqual([NOTHING, BOTH]);
  });

  test('needs three of five, each once', () => {
    const vote = learnerOf(HOME, 5);
    expect(['n3', 'n1', 'n1', 'n5'].map((from) => vote(from))).toEqual([NOTHING, NOTHING, NOTHING, BOTH]);
  });

  test('counts write by write, and marks nothing of a fast accept that was chosen in part', () => {
    const vote = learnerOf();
    vote('n3');
    expect(vote('n1', [rejected('a')])).toEqual({ decided: ['decide b b'], markDecided: [] });
  });

  test('takes the decision that a vote reports', () => {
    const refusal = { type: 'decided', name: 'a', decision: accepted('1/n2/1', 'other') } as const;
    expect(learnerOf()('n1', [refusal])).toEqual({ decided: ['decide a other'], markDecided: [] });
  });

  test('ignores votes on another fast accept', () => {
    const vote = learnerOf();
    vote('n3');
    expect([vote('n1', [], ballotOf(0, 'n1', 2)), vote('n1', [], HOME, 5)]).toEqual([NOTHING, NOTHING]);
  });
});

test.each([
  [
    'beside the member in charge',
    3,
    [
      ['east', true],
      ['north', false],
    ],
    false,
  ],
  [
    'away from it',
    3,
    [
      ['west', true],
      ['east', false],
    ],
    true,
  ],
  ['if it hears nobody in charge', 3, [['west', false]], true],
  ['if the other region has no name', 3, [[null, true]], true],
  [
    'if all are in one region',
    3,
    [
      ['east', false],
      ['east', false],
    ],
    false,
  ],
  ['without a majority', 5, [['west', true]], false],
] as const)('whether a member takes the writes of its region %s', (_, members, others, takes) => {
  const reports = others.map(([region, isLeader]) => ({ region, isLeader, isFastPath: isLeader }));
  expect(takesRegion('east', reports, members)).toBe(takes);
});

test('a fast accept with forwarders awaits all members', () => {
  expect([awaitedFor(['n2'], []), awaitedFor(['n2'], ['n3'])]).toEqual([['n2'], []]);
});

test('only the fast proposer shares its vote, unless a forwarder needs a third one', () => {
  const shares = (member: string, members: number) => sharesVote(member, { ballot: HOME }, members);
  expect([shares('n1', 3), shares('n2', 3), shares('n2', 4)]).toEqual([true, false, true]);
});
