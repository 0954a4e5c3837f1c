import { BallotSource, NO_BALLOT } from '../../../../src/protocol/ballot.ts';
import { majority } from '../../../../src/protocol/quorum.ts';
import { copyOf } from '../disk.ts';
import {
  duplicatedAnswers,
  lateAccept,
  latePromise,
  lostVotes,
  readOfALoneVote,
  repeatedOperation,
  roundAfterAnUnannouncedChoice,
} from '../scenarios/rounds.ts';
import { CLUSTER_CONTROLS } from './cluster-controls.ts';
import { type Control, CROWDED, SCATTERED } from './control.ts';
import { DAMAGE_CONTROLS } from './damage-controls.ts';
import { EPOCH_CONTROLS } from './epoch-controls.ts';
import { FAST_ACCEPT_CONTROLS } from './fast-accept-controls.ts';
import { FLOOR_CONTROLS } from './floor-controls.ts';
import { LATE_CONTROLS } from './late-controls.ts';
import { LEADERSHIP_CONTROLS } from './leadership-controls.ts';
import { NODE_CONTROLS } from './node-controls.ts';
import { REGION_CONTROLS } from './region-controls.ts';
import { RETIREMENT_CONTROLS } from './retirement-controls.ts';
import {
  acceptsBelowPromise,
  acceptsWithoutPromising,
  comparesRoundsOnly,
  countsStale,
  countsTwice,
  emptyByOne,
  hidesAccepted,
  lowestFound,
  ownInPlaceOfFound,
  promisesBelowPromise,
  quorumOf,
  readsUnfinished,
  takesSecondValue,
} from './seeded-bugs.ts';

/** Ballots of a member that uses its first incarnation again in each of its lives. */
const firstIncarnation = (member: string) => new BallotSource(member, 1);

export const CONTROLS: readonly Control[] = [
  { name: 'a quorum of one', rules: quorumOf(1) },
  {
    name: 'a promise forgotten at restart',
    tampering: {
      beforeStart: ({ registers }) => {
        for (const [name, state] of registers) {
          if (!state.decided) registers.set(name, { ...state, promised: state.accepted?.ballot ?? NO_BALLOT });
        }
      },
    },
    scenario: lateAccept,
  },
  {
    name: 'an acceptance forgotten at restart',
    tampering: {
      beforeStart: ({ registers }) => {
        for (const [name, state] of registers) if (!state.decided) registers.set(name, { ...state, accepted: null });
      },
    },
    scenario: roundAfterAnUnannouncedChoice,
  },
  { name: 'a reply before the save', tampering: { resolvesEarly: true } },
  { name: 'a reply without a save', rules: { maySend: () => true } },
  {
    name: 'a ballot used again after a restart',
    rules: { newBallotSource: firstIncarnation },
    faults: { ...SCATTERED, crashMeanMs: 300 },
  },
  {
    name: 'two values at one ballot',
    rules: { newBallotSource: firstIncarnation, onRequest: takesSecondValue },
    faults: { ...SCATTERED, crashMeanMs: 300 },
  },
  {
    name: 'the own value in place of the highest accepted',
    rules: { onReply: ownInPlaceOfFound },
    scenario: roundAfterAnUnannouncedChoice,
  },
  {
    name: 'the lowest accepted in place of the highest',
    rules: { onReply: lowestFound },
    scenario: roundAfterAnUnannouncedChoice,
  },
  {
    name: 'a promise that does not tell what was accepted',
    rules: { onRequest: hidesAccepted },
    scenario: roundAfterAnUnannouncedChoice,
  },
  { name: 'accepted below a promise', rules: { onRequest: acceptsBelowPromise }, scenario: lateAccept },
  { name: 'accepted without promising', rules: { onRequest: acceptsWithoutPromising }, faults: SCATTERED },
  { name: 'promised below a promise', rules: { onRequest: promisesBelowPromise }, faults: SCATTERED },
  {
    name: 'a vote counted twice',
    rules: { onReply: countsTwice },
    scenario: duplicatedAnswers,
    world: { members: 5 },
  },
  {
    name: 'a stale vote counted for a newer ballot',
    rules: { onReply: countsStale },
    tampering: { crossesAnswers: true },
    scenario: latePromise,
  },
  {
    name: 'ballots compared by their round alone',
    rules: { onRequest: comparesRoundsOnly },
    faults: SCATTERED,
    world: CROWDED,
  },
  {
    name: 'an accepted value read without finishing it',
    rules: { findingOf: readsUnfinished },
    scenario: readOfALoneVote,
  },
  { name: 'a read that is empty because one member is', rules: { findingOf: emptyByOne } },
  {
    name: 'unknown reported as lost',
    tampering: {
      answers: (result) => {
        const proposal = { opId: 'x', value: new Uint8Array() };
        return result.outcome === 'unknown' ? { outcome: 'lost', decision: { ballot: NO_BALLOT, proposal } } : result;
      },
    },
    scenario: lostVotes,
  },
  {
    name: 'a write that had left reported as refused',
    rules: { outcomeOnTimeout: () => 'refused' },
    scenario: lostVotes,
  },
  {
    name: 'a retry that loses to itself',
    rules: { outcomeOf: (proposal, decision) => (decision.proposal === proposal ? 'won' : 'lost') },
    scenario: repeatedOperation,
  },
  {
    name: 'another value under the same operation id taken for the same operation',
    rules: { outcomeOf: ({ opId }, { proposal }) => (proposal.opId === opId ? 'won' : 'lost') },
    scenario: repeatedOperation,
  },
  {
    name: 'a lost disk let back in',
    tampering: { forge: (genuine) => ({ ...copyOf(genuine), registers: new Map() }) },
    faults: { wipeMeanMs: 500 },
  },
  {
    // A member that was cut off from the start takes the store that is made anew for the first that it meets.
    name: 'a new store that votes before enough of the others remember it',
    rules: { mayVote: () => true, enrolmentQuorum: (members) => majority(members) - 1 },
    faults: { wipeMeanMs: 150, partitionMeanMs: 150 },
    world: { members: 3 },
  },
  ...NODE_CONTROLS,
  ...FAST_ACCEPT_CONTROLS,
  ...LEADERSHIP_CONTROLS,
  ...FLOOR_CONTROLS,
  ...LATE_CONTROLS,
  ...REGION_CONTROLS,
  ...CLUSTER_CONTROLS,
  ...EPOCH_CONTROLS,
  ...RETIREMENT_CONTROLS,
  ...DAMAGE_CONTROLS,
];
