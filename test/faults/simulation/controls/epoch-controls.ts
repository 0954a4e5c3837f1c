import { onRequest } from '../../../../src/protocol/acceptor.ts';
import { compareBallots } from '../../../../src/protocol/ballot.ts';
import { NO_EPOCH } from '../../../../src/protocol/epochs.ts';
import type { Accepted } from '../../../../src/protocol/register.ts';
import { RULES } from '../../../../src/protocol/rules.ts';
import {
  changeAfterTwoVotes,
  changeByTheOnlyVoter,
  changeWithLostSeals,
  crashOfTheCoordinator,
  fastAcceptAfterTheSeal,
  interruptedCopy,
  listInAnEndedEpoch,
  missedFirstWrite,
  newHome,
  returnWithAnOverruledVote,
} from '../scenarios/epochs.ts';
import { drainAcrossAnEpoch } from '../scenarios/majority.ts';
import { type Control, SCATTERED } from './control.ts';

/** Changes of members while rounds are under way, some of which end with the epoch. */
const CHANGES = { ...SCATTERED, changeMeanMs: 700, lossShare: 0.05, lostFastAcceptShare: 0.2 };

/** Mistakes on the way from one epoch to the next. */
export const EPOCH_CONTROLS: readonly Control[] = [
  {
    name: 'a sealed member that goes on voting',
    rules: {
      onSealedRequest: (state, request) =>
        request.type === 'adopt' ? RULES.onSealedRequest(state, request) : onRequest(state, request),
    },
    scenario: fastAcceptAfterTheSeal,
  },
  {
    name: 'a drain that is lost in a change of members',
    tampering: { losesDrain: true },
    scenario: drainAcrossAnEpoch,
  },
  {
    name: 'an epoch that ends with one seal',
    rules: { hasEnded: (_, seals) => seals.length > 0, hasContinuing: () => true },
    scenario: changeWithLostSeals,
  },
  {
    name: 'a carryover without what not all sealed members know to be decided',
    rules: { mustTransfer: () => false },
    scenario: changeByTheOnlyVoter,
  },
  {
    name: 'a carryover of what was accepted at the lowest ballot',
    rules: {
      transferred: (held) => {
        const accepted = held.flatMap((one): Accepted[] => (one?.accepted ? [one.accepted] : []));
        return accepted.sort((a, b) => compareBallots(a.ballot, b.ballot))[0] ?? null;
      },
    },
    scenario: changeAfterTwoVotes,
  },
  {
    name: 'a carryover of which only the first part is handed down',
    rules: {
      transferParts: (transferredState, bytesMax) => RULES.transferParts(transferredState, bytesMax).slice(0, 1),
    },
    scenario: changeByTheOnlyVoter,
    world: { payloadBytesMax: 4_200 },
  },
  {
    name: 'a carryover without what a sealed member had not followed',
    tampering: { boastsWhenSealed: true },
    scenario: changeByTheOnlyVoter,
  },
  {
    name: 'what was written early in an epoch passed over as if it were older',
    rules: {
      heldJournals: (choice, self) =>
        RULES.heldJournals(choice, self).map((journal) => ({ ...journal, commit: journal.commit + 100 })),
    },
    scenario: missedFirstWrite,
  },
  {
    name: 'a seal forgotten at restart',
    tampering: {
      beforeStart: (disk) => {
        if (disk.epoch !== NO_EPOCH) disk.isSealed = false;
      },
    },
    scenario: fastAcceptAfterTheSeal,
  },
  {
    name: 'what a store accepted before, kept in an epoch that began without it',
    rules: {
      onSealedRequest: (state, request) =>
        request.type === 'adopt' ? { state, reply: null } : RULES.onSealedRequest(state, request),
    },
    scenario: returnWithAnOverruledVote,
  },
  {
    name: 'what a learner adopted before its start, kept in a later epoch',
    tampering: { hidesVotesOfLearners: true },
    scenario: interruptedCopy,
    world: { members: 4 },
  },
  {
    name: 'a sealed member that does not vote on the next members either',
    rules: {
      onSealedRequest: (state, request) =>
        request.type === 'prepare' || request.type === 'accept'
          ? { state, reply: null }
          : RULES.onSealedRequest(state, request),
    },
    scenario: newHome,
  },
  {
    name: 'an epoch that nobody ends once its coordinator is gone',
    rules: { patienceMs: () => Number.MAX_SAFE_INTEGER },
    scenario: crashOfTheCoordinator,
  },
  {
    name: 'the first member by name opens registers, whoever the home is',
    rules: { isHome: (member, members) => member === [...members].sort()[0] },
    scenario: newHome,
  },
  {
    name: 'a list from the journals of an epoch that has ended',
    rules: { countsForList: () => true },
    scenario: listInAnEndedEpoch,
  },
  {
    name: 'votes of an earlier epoch counted',
    rules: { isOfEpoch: () => true },
    faults: { ...CHANGES, lateShare: 0.2 },
  },
];
