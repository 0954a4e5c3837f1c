import { FastAcceptAsVote, WholeVote } from '../../../protocol/wrong-learners.ts';
import { fastProposerLosesItsVote, fastProposerRejectsItsFastAccept } from '../scenarios/regions.ts';
import type { Control } from './control.ts';

const world = { regions: 3 };

/** Mistakes of a member that passes writes on, and counts the votes itself. */
export const REGION_CONTROLS: readonly Control[] = [
  {
    name: "a fast accept counted as its sender's vote",
    rules: { newLearner: () => new FastAcceptAsVote() },
    scenario: fastProposerLosesItsVote,
    world,
  },
  {
    name: 'the vote of a fast proposer counted for a write that it rejected',
    rules: { newLearner: () => new WholeVote() },
    scenario: fastProposerRejectsItsFastAccept,
    world,
  },
];
