import type { MemberId } from './ballot.ts';
import type { FastAccept } from './messages.ts';
import { majority } from './quorum.ts';

/*
 * One round trip from another region. A member passes its writes to the member that fast-proposes. The fast accepts name it as a
 * **forwarder**, so acceptors send it their saved votes, and it counts a quorum as the fast proposer does (Paxos Made Simple §2.3):
 * see `FastAcceptLearner.onVote`. No rule of acceptors changes.
 *
 * A write that was passed may be chosen at any later time. So it counts as proposed, and is never refused.
 */

/** What a member tells the others about its region. It affects speed only. */
export interface RegionReport {
  /** The name of its NATS cluster; null if that has none. */
  readonly region: string | null;
  readonly isLeader: boolean;
  /** Whether it is the leader, and decides new registers in one round trip. */
  readonly isFastPath: boolean;
}

/** Returns whether the members are in several regions. */
export function isSpread(region: string | null, others: readonly RegionReport[]): boolean {
  return others.some((other) => other.region !== region);
}

/**
 * Returns whether a member takes the writes of its region. Without a majority it leaves them to the other regions.
 * @param others the members that have answered it lately.
 */
export function takesRegion(region: string | null, others: readonly RegionReport[], members: number): boolean {
  const isTaken = others.some((other) => other.isLeader && other.region === region);
  return 1 + others.length >= majority(members) && isSpread(region, others) && !isTaken;
}

/**
 * Returns the members that a fast accept asks to answer at once; all members if empty. A forwarder needs its own vote, and in
 * a large cluster that of a member near it.
 */
export function awaitedFor(lastQuorum: readonly MemberId[], forwarders: readonly MemberId[]): readonly MemberId[] {
  return forwarders.length === 0 ? lastQuorum : [];
}

/** Returns whether a member sends its vote to the forwarders. Of three members, a forwarder and the fast proposer are a quorum. */
export function sharesVote(member: MemberId, { ballot }: Pick<FastAccept, 'ballot'>, members: number): boolean {
  return member === ballot.member || majority(members) > 2;
}
