import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import {
  homeBelowItsOwnFloor,
  lateFastAcceptBelowTheFloor,
  undecidedVoteInAJournal,
  unreadJournal,
  voteThatAReadFoundEmpty,
} from '../scenarios/floors.ts';
import type { Control } from './control.ts';

/** An acting leader raises the floor soon. */
const world = { settings: { ...DEFAULT_SETTINGS, homeAwayMs: 500 } };
const WITHOUT_RESERVING: Control['rules'] = { onReserve: (state) => ({ state, reply: null }) };

/** Mistakes with the floor: the one promise for all registers. */
export const FLOOR_CONTROLS: readonly Control[] = [
  {
    name: 'an acceptor that ignores its floor',
    rules: { rejectionByFloor: () => undefined },
    scenario: lateFastAcceptBelowTheFloor,
    world,
  },
  {
    name: 'a journal that counts although its acceptor has not raised its floor',
    rules: { onRaise: (state) => ({ state, reply: null }), journalEndFor: (_, { commit }) => commit },
    scenario: lateFastAcceptBelowTheFloor,
    world,
  },
  { name: 'a floor with one journal read', rules: { journalsForFastPath: () => 1 }, scenario: unreadJournal, world },
  {
    name: 'a fast accept at a floor of a register with an undecided vote',
    rules: WITHOUT_RESERVING,
    scenario: undecidedVoteInAJournal,
    world,
  },
  {
    name: 'a fast accept at a floor of a register that a read found empty',
    rules: WITHOUT_RESERVING,
    scenario: voteThatAReadFoundEmpty,
    world,
  },
  {
    name: 'a member that fast-proposes below its own floor',
    rules: { isOutbid: () => false },
    scenario: homeBelowItsOwnFloor,
    world,
  },
  { name: 'an acting leader that never raises the floor', rules: { mustRaiseFloor: () => false }, world },
];
