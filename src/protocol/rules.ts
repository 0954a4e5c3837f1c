import { mayLeave, onRequest } from './acceptor.ts';
import { BallotSource, type MemberId } from './ballot.ts';
import { countsForList, decisionIn, journalsToList, mayFollow, mustTake } from './catch-up.ts';
import {
  adopted,
  carriedOver,
  carryoverParts,
  hasContinuing,
  hasEnded,
  heldJournals,
  isOver,
  mayEnter,
  mustCarryOver,
  onSealedRequest,
  patienceMs,
} from './epochs.ts';
import { mayPassOver, OpeningLearner } from './learner.ts';
import {
  admit,
  believesRefusal,
  enrolmentQuorum,
  foreignTo,
  hasFallenSilent,
  introduce,
  isOfEpoch,
  mayServe,
  mayVote,
  mustLeave,
} from './membership.ts';
import { acceptOf, onReply, prepareOf, startRound } from './proposer.ts';
import { findingOf, mayAnswerEmpty, mayJoin, onAnswer, startInquiry } from './reader.ts';
import { outcomeInVain, outcomeOf } from './register.ts';
import {
  acceptsOf,
  isFar,
  isFromHome,
  isHome,
  isOpeningSettled,
  isWhole,
  mayOpen,
  mayReplaceHome,
  mayTakeWrites,
  mustReplaceHome,
  mustStandIn,
  onOpened,
  openedOf,
  openingBallot,
  outcomesOf,
} from './round-zero.ts';

/**
 * Every rule that the proof relies on, as one object that a member is given. `npm run explore` searches
 * these functions, the simulation runs them, and a planted mistake replaces one of them.
 */
export const RULES = Object.freeze({
  /** Acceptor. */
  onRequest,
  mayLeave,
  mayVote,
  /** Proposer. */
  newBallotSource: (member: MemberId, incarnation: number) => new BallotSource(member, incarnation),
  startRound,
  prepareOf,
  acceptOf,
  onReply,
  /** Home, in round 0. */
  isHome,
  mayOpen,
  isFromHome,
  openingBallot,
  acceptsOf,
  openedOf,
  onOpened,
  isOpeningSettled,
  outcomesOf,
  isWhole,
  /** Learner. */
  newLearner: () => new OpeningLearner(),
  /** Reader. */
  startInquiry,
  onAnswer,
  findingOf,
  mayAnswerEmpty,
  mayJoin,
  /** Catching up. */
  mustTake,
  decisionIn,
  mayFollow,
  mayPassOver,
  countsForList,
  journalsToList,
  /** Membership. */
  admit,
  introduce,
  foreignTo,
  believesRefusal,
  enrolmentQuorum,
  mayServe,
  mustLeave,
  hasFallenSilent,
  /** Epochs. */
  isOfEpoch,
  onSealedRequest,
  hasEnded,
  hasContinuing,
  mustCarryOver,
  carriedOver,
  carryoverParts,
  adopted,
  heldJournals,
  mayEnter,
  isOver,
  patienceMs,
  /** In charge. */
  mayTakeWrites,
  mustStandIn,
  mustReplaceHome,
  mayReplaceHome,
  isFar,
  /** Outcomes for clients. */
  outcomeOf,
  outcomeInVain,
});

export type Rules = { readonly [Name in keyof typeof RULES]: (typeof RULES)[Name] };
