import type { MemberId } from '../../src/protocol/ballot.ts';
import { type Learned, OpeningLearner } from '../../src/protocol/learner.ts';
import type { Opened, Opening } from '../../src/protocol/messages.ts';

/* Planted mistakes of a member that counts the votes on the openings of another. */

type At = Pick<Opening, 'ballot'>;

/** Takes an opening for the vote of its sender. */
export class OpeningAsVote extends OpeningLearner {
  override onVote(of: At, from: MemberId, opened: Opened, members: number): Learned {
    const assumed = super.onVote(of, of.ballot.member, { ...opened, refusals: [] }, members);
    return assumed.decides.length > 0 ? assumed : super.onVote(of, from, opened, members);
  }
}

/** Counts the vote of the sender for all writes, also for those that its acceptor has rejected. */
export class WholeVote extends OpeningLearner {
  override onVote(of: At, from: MemberId, opened: Opened, members: number): Learned {
    return super.onVote(of, from, from === of.ballot.member ? { ...opened, refusals: [] } : opened, members);
  }
}

/** Counts a vote for the latest opening with its number, whatever its ballot. */
export class VoteOfAnyBallot extends OpeningLearner {
  #latest: At | undefined;

  override onOpening(opening: Opening): void {
    this.#latest = opening;
    super.onOpening(opening);
  }

  override onVote(of: At, from: MemberId, opened: Opened, members: number): Learned {
    return super.onVote(this.#latest ?? of, from, opened, members);
  }
}
