import { type Ballot, compareBallots, higherBallot, sameBallot } from './ballot.ts';
import { broken, unreachable } from './invariant.ts';
import type { Accept, Decide, Prepare, Query, Reply, Request } from './messages.ts';
import { type Change, type Decision, type RegisterState, sameProposal, UNTOUCHED } from './register.ts';

/**
 * The new state of a register, and the reply. Where `state` is not the object that was passed in, save
 * it before you send `reply`. Paxos Made Simple §2.5: an acceptor records its intended response in
 * stable storage before it sends it.
 */
export interface Verdict {
  readonly state: RegisterState;
  /** Null for a decide, which is not answered. */
  readonly reply: Reply | null;
}

/** Applies one request to the state of one register. Pure: the same state and request always give the same verdict. */
export function onRequest(state: RegisterState, request: Request): Verdict {
  switch (request.type) {
    case 'prepare':
      return onPrepare(state, request);
    case 'accept':
      return onAccept(state, request);
    case 'query':
      return onQuery(state, request);
    case 'decide':
      return onDecide(state, request);
    default:
      return unreachable(request);
  }
}

/**
 * Phase 1b (Paxos Made Simple §2.2). Answers a prepare above every ballot answered so far. The reply
 * promises to accept nothing lower, and reports the accepted proposal of the highest ballot.
 */
export function onPrepare(state: RegisterState, { name, ballot }: Prepare): Verdict {
  if (state.decided) return answerDecided(state, name);
  if (compareBallots(ballot, state.promised) <= 0) return reject(state, name, ballot);
  return {
    state: { ...state, promised: ballot },
    reply: { type: 'promised', name, ballot, accepted: state.accepted },
  };
}

/**
 * Phase 2b (Paxos Made Simple §2.2). Accepts a proposal unless a higher ballot was promised. Accepting at a
 * ballot also promises it, so that every later prepare above it is told of the proposal.
 */
export function onAccept(state: RegisterState, { name, ballot, proposal }: Accept): Verdict {
  if (state.decided) return answerDecided(state, name);
  if (compareBallots(ballot, state.promised) < 0) return reject(state, name, ballot);
  if (state.accepted !== null && sameBallot(state.accepted.ballot, ballot)) {
    // §2.2: a ballot carries one proposal. Accept a duplicate again, and reject a second proposal.
    return sameProposal(state.accepted.proposal, proposal)
      ? { state, reply: { type: 'accepted', name, ballot } }
      : reject(state, name, ballot);
  }
  if (state.accepted !== null && compareBallots(state.accepted.ballot, ballot) >= 0) {
    broken(`Register ${name}: accepted at a ballot above the promised one`);
  }
  return {
    state: { promised: ballot, accepted: { ballot, proposal }, decided: false },
    reply: { type: 'accepted', name, ballot },
  };
}

/** Reports the accepted proposal. It promises nothing and changes nothing, so there is nothing to save. */
export function onQuery(state: RegisterState, { name }: Query): Verdict {
  if (state.decided) return answerDecided(state, name);
  return { state, reply: { type: 'held', name, accepted: state.accepted } };
}

/**
 * Learns that a proposal was chosen (Paxos Made Simple §2.3). From then on the register answers every
 * request with the decision. A chosen value never changes, so no higher ballot can bring another one.
 */
export function onDecide(state: RegisterState, { name, decision }: Decide): Verdict {
  if (state.decided) {
    assertSameDecision(name, heldDecision(state, name), decision);
    return { state, reply: null };
  }
  return {
    state: { promised: higherBallot(state.promised, decision.ballot), accepted: decision, decided: true },
    reply: null,
  };
}

/** Asserts agreement: a register is never decided with two different proposals. */
export function assertSameDecision(name: string, one: Decision, other: Decision): void {
  if (!sameProposal(one.proposal, other.proposal)) {
    broken(`Register ${name}: decided twice, with two different proposals`);
  }
}

function reject(state: RegisterState, name: string, ballot: Ballot): Verdict {
  return { state, reply: { type: 'rejected', name, ballot, promised: state.promised } };
}

function answerDecided(state: RegisterState, name: string): Verdict {
  return { state, reply: { type: 'decided', name, decision: heldDecision(state, name) } };
}

function heldDecision(state: RegisterState, name: string): Decision {
  if (state.accepted === null) broken(`Register ${name}: decided, yet holds no proposal`);
  return state.accepted;
}

/**
 * The effects of a batch of messages, in the order in which they must happen. Paxos Made Simple §2.5: an acceptor
 * records its response in stable storage before it sends it.
 */
export interface Ready {
  /** The registers that changed. They are saved in one commit. */
  readonly save: readonly Change[];
  /** The replies to each message, in the order of the messages. None may be sent before `save` is on disk. */
  readonly answer: readonly (readonly Reply[])[];
}

/** Returns whether the answers may be sent: the changes are on disk, or there are none. */
export function maySend({ save }: Pick<Ready, 'save'>, isSaved: boolean): boolean {
  return isSaved || save.length === 0;
}

/**
 * Applies a batch of messages, each about many registers. Requests are applied in order, so a batch gives
 * the same states and replies as its requests one by one. Only the save is shared.
 * @param states the saved states. A register that is missing is untouched.
 * @param answers the rule of the acceptor.
 */
export function onBatch<One extends { readonly name: string } = Request>(
  states: ReadonlyMap<string, RegisterState>,
  messages: readonly (readonly One[])[],
  answers: (state: RegisterState, request: One) => Verdict,
): Ready {
  const after = new Map<string, RegisterState>();
  const answer = messages.map((requests) => {
    const replies: Reply[] = [];
    for (const request of requests) {
      const old = after.get(request.name) ?? states.get(request.name) ?? UNTOUCHED;
      const { state, reply } = answers(old, request);
      if (state !== old) after.set(request.name, state);
      if (reply !== null) replies.push(reply);
    }
    return replies;
  });
  const save = Array.from(after, ([name, state]) => ({ name, before: states.get(name) ?? UNTOUCHED, after: state }));
  return { save, answer };
}
