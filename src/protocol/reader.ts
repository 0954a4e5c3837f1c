import { assertSameDecision } from './acceptor.ts';
import type { MemberId } from './ballot.ts';
import { broken } from './invariant.ts';
import type { Reply } from './messages.ts';
import { isQuorum, majority } from './quorum.ts';
import { type Accepted, type Decision, sameAccepted } from './register.ts';

interface QueryAnswer {
  readonly from: MemberId;
  readonly accepted: Accepted | null;
}

/** The inquiry of a reader about one register, with the answers so far. */
export interface Inquiry {
  readonly name: string;
  readonly answers: readonly QueryAnswer[];
  /** The decision, once a member has reported it. */
  readonly decision: Decision | null;
  /** Set once a member has reported that the name is retired. */
  readonly isRetired?: true;
}

/**
 * The result of an inquiry. `divided` means that a majority answered, something was accepted, and no
 * answer shows it to be chosen. More answers may settle it. Otherwise a proposer must finish the
 * register (Paxos Made Simple §2.3).
 */
export type Finding =
  | { readonly type: 'pending' }
  | { readonly type: 'divided' }
  | { readonly type: 'empty' }
  | { readonly type: 'retired' }
  | { readonly type: 'decided'; readonly decision: Decision };

export function startInquiry(name: string): Inquiry {
  return { name, answers: [], decision: null };
}

/**
 * Returns whether "empty" is a valid answer for a reader. The round that found nothing must have begun after
 * the reader joined: two majorities share a member, and that member must have promised after the read began.
 * @param joinedAt the number of rounds of the register that had begun when the reader joined.
 * @param rounds the number that have begun by now.
 */
export function mayAnswerEmpty(joinedAt: number, rounds: number): boolean {
  return joinedAt < rounds;
}

/**
 * Returns whether a reader may join an inquiry. It may only before the query is sent, because an answer
 * must not be older than the read.
 */
export function mayJoin(isSent: boolean): boolean {
  return !isSent;
}

/**
 * Counts the answer of one member. Ignores a second answer of the same member, and a reply
 * that does not answer a query.
 */
export function onAnswer(inquiry: Inquiry, from: MemberId, reply: Reply): Inquiry {
  if (inquiry.name !== reply.name) broken(`A reply about ${reply.name} was counted for ${inquiry.name}`);
  if (reply.type === 'decided') {
    if (inquiry.decision === null) return { ...inquiry, decision: reply.decision };
    assertSameDecision(inquiry.name, inquiry.decision, reply.decision);
    return inquiry;
  }
  if (reply.type === 'retired') return { ...inquiry, isRetired: true };
  if (reply.type !== 'held' || inquiry.answers.some((answer) => answer.from === from)) return inquiry;
  return { ...inquiry, answers: [...inquiry.answers, { from, accepted: reply.accepted }] };
}

/**
 * Evaluates the answers. Any two majorities share a member (Paxos Made Simple §2.2). So if a majority has
 * accepted nothing, nothing was chosen before the first of them answered. If a quorum has accepted a
 * proposal at one ballot, that proposal is chosen.
 */
export function findingOf({ answers, decision, isRetired }: Inquiry, members: number): Finding {
  if (isRetired) return { type: 'retired' };
  if (decision !== null) return { type: 'decided', decision };
  const quorum = majority(members);
  if (answers.filter(({ accepted }) => accepted === null).length >= quorum) return { type: 'empty' };
  for (const { accepted } of answers) {
    if (accepted === null) continue;
    const same = answers.filter((other) => other.accepted !== null && sameAccepted(other.accepted, accepted));
    const holders = same.map(({ from }) => from);
    if (isQuorum(accepted.ballot, holders, members)) return { type: 'decided', decision: accepted };
  }
  return { type: answers.length >= quorum ? 'divided' : 'pending' };
}
