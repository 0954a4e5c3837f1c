import type { MemberId } from '../../src/protocol/ballot.ts';
import { FastAcceptLearner, type Learned } from '../../src/protocol/learner.ts';
import type { FastAccept, FastAccepted } from '../../src/protocol/messages.ts';

/* Seeded bugs of a member that counts the votes on the fast accepts of another. */

type At = Pick<FastAccept, 'ballot'>;

/** Takes a fast accept for the vote of its sender. */
export class FastAcceptAsVote extends FastAcceptLearner {
  override onVote(of: At, from: MemberId, fastAccepted: FastAccepted, members: number): Learned {
    const assumed = super.onVote(of, of.ballot.member, { ...fastAccepted, refusals: [] }, members);
    return assumed.decides.length > 0 ? assumed : super.onVote(of, from, fastAccepted, members);
  }
}

/** Counts the vote of the sender for all writes, also for those that its acceptor has rejected. */
export class WholeVote extends FastAcceptLearner {
  override onVote(of: At, from: MemberId, fastAccepted: FastAccepted, members: number): Learned {
    return super.onVote(
      of,
      from,
      from === of.ballot.member ? { ...fastAccepted, refusals: [] } : fastAccepted,
      members,
    );
  }
}

/** Counts a vote for the latest fast accept with its number, whatever its ballot. */
export class VoteOfAnyBallot extends FastAcceptLearner {
  #latest: At | undefined;

  override onFastAccept(fastAccept: FastAccept): void {
    this.#latest = fastAccept;
    super.onFastAccept(fastAccept);
  }

  override onVote(of: At, from: MemberId, fastAccepted: FastAccepted, members: number): Learned {
    return super.onVote(this.#latest ?? of, from, fastAccepted, members);
  }
}
