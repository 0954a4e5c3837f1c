import type { MemberId } from './ballot.ts';
import { majority } from './quorum.ts';

/**
 * Returns the members in the order in which they take charge of writes. The first one is the **home**, the
 * distinguished proposer (Paxos Made Simple §2.4) that owns round 0 of every register.
 *
 * Safety: all members of an epoch must agree on the home. So this order and the list of members change
 * with the epoch only. Which member stands in for the home matters for speed only,
 * because it proposes from round 1 up, as any member may.
 */
export function succession(members: readonly MemberId[]): readonly MemberId[] {
  return [...members].sort();
}

/** Returns whether a member is the home, and so may open registers. */
export function isHome(member: MemberId, [home]: readonly MemberId[]): boolean {
  return member === home;
}

/**
 * Returns whether a member may take the clients' writes at present. One that hears no majority could decide none, and would
 * keep them from a member that can.
 * @param heard the members that it hears, itself included.
 */
export function mayTakeWrites(heard: number, members: number): boolean {
  return heard >= majority(members);
}

/**
 * Returns whether a member stands in, that is, takes the clients' writes because nobody ahead
 * of it in the succession does.
 * @param ahead for each member ahead of it, whether that member is gone.
 * @param _standsIn whether it stands in already. The rule does not need it; planted mistakes do.
 */
export function mustStandIn(ahead: readonly boolean[], _standsIn: boolean): boolean {
  return ahead.every((isGone) => isGone);
}

/**
 * Returns whether a stand-in must take the place of the home, with a change of members. It need not for a home that only restarts.
 * @param standsInMs how long it has stood in without a break.
 * @param homeAwayMs the time that the home has to come back; 0 if nobody may take its place.
 */
export function mustReplaceHome(standsInMs: number, homeAwayMs: number): boolean {
  return homeAwayMs > 0 && standsInMs >= homeAwayMs;
}

/**
 * Returns whether a stand-in may take the place of the home. If it alone does not hear the home, the home would not hear it either, and
 * would take the place back.
 * @param missing how many members do not hear the home, the stand-in included.
 */
export function mayReplaceHome(missing: number, members: number): boolean {
  return missing >= majority(members);
}

/**
 * Returns whether the members are so far apart that a message takes longer on its way than they do with a batch. This matters for speed
 * only.
 * @param roundTripMs the way to the nearest majority and back, as a hello measures it: with the work of both members.
 */
export function isFar(roundTripMs: number): boolean {
  return roundTripMs >= 2;
}
