import type { Verdict } from './acceptor.ts';
import { type Ballot, compareBallots, FIRST_ROUND, higherBallot, NO_BALLOT, sameBallot } from './ballot.ts';
import type { Credentials } from './membership.ts';
import type { FastAccept, Rejected, Request } from './messages.ts';
import { majority } from './quorum.ts';
import { isOfEpochs, type RegisterState } from './register.ts';

/*
 * The floor: one promise for all registers, which is phase 1 run once (Paxos Made Simple §3).
 *
 * A member raises the floor of a majority to a ballot B of its own, and then reads their journals. It saves a state for
 * every register that one of them has accepted anything for. For any other register, a majority has promised B and had
 * accepted nothing: a finished phase 1 that found nothing. So the member fast-proposes at B what its own store does not know.
 *
 * An acceptor keeps its floor as the promise of one register of the system, `floorRegisterOf`. So a floor is saved
 * before it is answered, like every promise, and each epoch starts without one.
 */

/** Asks an acceptor to raise its floor. A ballot of round 0 raises nothing, and only asks for the floor. */
export interface Raise {
  readonly type: 'raise';
  /** The register that holds the floor. */
  readonly name: string;
  readonly ballot: Ballot;
}

/** Makes a member's own acceptor save a state for a register that a peer has voted on. Members never send it. */
export interface Reserve {
  readonly type: 'reserve';
  readonly name: string;
  /** The ballot to promise if the register has no state. */
  readonly ballot: Ballot;
}

/** The answer to a raise. */
export interface FloorReport {
  /** The floor on the acceptor's disk; `NO_BALLOT` if it has none. */
  readonly floor: Ballot;
  /** The end of its journal, with every vote below that floor. */
  readonly commit: number;
}

/**
 * Raises the floor, to a higher round only. So a majority has at most one floor of each round, and the round alone
 * identifies the fast accepts at it: see `seriesOf`.
 * @param state the state of the register that holds the floor.
 */
export function onRaise(state: RegisterState, { ballot }: Raise): Verdict {
  return { state: ballot.round > state.promised.round ? { ...state, promised: ballot } : state, reply: null };
}

/**
 * Returns the rejection of a request that the floor forbids; undefined if the rules for the register decide. It treats
 * the promise of a register as the higher of the two. Registers of epochs are never fast-proposed, so they have no floor.
 */
export function rejectionByFloor(floor: Ballot, state: RegisterState, request: Request): Rejected | undefined {
  if (request.type !== 'prepare' && request.type !== 'accept') return undefined;
  const { type, name, ballot } = request;
  const order = compareBallots(ballot, floor);
  if (order > 0 || (order === 0 && type === 'accept') || state.decided || isOfEpochs(name)) return undefined;
  return { type: 'rejected', name, ballot, promised: higherBallot(floor, state.promised) };
}

/**
 * Returns the commit up to which a journal must be read; undefined if its acceptor has not promised the ballot. Until it
 * has, it may still accept a lower one.
 */
export function journalEndFor(ballot: Ballot, { floor, commit }: FloorReport): number | undefined {
  return sameBallot(floor, ballot) ? commit : undefined;
}

/** Returns how many journals a member must have read before it fast-proposes at its floor, its own included. */
export function journalsForFastPath(members: number): number {
  return majority(members);
}

/**
 * Gives a register a state, so that it is never fast-proposed. A quorum read that says "empty" cannot replace this: its majority
 * need not have promised the floor, so the vote that was seen can still become a choice.
 */
export function onReserve(state: RegisterState, { ballot }: Reserve): Verdict {
  return { state: sameBallot(state.promised, NO_BALLOT) ? { ...state, promised: ballot } : state, reply: null };
}

/**
 * Returns whether a floor ends the fast accepts at a ballot. For the member's own floor, this is a rule of safety: its
 * acceptor rejects such a fast accept without saving a state, so the register could be fast-proposed twice at one ballot.
 */
export function isOutbid(ballot: Ballot, floor: Ballot): boolean {
  return isFloor(floor) && floor.round >= ballot.round && !sameBallot(floor, ballot);
}

/** Returns whether a ballot can be a floor. Round 0 needs none. */
export function isFloor({ round }: Ballot): boolean {
  return round >= FIRST_ROUND;
}

/** Returns whether a fast accept is at a floor of the process that sent it. */
export function isAtOwnFloor(
  { ballot }: Pick<FastAccept, 'ballot'>,
  { member, incarnation }: Pick<Credentials, 'member' | 'incarnation'>,
): boolean {
  return isFloor(ballot) && ballot.member === member && ballot.incarnation === incarnation;
}

/**
 * Returns whether an acting leader raises the floor now. It affects speed only. The home does not wait: it raises the floor as
 * soon as another one has ended its round 0.
 * @param actingMs how long it has taken the writes without a break.
 * @param homeAwayMs the time that the home has to come back; 0 if an acting leader never raises the floor.
 */
export function mustRaiseFloor(actingMs: number, homeAwayMs: number): boolean {
  return homeAwayMs > 0 && actingMs >= homeAwayMs;
}
