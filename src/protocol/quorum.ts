import { type Ballot, FIRST_ROUND, type MemberId } from './ballot.ts';
import { broken } from './invariant.ts';

/** The state of a vote: open, won with a majority of yes, or lost because a majority answered and not all said yes. */
export type Tally = 'pending' | 'won' | 'lost';

/** Returns the size of a majority. Any two majorities of the same members share one (Paxos Made Simple §2.2). */
export function majority(members: number): number {
  return Math.floor(members / 2) + 1;
}

/**
 * Returns whether a proposal is chosen, given the distinct members that accepted it at one ballot. From
 * round 1 on any majority is a quorum. Round 0 has no phase 1, so its quorum must also contain the home:
 * then nothing that is missing from the home's own store was chosen in round 0.
 */
export function isQuorum(ballot: Ballot, voters: readonly MemberId[], members: number): boolean {
  return voters.length >= majority(members) && (ballot.round >= FIRST_ROUND || voters.includes(ballot.member));
}

/**
 * Counts the votes of distinct members. A vote is lost as soon as a majority has answered without a
 * majority of yes. Waiting for the rest might still win it, but the member that is missing may be dead.
 */
export function tally(yes: number, no: number, members: number): Tally {
  if (yes + no > members) broken(`${yes} + ${no} votes counted of ${members} members`);
  if (yes >= majority(members)) return 'won';
  return yes + no >= majority(members) ? 'lost' : 'pending';
}

/**
 * Returns whether a phase gives up the answers that it lacks. Time alone is no reason, because Paxos lets messages take
 * arbitrarily long (Paxos Made Simple §2.1). It affects progress only.
 * @param isOvertaken whether a quorum has answered a request that was sent later.
 * @param hearsMajority false if most members send nothing at all, not even heartbeats.
 */
export function shouldGiveUp(isOvertaken: boolean, hearsMajority: boolean): boolean {
  return isOvertaken || !hearsMajority;
}
