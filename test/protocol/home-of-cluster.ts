import type { FastAccept, FastAccepted, Reply } from '../../src/protocol/messages.ts';
import type { Chosen } from '../../src/protocol/proposer.ts';
import { type RegisterState, UNTOUCHED } from '../../src/protocol/register.ts';
import {
  type FastAcceptVote,
  fastAcceptBallot,
  fastAcceptedOf,
  onFastAccepted,
  outcomesOf,
  startFastAccept,
} from '../../src/protocol/round-zero.ts';
import { NAME, proposal } from '../support/paxos.ts';

/** The home of the register in one life after the other: it fast-proposes once in each, what its own store does not hold. */
export class HomeOfCluster {
  readonly #member: string;
  readonly #acceptors: number;
  #incarnation = 1;
  #vote: FastAcceptVote | null = null;

  constructor(member: string, acceptors: number) {
    this.#member = member;
    this.#acceptors = acceptors;
  }

  /** Where the answers to this life's fast accept come to. */
  get inbox(): string {
    return `opening ${this.#incarnation}`;
  }

  /** @param saved what its own store holds of the register. */
  open(saved: RegisterState): FastAccept | null {
    if (this.#vote !== null || !isUntouched(saved)) return null;
    const writes = [{ name: NAME, proposal: proposal(`opened-in-life-${this.#incarnation}`) }];
    const ballot = fastAcceptBallot(this.#member, this.#incarnation);
    const fastAccept: FastAccept = { ballot, number: 1, writes, chosen: [] };
    this.#vote = startFastAccept(fastAccept);
    return fastAccept;
  }

  crash(): void {
    this.#incarnation += 1;
    this.#vote = null;
  }

  /** Counts an answer, and says what was chosen once it is. */
  hear(inbox: string, from: string, reply: Reply): Chosen | null {
    if (this.#vote === null || inbox !== this.inbox) return null;
    this.#vote = onFastAccepted(this.#vote, from, fastAcceptedOf(this.#vote.fastAccept, [reply]) as FastAccepted);
    const [outcome] = outcomesOf(this.#vote, this.#acceptors);
    return outcome?.phase === 'chosen' ? outcome : null;
  }
}

function isUntouched(saved: RegisterState): boolean {
  const { promised, accepted, decided } = saved;
  return promised.member === UNTOUCHED.promised.member && accepted === null && !decided;
}
