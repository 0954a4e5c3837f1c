import { type Ballot, compareBallots, FIRST_ROUND, higherBallot, type MemberId, sameBallot } from './ballot.ts';
import { broken, unreachable } from './invariant.ts';
import type { Accept, AcceptedReply, Prepare, Promised, Rejected, Reply } from './messages.ts';
import { tally } from './quorum.ts';
import { type Accepted, type Decision, type Proposal, sameProposal } from './register.ts';

/** The members that voted. Each is counted once, however often it answers. */
interface Votes {
  readonly yes: readonly MemberId[];
  readonly no: readonly MemberId[];
}

interface RoundBase {
  readonly name: string;
  readonly ballot: Ballot;
  readonly votes: Votes;
  /** The highest ballot that a rejection reported; at first the round's own. */
  readonly highest: Ballot;
}

/** Phase 1: collecting promises. */
export interface Preparing extends RoundBase {
  readonly phase: 'preparing';
  /**
   * The proposal to make when nothing was accepted before. Null for a round that only finishes
   * the work of other proposers.
   */
  readonly ownProposal: Proposal | null;
  /** The accepted proposal of the highest ballot among the promises so far. */
  readonly highestAccepted: Accepted | null;
}

/** Phase 2: collecting accepts. From here on the ballot is bound to this proposal. */
export interface Accepting extends RoundBase {
  readonly phase: 'accepting';
  readonly proposal: Proposal;
}

/** The proposal is chosen. */
export interface Chosen {
  readonly phase: 'chosen';
  readonly name: string;
  readonly decision: Decision;
  /** Whether this round counted the majority itself. Otherwise another member reported the decision. */
  readonly isCounted: boolean;
}

/** A majority promised and had accepted nothing, and this round has no proposal of its own. */
export interface Empty {
  readonly phase: 'empty';
  readonly name: string;
  readonly ballot: Ballot;
}

/** A higher ballot was promised. The next round must be above `highest`. */
export interface Beaten {
  readonly phase: 'beaten';
  readonly name: string;
  readonly ballot: Ballot;
  readonly highest: Ballot;
}

/** A member has retired the name. */
export interface RetiredRound {
  readonly phase: 'retired';
  readonly name: string;
}

/** The state of one proposer for one register at one ballot. */
export type Round = Preparing | Accepting | Chosen | Empty | Beaten | RetiredRound;

const NO_VOTES: Votes = { yes: [], no: [] };

/** Starts phase 1 (Paxos Made Simple §2.2). */
export function startRound(name: string, ballot: Ballot, ownProposal: Proposal | null): Preparing {
  if (ballot.round < FIRST_ROUND) broken(`Register ${name}: round ${ballot.round} is not one for both phases`);
  return { phase: 'preparing', name, ballot, ownProposal, votes: NO_VOTES, highestAccepted: null, highest: ballot };
}

export function prepareOf(round: Preparing): Prepare {
  return { type: 'prepare', name: round.name, ballot: round.ballot };
}

export function acceptOf(round: Accepting): Accept {
  return { type: 'accept', name: round.name, ballot: round.ballot, proposal: round.proposal };
}

export function isSettled(round: Round): round is Chosen | Empty | Beaten | RetiredRound {
  return round.phase !== 'preparing' && round.phase !== 'accepting';
}

/**
 * Counts one reply. Returns the same object when the reply changes nothing: it is for another ballot or
 * phase, the member was counted already, or the round is settled.
 * @param members the size of the cluster, not the number of answers.
 */
export function onReply(round: Round, from: MemberId, reply: Reply, members: number): Round {
  if (round.name !== reply.name) broken(`A reply about ${reply.name} was counted for ${round.name}`);
  if (isSettled(round)) return round;
  switch (reply.type) {
    case 'promised':
      return onPromised(round, from, reply, members);
    case 'accepted':
      return onAccepted(round, from, reply, members);
    case 'rejected':
      return onRejected(round, from, reply, members);
    case 'decided':
      return { phase: 'chosen', name: round.name, decision: reply.decision, isCounted: false };
    case 'retired':
      return { phase: 'retired', name: round.name };
    case 'held':
      return round;
    default:
      return unreachable(reply);
  }
}

/**
 * Phase 2a (Paxos Made Simple §2.2). With promises from a majority, binds the ballot to the accepted
 * proposal of the highest ballot among them. Where none was accepted, binds it to the round's own proposal.
 */
function onPromised(round: Preparing | Accepting, from: MemberId, reply: Promised, members: number): Round {
  if (round.phase !== 'preparing' || !isNewVote(round, from, reply.ballot)) return round;
  const highestAccepted = higherAccepted(round.highestAccepted, reply.accepted);
  const votes: Votes = { ...round.votes, yes: [...round.votes.yes, from] };
  const next: Preparing = { ...round, highestAccepted, votes };
  switch (tally(votes.yes.length, votes.no.length, members)) {
    case 'pending':
      return next;
    case 'lost':
      return beaten(next);
    case 'won': {
      const proposal = highestAccepted?.proposal ?? round.ownProposal;
      const { name, ballot, highest } = round;
      if (proposal === null) return { phase: 'empty', name, ballot };
      return { phase: 'accepting', name, ballot, highest, proposal, votes: NO_VOTES };
    }
  }
}

/** Paxos Made Simple §2.2 and §2.3: a proposal is chosen once a majority has accepted it. */
function onAccepted(round: Preparing | Accepting, from: MemberId, reply: AcceptedReply, members: number): Round {
  if (round.phase !== 'accepting' || !isNewVote(round, from, reply.ballot)) return round;
  const votes: Votes = { ...round.votes, yes: [...round.votes.yes, from] };
  const next: Accepting = { ...round, votes };
  switch (tally(votes.yes.length, votes.no.length, members)) {
    case 'pending':
      return next;
    case 'lost':
      return beaten(next);
    case 'won': {
      const { name, ballot, proposal } = round;
      return { phase: 'chosen', name, decision: { ballot, proposal }, isCounted: true };
    }
  }
}

/**
 * Paxos Made Simple §2.5: a proposer abandons its round once it learns of a higher ballot. A rejection that
 * reports no higher ballot answers a duplicate of this round's own prepare, and is ignored.
 */
function onRejected(round: Preparing | Accepting, from: MemberId, reply: Rejected, members: number): Round {
  if (!isNewVote(round, from, reply.ballot) || compareBallots(reply.promised, round.ballot) <= 0) return round;
  const votes: Votes = { ...round.votes, no: [...round.votes.no, from] };
  const next = { ...round, votes, highest: higherBallot(round.highest, reply.promised) };
  return tally(votes.yes.length, votes.no.length, members) === 'lost' ? beaten(next) : next;
}

/** Returns whether a vote is for exactly this ballot, and the first of its member. */
function isNewVote({ ballot, votes }: RoundBase, from: MemberId, voted: Ballot): boolean {
  return sameBallot(ballot, voted) && !votes.yes.includes(from) && !votes.no.includes(from);
}

function beaten({ name, ballot, highest }: RoundBase): Beaten {
  return { phase: 'beaten', name, ballot, highest };
}

function higherAccepted(a: Accepted | null, b: Accepted | null): Accepted | null {
  if (a === null || b === null) return a ?? b;
  const order = compareBallots(a.ballot, b.ballot);
  if (order === 0 && !sameProposal(a.proposal, b.proposal)) broken('Two proposals were accepted at one ballot');
  return order < 0 ? b : a;
}
