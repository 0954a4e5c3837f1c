import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { RULES } from '../../../../src/protocol/rules.ts';
import {
  lostVotesOnAFastAccept,
  reportAcrossAFloor,
  votesAcrossARestart,
  votesAcrossARetirement,
  votesAcrossASeal,
} from '../scenarios/late-answers.ts';
import { AS_SHIPPED, underSlowness } from '../slow/run.ts';
import type { Control } from './control.ts';

/** Mistakes with answers that come late, or never. */
export const LATE_CONTROLS: readonly Control[] = [
  {
    name: 'a late vote that is thrown away after a timeout',
    rules: { shouldGiveUp: () => true },
    scenario: underSlowness([{}, { diskMs: 450 }, 'dead']),
    world: AS_SHIPPED,
  },
  {
    name: 'a lost vote that is taken for a late vote for ever',
    rules: { shouldGiveUp: () => false },
    scenario: lostVotesOnAFastAccept,
  },
  { name: 'a late vote that reaches the next process', tampering: { keepsInbox: true }, scenario: votesAcrossARestart },
  {
    name: 'a late report of a floor that counts for a later floor',
    rules: { journalEndFor: (_, { commit }) => commit },
    scenario: reportAcrossAFloor,
    world: { settings: { ...DEFAULT_SETTINGS, homeAwayMs: 500 } },
  },
  {
    name: 'a late vote that is cast after a seal',
    rules: {
      onSealedRequest: (state, request) =>
        request.type === 'accept' ? RULES.onRequest(state, request) : RULES.onSealedRequest(state, request),
    },
    scenario: votesAcrossASeal,
  },
  {
    name: 'a late vote that publishes a retired value',
    rules: { isClosed: () => false },
    scenario: votesAcrossARetirement,
  },
];
