import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { RULES } from '../../../../src/protocol/rules.ts';
import { erase } from '../disk.ts';
import {
  allClocksJump,
  changeAfterAnErasure,
  crashWhileSavingARule,
  erasureBeforeAFastAccept,
  erasureBeforeAFloor,
  erasureDuringATransfer,
  oneClockAhead,
  PADDED,
  paddedNumberBelowAKeep,
  ruleInAnEndedEpoch,
  writeAtAMemberWithoutTheRule,
} from '../scenarios/retirement.ts';
import type { Control } from './control.ts';

/** Mistakes with retirement. */
export const RETIREMENT_CONTROLS: readonly Control[] = [
  {
    name: 'a retired register that is dropped before its rule is saved',
    tampering: {
      beforeSave: (disk, changes) => {
        if (changes.some(({ name, after }) => name === '_retired.1' && after.decided)) erase(disk, ['a']);
      },
    },
    scenario: crashWhileSavingARule,
  },
  {
    name: 'a store that erases by the wider form of a strict mark',
    tampering: {
      beforeSave: (disk, changes) => {
        const hasRule = changes.some(({ name, after }) => name === '_retired.1' && after.decided);
        if (hasRule && disk.member === 'n2') erase(disk, [PADDED]);
      },
    },
    scenario: paddedNumberBelowAKeep,
  },
  {
    name: 'an acceptor that votes on a retired name',
    rules: {
      onRetiredRequest: (state, request) => RULES.onRequest(state, request as Parameters<typeof RULES.onRequest>[1]),
    },
    scenario: writeAtAMemberWithoutTheRule,
  },
  {
    name: 'a floor after a journal that leaves retired registers out, without its rules',
    rules: { mustTakeRules: () => false },
    scenario: erasureBeforeAFloor,
    world: { settings: { ...DEFAULT_SETTINGS, homeAwayMs: 500 } },
  },
  {
    name: 'an epoch entered with a journal that leaves retired registers out, without its rules',
    rules: { mustTakeRules: () => false },
    scenario: erasureDuringATransfer,
  },
  {
    name: 'a fast accept of a retired name',
    rules: { isClosed: () => false },
    scenario: erasureBeforeAFastAccept,
    world: { settings: { ...DEFAULT_SETTINGS, homeAwayMs: 0, openingsInFlightMax: 1 } },
  },
  { name: 'a carryover of a retired name', rules: { isClosed: () => false }, scenario: changeAfterAnErasure },
  {
    name: 'names that are retired by the time of one clock',
    rules: { agreedTime: (timesMs) => Math.max(...timesMs) },
    scenario: oneClockAhead,
  },
  {
    name: 'names that are retired by a mark that jumps with the clocks',
    rules: { movedMark: (mark, agreedMs) => RULES.movedMark(mark, agreedMs) && agreedMs - mark.keepMs },
    scenario: allClocksJump,
  },
  {
    name: 'names that count as retired on the word of an epoch that has ended',
    rules: { countsForList: () => true },
    scenario: ruleInAnEndedEpoch,
  },
];
