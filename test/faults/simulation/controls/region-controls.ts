import { OpeningAsVote, WholeVote } from '../../../protocol/wrong-learners.ts';
import { openerLosesItsVote, openerRejectsItsOpening } from '../scenarios/regions.ts';
import type { Control } from './control.ts';

const world = { regions: 3 };

/** Mistakes of a member that passes writes on, and counts the votes itself. */
export const REGION_CONTROLS: readonly Control[] = [
  {
    name: "an opening counted as its sender's vote",
    rules: { newLearner: () => new OpeningAsVote() },
    scenario: openerLosesItsVote,
    world,
  },
  {
    name: 'the vote of an opener counted for a write that it rejected',
    rules: { newLearner: () => new WholeVote() },
    scenario: openerRejectsItsOpening,
    world,
  },
];
