import { changeOverADamagedVote, listOverADamagedVote } from '../scenarios/damage.ts';
import type { Control } from './control.ts';

/** Mistakes with a block of a journal that cannot be read. */
export const DAMAGE_CONTROLS: readonly Control[] = [
  {
    name: 'a damaged block skipped by a change of members',
    tampering: { skipsDamage: true },
    scenario: changeOverADamagedVote,
  },
  {
    name: 'a damaged block skipped by a list',
    tampering: { skipsDamage: true },
    scenario: listOverADamagedVote,
  },
];
