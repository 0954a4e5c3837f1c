import type { Ballot } from './ballot.ts';
import type { Accepted, Decision, Proposal } from './register.ts';

/*
 * A message carries requests or replies for many registers. They are independent of each other, so a
 * message may be split anywhere, and any part of it may be lost.
 */

/** Phase 1a. */
export interface Prepare {
  readonly type: 'prepare';
  readonly name: string;
  readonly ballot: Ballot;
}

/** Phase 2a. */
export interface Accept {
  readonly type: 'accept';
  readonly name: string;
  readonly ballot: Ballot;
  readonly proposal: Proposal;
}

/** Asks for the accepted proposal. It promises nothing. */
export interface Query {
  readonly type: 'query';
  readonly name: string;
}

/** Announces a decision to the other members. Not answered. */
export interface Decide {
  readonly type: 'decide';
  readonly name: string;
  readonly decision: Decision;
}

export type Request = Prepare | Accept | Query | Decide;

/** Phase 1b. */
export interface Promised {
  readonly type: 'promised';
  readonly name: string;
  readonly ballot: Ballot;
  readonly accepted: Accepted | null;
}

/** Phase 2b. */
export interface AcceptedReply {
  readonly type: 'accepted';
  readonly name: string;
  readonly ballot: Ballot;
}

/** Rejects a prepare or an accept at `ballot`, because `promised` is higher. */
export interface Rejected {
  readonly type: 'rejected';
  readonly name: string;
  readonly ballot: Ballot;
  readonly promised: Ballot;
}

/** Answers any request for a register that is known to be decided. */
export interface DecidedReply {
  readonly type: 'decided';
  readonly name: string;
  readonly decision: Decision;
}

/** Answers a query for a register that is not known to be decided. */
export interface HeldReply {
  readonly type: 'held';
  readonly name: string;
  readonly accepted: Accepted | null;
}

export type Reply = Promised | AcceptedReply | Rejected | DecidedReply | HeldReply;

/*
 * The messages of round 0, which takes one round trip. They describe a batch as a whole and cannot be split.
 */

/** A register to write, and the proposal for it. */
export interface Write {
  readonly name: string;
  readonly proposal: Proposal;
}

/** Phase 2a of round 0: the home asks to accept a batch, without a phase 1. See `round-zero.ts`. */
export interface Opening {
  /** `(0, home, incarnation)`. */
  readonly ballot: Ballot;
  /** The number of this opening within the incarnation. It starts at 1 and only rises. */
  readonly number: number;
  /** Names each register once. Empty in a message that only reports openings as chosen. */
  readonly writes: readonly Write[];
  /** The numbers of earlier openings of this incarnation whose writes were all chosen. */
  readonly chosen: readonly number[];
}

/** Phase 2b of round 0: accepts every write of an opening, except those in `refusals`. */
export interface Opened {
  readonly number: number;
  /** The writes that were not accepted, because of a higher promise or a decision. */
  readonly refusals: readonly (Rejected | DecidedReply)[];
}
