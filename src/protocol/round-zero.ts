import { type Ballot, FIRST_ROUND, higherBallot, type MemberId } from './ballot.ts';
import { broken } from './invariant.ts';
import type { Accept, FastAccept, FastAccepted, Reply } from './messages.ts';
import type { Beaten, Chosen } from './proposer.ts';
import { isQuorum } from './quorum.ts';
import type { Decision, RegisterState } from './register.ts';

/*
 * Round 0: phase 2 without a phase 1, for the home alone.
 *
 * Phase 1 finds out what may have been chosen at lower ballots (Paxos Made Simple §2.2). Below (0, home,
 * incarnation) there are only the fast accepts of the home's earlier incarnations. Each quorum of those contains
 * the home's own acceptor. So a register that is missing from the home's store was not chosen by any of them.
 * Nor will it be, because that acceptor takes fast accepts from its own process only. Phase 1 would find nothing.
 */

/** The answers to one fast accept. */
export interface FastAcceptVote {
  readonly fastAccept: FastAccept;
  /** The members that answered. Each accepted every write that it did not refuse. */
  readonly answered: readonly MemberId[];
  readonly refusals: ReadonlyMap<string, WriteRefusals>;
}

/** The refusals of one write. */
interface WriteRefusals {
  readonly by: readonly MemberId[];
  /** The highest ballot that a refusal reported as promised. */
  readonly highest: Ballot;
  /** The decision, if a refusal reported one. */
  readonly decision: Decision | null;
}

/** Returns the one ballot for all fast accepts of one incarnation of the home. */
export function fastAcceptBallot(home: MemberId, incarnation: number): Ballot {
  return { round: FIRST_ROUND - 1, member: home, incarnation };
}

/**
 * Returns whether a member may fast-propose a register, in round 0 or at its floor. It may do so once, and only if its store holds
 * nothing of the register, not even a promise. Ask about the store and about `isFastProposed` at the same moment.
 * @param state the stored state; undefined if there is none.
 * @param isFastProposed whether this incarnation has fast-proposed the register and does not know its vote to be saved yet.
 */
export function mayFastPropose(state: RegisterState | undefined, isFastProposed: boolean): boolean {
  return state === undefined && !isFastProposed;
}

/**
 * Returns whether a fast accept comes from the current process of the home. Two members that both fast-proposed
 * registers in round 0 could get two values chosen.
 */
export function isFromHome(
  { ballot }: Pick<FastAccept, 'ballot'>,
  sender: { readonly member: MemberId; readonly incarnation: number },
  home: MemberId | undefined,
): boolean {
  return sender.member === home && ballot.member === sender.member && ballot.incarnation === sender.incarnation;
}

/**
 * The registers that this incarnation of a member has fast-proposed, until its own acceptor has saved its vote for
 * them. The store does not know them yet. Fast accept one again would give one ballot two proposals.
 */
export class FastProposedNames {
  readonly #unsaved = new Set<string>();

  has(name: string): boolean {
    return this.#unsaved.has(name);
  }

  add({ writes }: Pick<FastAccept, 'writes'>): void {
    for (const { name } of writes) this.#unsaved.add(name);
  }

  /** Forgets the registers of a fast accept, because the store now holds the vote for them. */
  onSaved({ writes }: Pick<FastAccept, 'writes'>): void {
    for (const { name } of writes) this.#unsaved.delete(name);
  }
}

/** Returns the accept requests that a fast accept stands for. */
export function acceptsOf({ ballot, writes }: FastAccept): readonly Accept[] {
  return writes.map(({ name, proposal }) => ({ type: 'accept', name, ballot, proposal }));
}

/**
 * Builds an acceptor's answer to a fast accept from its replies. Silence about a write would mean that it was accepted. So
 * there is no answer if the acceptor did not reply to every write, because it is sealed.
 */
export function fastAcceptedOf({ number, writes }: FastAccept, replies: readonly Reply[]): FastAccepted | undefined {
  return replies.length === writes.length ? { number, refusals: replies.filter(isRefusal) } : undefined;
}

function isRefusal(reply: Reply): reply is FastAccepted['refusals'][number] {
  if (reply.type === 'promised' || reply.type === 'held') broken(`An accept was answered with ${reply.type}`);
  return reply.type !== 'accepted';
}

export function startFastAccept(fastAccept: FastAccept): FastAcceptVote {
  return { fastAccept, answered: [], refusals: new Map() };
}

/** Counts the answer of one member. Ignores a second answer of the same member, and an answer to another fast accept. */
export function onFastAccepted(
  vote: FastAcceptVote,
  from: MemberId,
  { number, refusals }: FastAccepted,
): FastAcceptVote {
  if (number !== vote.fastAccept.number || vote.answered.includes(from)) return vote;
  const refusalsSoFar = new Map(vote.refusals);
  for (const refusal of refusals) {
    const earlier = refusalsSoFar.get(refusal.name) ?? { by: [], highest: vote.fastAccept.ballot, decision: null };
    const by = [...earlier.by, from];
    const decision = refusal.type === 'decided' ? refusal.decision : earlier.decision;
    // A retired name counts as a rejection. The round that follows finds out why.
    const highest = refusal.type === 'rejected' ? higherBallot(earlier.highest, refusal.promised) : earlier.highest;
    refusalsSoFar.set(refusal.name, { by, highest, decision });
  }
  return { ...vote, answered: [...vote.answered, from], refusals: refusalsSoFar };
}

/**
 * Returns whether the fast accept is settled: a majority has answered, in round 0 with the home. More answers might still
 * win a write that was refused, but the members that are missing may be dead.
 */
export function isFastAcceptSettled({ fastAccept, answered }: FastAcceptVote, members: number): boolean {
  return isQuorum(fastAccept.ballot, answered, members);
}

/**
 * Returns the outcome of each write, in the order of the fast accept. A write that was not chosen
 * continues in a round above `highest`.
 */
export function outcomesOf(vote: FastAcceptVote, members: number): readonly (Chosen | Beaten)[] {
  const { ballot, writes } = vote.fastAccept;
  const unopposed = isQuorum(ballot, vote.answered, members);
  return writes.map(({ name, proposal }): Chosen | Beaten => {
    const refusal = vote.refusals.get(name);
    if (refusal?.decision) return { phase: 'chosen', name, decision: refusal.decision, isCounted: false };
    const isChosen = refusal === undefined ? unopposed : isQuorum(ballot, acceptorsOf(vote, refusal), members);
    if (isChosen) return { phase: 'chosen', name, decision: { ballot, proposal }, isCounted: true };
    return { phase: 'beaten', name, ballot, highest: refusal?.highest ?? ballot };
  });
}

/** Returns whether every write of a fast accept was chosen by it. Then its number is enough to report them all. */
export function isWhole(outcomes: readonly (Chosen | Beaten)[]): boolean {
  return outcomes.every((outcome) => outcome.phase === 'chosen' && outcome.isCounted);
}

function acceptorsOf({ answered }: FastAcceptVote, { by }: WriteRefusals): readonly MemberId[] {
  return answered.filter((member) => !by.includes(member));
}
