import { RULES } from '../../../../src/protocol/rules.ts';
import { lateAnswersToAnOpening, partlyRefusedOpening, slowDiskAtTheHome } from '../scenarios/openings.ts';
import { duplicatedAnswers, roundAfterAnUnannouncedChoice } from '../scenarios/rounds.ts';
import { type Control, SCATTERED } from './control.ts';
import {
  HastyLearner,
  heldByAnyMajority,
  openedOfAnother,
  openedTwice,
  refusalsAsVotes,
  wonByAnyMajority,
} from './mistakes.ts';

/** Mistakes with round 0, its home, and what is told of it. */
export const OPENING_CONTROLS: readonly Control[] = [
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
    name: 'an opening without a look at the own store',
    rules: { mayOpen: (_, isOpened) => !isOpened },
    scenario: roundAfterAnUnannouncedChoice,
  },
  {
    name: 'opened again before the first vote is saved',
    rules: { mayOpen: (state) => state === undefined },
    scenario: slowDiskAtTheHome,
  },
  {
    name: 'an incarnation used again in openings',
    rules: {
      openingBallot: (home) => RULES.openingBallot(home, 1),
      isFromHome: (opening, { member }, home) => RULES.isFromHome(opening, { member, incarnation: 1 }, home),
    },
    faults: { crashMeanMs: 300 },
  },
  {
    name: 'a refusal of an opening counted as a vote for it',
    rules: { outcomesOf: refusalsAsVotes },
    scenario: partlyRefusedOpening,
  },
  {
    name: 'an answer to an opening counted twice',
    rules: { onOpened: openedTwice },
    scenario: duplicatedAnswers,
    world: { members: 5 },
  },
  {
    name: 'an answer to one opening counted for another',
    rules: { onOpened: openedOfAnother },
    tampering: { crossesAnswers: true },
    scenario: lateAnswersToAnOpening,
  },
  {
    name: 'news of an opening that was not chosen whole',
    rules: { isWhole: (outcomes) => outcomes.some((outcome) => outcome.phase === 'chosen' && outcome.isCounted) },
    scenario: partlyRefusedOpening,
  },
  { name: 'what is not chosen noted as decided', rules: { newLearner: () => new HastyLearner() } },
  {
    name: 'two members that both take themselves for the home',
    rules: {
      isHome: () => true,
      isFromHome: (opening, sender) => RULES.isFromHome(opening, sender, sender.member),
    },
    faults: SCATTERED,
  },
];
