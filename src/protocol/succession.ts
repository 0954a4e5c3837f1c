import type { MemberId } from './ballot.ts';
import { majority } from './quorum.ts';

/**
 * Returns the members in the order in which they take charge of writes. The first one is the **home**, the
 * distinguished proposer (Paxos Made Simple §2.4) that owns round 0 of every register.
 *
 * Safety: all members of an epoch must agree on the home. So this order and the list of members change
 * with the epoch only. Which member leads in place of the home matters for speed only,
 * because it proposes from round 1 up, as any member may.
 */
export function succession(members: readonly MemberId[]): readonly MemberId[] {
  return [...members].sort();
}

/** Returns whether a member is the home, and so may fast-propose registers. */
export function isHome(member: MemberId, [home]: readonly MemberId[]): boolean {
  return member === home;
}

/**
 * Returns whether a member may keep the clients' writes to itself. One that hears no majority can decide none, so it
 * takes them only while it knows of no member that can.
 * @param heard the members that it hears, itself included.
 */
export function mayTakeWrites(heard: number, members: number): boolean {
  return heard >= majority(members);
}

/**
 * Returns whether a member acts as leader, that is, takes the clients' writes because nobody ahead
 * of it in the succession does.
 * @param ahead for each member ahead of it, whether that member is gone.
 * @param _isActingLeader whether it acts as leader already. The rule does not need it; seeded bugs do.
 */
export function mustActAsLeader(ahead: readonly boolean[], _isActingLeader: boolean): boolean {
  return ahead.every((isGone) => isGone);
}

/**
 * Returns whether a message spends longer on the network than the members spend on a batch. It affects speed only.
 * @param roundTripMs the round trip to the nearest majority, as a heartbeat measures it: with the work of both members.
 */
export function isFar(roundTripMs: number): boolean {
  return roundTripMs >= 2;
}
