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

/** Answers any request for a retired name. It is no vote: see `retirement.ts`. */
export interface RetiredReply {
  readonly type: 'retired';
  readonly name: string;
}

export type Reply = Promised | AcceptedReply | Rejected | DecidedReply | HeldReply | RetiredReply;

/*
 * The messages of fast accepts, which take one round trip. They describe a batch as a whole and cannot be split.
 */

/** A register to write, and the proposal for it. */
export interface Write {
  readonly name: string;
  readonly proposal: Proposal;
}

/** Phase 2a for a batch that needs no phase 1 of its own. See `round-zero.ts` and `floor.ts`. */
export interface FastAccept {
  /** `(0, home, incarnation)`, or a floor that the sender has raised. */
  readonly ballot: Ballot;
  /** The number of this fast accept among those at its ballot. It starts at 1 and only rises. */
  readonly number: number;
  /** Names each register once. Empty in a message that only reports fast accepts as chosen. */
  readonly writes: readonly Write[];
  /** The numbers of earlier fast accepts at this ballot whose writes were all chosen. */
  readonly chosen: readonly number[];
}

/** Phase 2b: accepts every write of a fast accept, except those in `refusals`. */
export interface FastAccepted {
  readonly number: number;
  /** The writes that were not accepted, because of a higher promise, a decision or retirement. */
  readonly refusals: readonly (Rejected | DecidedReply | RetiredReply)[];
}
