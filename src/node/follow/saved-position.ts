import type { Follows, Store } from '../../common/ports.ts';
import type { Replica } from '../../protocol/epochs.ts';
import type { FollowerOptions, JournalFollower } from './follower.ts';
import { followedBy, followsOf } from './source.ts';

/** The most undecided registers that a position lists. Those of all peers have to fit into one message. */
const UNDECIDED_LISTED_MAX = 256;

/**
 * The position of this store in the journal of a peer, as it is kept across restarts and epochs. It lists the undecided
 * registers that it has passed, so that an abandoned write does not hold it back.
 */
export class SavedPosition {
  readonly #store: Store;
  readonly #replica: Replica;
  #isClosed = false;

  constructor(store: Store, replica: Replica) {
    this.#store = store;
    this.#replica = replica;
  }

  /** The options with which a follower continues here. */
  get start(): Pick<FollowerOptions, 'after' | 'undecided' | 'settledCommit'> {
    const { commit, undecided } = followsOf(this.#store, this.#replica);
    return { after: { commit, skip: 0 }, undecided, settledCommit: followedBy(this.#store, this.#replica) };
  }

  /** Returns the position of a follower. With too many undecided registers, it lies before the first of them. */
  of({ commit, undecided, settledCommit }: JournalFollower): Follows {
    const { storeId } = this.#replica;
    const isListed = undecided.length <= UNDECIDED_LISTED_MAX;
    return isListed ? { storeId, commit, undecided } : { storeId, commit: settledCommit, undecided: [] };
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Saves the position of a follower if it has advanced. */
  save(follower: JournalFollower): void {
    if (this.#isClosed) return;
    const { storeId, ...further } = this.of(follower);
    const commit = follower.settledCommit;
    const saved = followsOf(this.#store, this.#replica);
    if (commit <= followedBy(this.#store, this.#replica) && further.commit <= saved.commit) return;
    this.#store.noteFollowed(this.#replica.member, { storeId, commit, ...(further.commit > commit && { further }) });
  }
}
