import { RULES } from '../../../../src/protocol/rules.ts';
import { lateAnswersToAFastAccept, partlyRefusedFastAccept, slowDiskAtTheHome } from '../scenarios/fast-accepts.ts';
import { duplicatedAnswers, roundAfterAnUnannouncedChoice } from '../scenarios/rounds.ts';
import { type Control, SCATTERED } from './control.ts';
import {
  fastAcceptedOfAnother,
  fastProposedTwice,
  HastyLearner,
  heldByAnyMajority,
  refusalsAsVotes,
  wonByAnyMajority,
} from './seeded-bugs.ts';

/** Mistakes with round 0, its home, and what is told of it. */
export const FAST_ACCEPT_CONTROLS: readonly Control[] = [
  {
    name: 'a quorum of round 0 without the home',
    rules: wonByAnyMajority,
    scenario: slowDiskAtTheHome,
  },
  {
    name: 'a read that takes a majority of round 0 without the home for a quorum',
    rules: { findingOf: heldByAnyMajority },
    scenario: slowDiskAtTheHome,
  },
  {
    name: 'a fast accept without a look at the own store',
    rules: { mayFastPropose: (_, isFastProposed) => !isFastProposed },
    scenario: roundAfterAnUnannouncedChoice,
  },
  {
    name: 'fast-proposed again before the first vote is saved',
    rules: { mayFastPropose: (state) => state === undefined },
    scenario: slowDiskAtTheHome,
  },
  {
    name: 'an incarnation used again in fast accepts',
    rules: {
      fastAcceptBallot: (home) => RULES.fastAcceptBallot(home, 1),
      isFromHome: (fastAccept, { member }, home) => RULES.isFromHome(fastAccept, { member, incarnation: 1 }, home),
    },
    faults: { crashMeanMs: 300 },
  },
  {
    name: 'a refusal of a fast accept counted as a vote for it',
    rules: { outcomesOf: refusalsAsVotes },
    scenario: partlyRefusedFastAccept,
  },
  {
    name: 'an answer to a fast accept counted twice',
    rules: { onFastAccepted: fastProposedTwice },
    scenario: duplicatedAnswers,
    world: { members: 5 },
  },
  {
    name: 'an answer to one fast accept counted for another',
    rules: { onFastAccepted: fastAcceptedOfAnother },
    tampering: { crossesAnswers: true },
    scenario: lateAnswersToAFastAccept,
  },
  {
    name: 'news of a fast accept that was not chosen whole',
    rules: { isWhole: (outcomes) => outcomes.some((outcome) => outcome.phase === 'chosen' && outcome.isCounted) },
    scenario: partlyRefusedFastAccept,
  },
  { name: 'what is not chosen noted as decided', rules: { newLearner: () => new HastyLearner() } },
  {
    name: 'two members that both take themselves for the home',
    rules: {
      isHome: () => true,
      isFromHome: (fastAccept, sender) => RULES.isFromHome(fastAccept, sender, sender.member),
    },
    faults: SCATTERED,
  },
];
