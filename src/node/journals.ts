import type { Acceptor } from '../core/acceptor.ts';
import type { MemberContext } from '../core/context.ts';
import type { Learner } from '../core/learner.ts';
import type { QuorumReader } from '../core/reader.ts';
import { CatchUp } from '../follow/catch-up.ts';
import { Lister, Survey } from '../follow/lister.ts';
import { JournalPages, peerSource, type Source } from '../follow/source.ts';
import type { Peers } from '../members/peers.ts';
import type { PrefixWatch } from '../members/presence.ts';
import { NO_EPOCH, type Replica } from '../protocol/epochs.ts';
import type { Credentials } from '../protocol/membership.ts';
import type { Decide } from '../protocol/messages.ts';

export interface JournalsParts {
  readonly peers: Peers;
  readonly presence: PrefixWatch;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly reader: QuorumReader;
}

/** The journals that a member reads, its own and those of its peers, and what it reads them for. */
export class Journals {
  /** The journal of this member's own store. */
  readonly own: JournalPages;
  readonly catchUp: CatchUp;
  readonly lister: Lister;
  readonly #context: MemberContext;
  readonly #peers: Peers;

  constructor(context: MemberContext, { peers, presence, acceptor, learner, reader }: JournalsParts) {
    const { store, rules, life } = context;
    this.#context = context;
    this.#peers = peers;
    this.own = new JournalPages(context, acceptor);
    const isLearner = store.identity.epoch === NO_EPOCH;
    const up = () => peers.up();
    const sourceOf = (replica: Replica) => this.#peerSource(replica, isLearner);
    const take = (decides: readonly Decide[]) => {
      learner.learn(decides);
      return acceptor.take(decides);
    };
    const read = reader.read.bind(reader);
    const holds = learner.held.has.bind(learner.held);
    this.catchUp = new CatchUp(context, {
      up,
      sourceOf,
      target: { take, holds, read: isLearner ? undefined : read },
      mayFollow: () => isLearner || (life.state === 'serving' && rules.mayServe(presence.clash !== null)),
    });
    const epoch = () => (isLearner ? peers.followedEpoch : store.identity.epoch);
    const survey = new Survey(context, { epoch, up, sourceOf, take, read });
    this.lister = new Lister(context, { sourceOf: this.sourceOf, survey: () => survey.run(), read });
  }

  stop(): void {
    this.own.stop();
    this.catchUp.stop();
  }

  /** Returns the journal of a store, whichever process runs it. */
  readonly sourceOf = (replica: Replica): Source => {
    if (replica.storeId === this.#context.store.identity.storeId) return (pull, filter) => this.own.read(pull, filter);
    return this.#sourceAt(replica, () => true);
  };

  /** Returns the journal of a peer, for what this member does not know yet. */
  #peerSource(replica: Replica, isLearner: boolean): Source {
    // Nobody admits a learner, nor is admitted by it: the store is enough.
    return this.#sourceAt(replica, (sender) => isLearner || this.#peers.trusts(sender));
  }

  #sourceAt(replica: Replica, isAdmitted: (sender: Credentials) => boolean): Source {
    const { rules } = this.#context;
    return peerSource(this.#context, replica, (sender) =>
      rules.mayFollow(sender.storeId === replica.storeId && isAdmitted(sender)),
    );
  }
}
