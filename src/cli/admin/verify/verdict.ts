import { type MemberId, sameBallot } from '../../../protocol/ballot.ts';
import type { Held } from '../../../protocol/epochs.ts';
import { isQuorum, majority } from '../../../protocol/quorum.ts';
import { type Accepted, type Proposal, sameProposal } from '../../../protocol/register.ts';
import type { Verdict } from '../verdict.ts';

/** The answer of one store about one register. */
export interface Answer {
  readonly member: MemberId;
  readonly observes: boolean;
  /** Undefined if it has accepted nothing. */
  readonly held: Held | undefined;
}

/** A proposal, and the members that hold it. */
export interface Version {
  readonly proposal: Proposal;
  readonly members: readonly MemberId[];
  readonly isDecided: boolean;
}

/**
 * - `differences`: two proposals are decided.
 * - `contradicted`: one proposal is decided, and a member holds a vote for another.
 * - `undecided`: no proposal is decided, and a vote is not shared by all voters.
 * - `lost`: one proposal is decided, and no majority holds it. Only a second look shows that: see `isKept`.
 */
export type Finding = 'differences' | 'contradicted' | 'undecided' | 'lost';

export interface Compared {
  /** Undefined if there is nothing to report. */
  readonly finding: Finding | undefined;
  readonly versions: readonly Version[];
  /** The members that hold no decision, although another one does. */
  readonly lacking: readonly MemberId[];
}

interface Vote extends Accepted {
  readonly member: MemberId;
  readonly observes: boolean;
  readonly decided: boolean;
}

/**
 * Judges the answers about one register.
 * @param voters the number of members in the epoch, whether or not they answered.
 */
export function verdictOn(answers: readonly Answer[], voters: number): Compared {
  const versions = versionsIn(answers, voters);
  const decisions = versions.filter(({ isDecided }) => isDecided);
  const lacks = (member: MemberId) => decisions.length > 0 && !decisions.some((one) => one.members.includes(member));
  const lacking = answers.map(({ member }) => member).filter(lacks);
  return { finding: findingIn(answers, versions.length, decisions.length), versions, lacking };
}

/**
 * Judges whether the members have kept a decision. A majority had saved it before anybody knew of it, and none of them
 * ever drops it, so lag cannot explain a `no`.
 * @param answers for a `no` to count, they must be given after the decision was seen, in an epoch that has not ended.
 */
export function isKept(decision: Proposal, answers: readonly Answer[], voters: number): Verdict['answer'] {
  const votes = answers.filter(({ observes }) => !observes).map(({ held }) => held?.accepted);
  const holding = votes.filter((vote) => vote && sameProposal(vote.proposal, decision)).length;
  const silent = voters - votes.length;
  if (holding >= majority(voters)) return 'yes';
  return holding + silent < majority(voters) ? 'no' : 'unknown';
}

/** The numbers of registers with each serious finding, and of the stores that were not compared. */
type Counts = Readonly<Record<'differences' | 'lost' | 'notCompared', number>>;

/** Judges whether the members agree. One register is evidence against that, and only all stores are evidence for it. */
export function outcomeOf({ differences, lost, notCompared }: Counts): 'agree' | 'differ' | 'incomplete' {
  if (differences > 0 || lost > 0) return 'differ';
  return notCompared === 0 ? 'agree' : 'incomplete';
}

function findingIn(answers: readonly Answer[], versions: number, decisions: number): Finding | undefined {
  if (decisions > 1) return 'differences';
  if (decisions === 1) return versions > 1 ? 'contradicted' : undefined;
  // An observer copies decisions only.
  const isMissing = answers.some(({ observes, held }) => !observes && !held?.accepted);
  return versions > 1 || (versions === 1 && isMissing) ? 'undecided' : undefined;
}

function versionsIn(answers: readonly Answer[], voters: number): Version[] {
  const votes = answers.flatMap(({ member, observes, held }): Vote[] =>
    held?.accepted ? [{ member, observes, decided: held.decided, ...held.accepted }] : [],
  );
  return votes.flatMap((vote) => {
    const same = votes.filter(({ proposal }) => sameProposal(proposal, vote.proposal));
    if (same[0] !== vote) return [];
    return { proposal: vote.proposal, members: same.map(({ member }) => member), isDecided: isChosen(same, voters) };
  });
}

/** A crash can lose the flag "decided", so a quorum at one ballot counts too, as it does for a reader. */
function isChosen(same: readonly Vote[], voters: number): boolean {
  return same.some(({ decided, ballot }) => {
    const atBallot = same.filter((vote) => !vote.observes && sameBallot(vote.ballot, ballot));
    const members = atBallot.map(({ member }) => member);
    return decided || isQuorum(ballot, members, voters);
  });
}
