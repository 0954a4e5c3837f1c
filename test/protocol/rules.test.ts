import { expect, test } from 'vitest';
import { NO_BALLOT } from '../../src/protocol/ballot.ts';
import { FastAcceptLearner } from '../../src/protocol/learner.ts';
import { RULES } from '../../src/protocol/rules.ts';
import { ballotOf } from '../support/paxos.ts';

test('the rules give a member ballots of its own incarnation, and a learner', () => {
  expect(RULES.newBallotSource('n2', 7).next('a', NO_BALLOT)).toEqual(ballotOf(1, 'n2', 7));
  expect(RULES.newLearner()).toBeInstanceOf(FastAcceptLearner);
});
