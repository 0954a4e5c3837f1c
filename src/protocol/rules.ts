import { maySend, onRequest } from './acceptor.ts';
import { BallotSource, type MemberId } from './ballot.ts';
import { countsForList, decisionIn, journalsToList, mayFollow, mustTake } from './catch-up.ts';
import {
  adopted,
  bestSeals,
  hasContinuing,
  hasEnded,
  heldJournals,
  isOver,
  isRecent,
  mayEnter,
  mustTransfer,
  onSealedRequest,
  patienceMs,
  transferParts,
  transferred,
} from './epochs.ts';
import {
  isAtOwnFloor,
  isOutbid,
  journalEndFor,
  journalsForFastPath,
  mustRaiseFloor,
  onRaise,
  onReserve,
  rejectionByFloor,
} from './floor.ts';
import { FastAcceptLearner, isHeld, mayPassOver } from './learner.ts';
import { agreedTime, movedMark } from './marks.ts';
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
  mustExit,
} from './membership.ts';
import { awaitedFor, sharesVote, takesRegion } from './passing.ts';
import { acceptOf, onReply, prepareOf, startRound } from './proposer.ts';
import { shouldGiveUp } from './quorum.ts';
import { findingOf, mayAnswerEmpty, mayJoin, onAnswer, startInquiry } from './reader.ts';
import { outcomeOf, outcomeOnTimeout } from './register.ts';
import { isClosed, mustTakeRules, onRetiredRequest } from './retirement.ts';
import {
  acceptsOf,
  fastAcceptBallot,
  fastAcceptedOf,
  isFastAcceptSettled,
  isFromHome,
  isWhole,
  mayFastPropose,
  onFastAccepted,
  outcomesOf,
} from './round-zero.ts';
import { isFar, isHome, mayTakeWrites, mustActAsLeader } from './succession.ts';

/**
 * Every rule that the proof relies on, as one object that a member is given. `npm run explore` searches
 * these functions, the simulation runs them, and a seeded bug replaces one of them.
 *
 * `shouldGiveUp`, `isFar` and `patienceMs` are only policy: they decide how long a member waits, and no result of theirs is unsafe.
 * They are here so that the simulation can replace them.
 */
export const RULES = Object.freeze({
  /** Acceptor. */
  onRequest,
  maySend,
  mayVote,
  /** Proposer. */
  newBallotSource: (member: MemberId, incarnation: number) => new BallotSource(member, incarnation),
  startRound,
  prepareOf,
  acceptOf,
  onReply,
  shouldGiveUp,
  /** Home, in round 0. */
  isHome,
  mayFastPropose,
  isFromHome,
  fastAcceptBallot,
  acceptsOf,
  fastAcceptedOf,
  onFastAccepted,
  isFastAcceptSettled,
  outcomesOf,
  isWhole,
  /** Floor. */
  onRaise,
  rejectionByFloor,
  journalEndFor,
  journalsForFastPath,
  onReserve,
  isOutbid,
  isAtOwnFloor,
  /** Learner. */
  newLearner: () => new FastAcceptLearner(),
  /** Regions. */
  takesRegion,
  awaitedFor,
  sharesVote,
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
  isHeld,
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
  mustExit,
  hasFallenSilent,
  /** Epochs. */
  isOfEpoch,
  onSealedRequest,
  hasEnded,
  hasContinuing,
  bestSeals,
  mustTransfer,
  transferred,
  transferParts,
  adopted,
  isRecent,
  heldJournals,
  mayEnter,
  isOver,
  patienceMs,
  /** Retirement. */
  onRetiredRequest,
  isClosed,
  mustTakeRules,
  agreedTime,
  movedMark,
  /** In charge. */
  mayTakeWrites,
  mustActAsLeader,
  mustRaiseFloor,
  isFar,
  /** Outcomes for clients. */
  outcomeOf,
  outcomeOnTimeout,
});

export type Rules = { readonly [Name in keyof typeof RULES]: (typeof RULES)[Name] };
