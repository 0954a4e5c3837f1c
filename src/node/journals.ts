import type { MemberId } from '../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../protocol/epochs.ts';
import type { Reserve } from '../protocol/floor.ts';
import type { Credentials } from '../protocol/membership.ts';
import type { Decide } from '../protocol/messages.ts';
import type { Peers } from './cluster/peers.ts';
import type { PrefixWatch } from './cluster/presence.ts';
import { CatchUp } from './follow/catch-up.ts';
import type { QuorumRead } from './follow/copy.ts';
import { takeFirstRules } from './follow/first-rules.ts';
import { FloorJournals } from './follow/floor-journals.ts';
import { JournalPages } from './follow/journal-pages.ts';
import { Link } from './follow/link.ts';
import { type CountedJournals, ListBarrier } from './follow/lists/list-barrier.ts';
import { Lister } from './follow/lists/lister.ts';
import { ServingPeers } from './follow/lists/serving-peers.ts';
import { ReadWindow } from './follow/read-window.ts';
import { withRulesFirst } from './follow/retired-source.ts';
import { peerSource, type Source } from './follow/source.ts';
import type { Acceptor } from './roles/acceptor/acceptor.ts';
import type { MemberContext } from './roles/context.ts';
import type { Learner } from './roles/learner.ts';
import type { QuorumReader } from './roles/reader/reader.ts';

export interface JournalsParts {
  readonly peers: Peers;
  readonly presence: PrefixWatch;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly reader: QuorumReader;
}

/** The journals that a member reads, its own and those of its peers, and the parts that read them. */
export class Journals {
  /** The journal of this member's own store. */
  readonly own: JournalPages;
  readonly catchUp: CatchUp;
  readonly forFloor: FloorJournals;
  readonly lister: Lister;
  readonly readWindow: ReadWindow;
  /** See `takeFirstRules`. */
  readonly takeFirstRules: (onDone: () => void) => void;
  readonly #context: MemberContext;
  readonly #peers: Peers;
  readonly #take: (decides: readonly Decide[]) => Promise<void>;
  readonly #links = new Map<MemberId, Link>();

  constructor(context: MemberContext, { peers, presence, acceptor, learner, reader }: JournalsParts) {
    const { store, rules, life } = context;
    this.#context = context;
    this.#peers = peers;
    this.own = new JournalPages(context, acceptor);
    const isNonVoter = store.identity.epoch === NO_EPOCH;
    const up = () => peers.up();
    const sourceOf = (replica: Replica) => this.#peerSource(replica, isNonVoter);
    const take = (decides: readonly Decide[]) => {
      context.announcer?.onFound(decides);
      learner.learn(decides);
      return acceptor.take(decides);
    };
    this.#take = take;
    const read = reader.read.bind(reader);
    const window = new ReadWindow(context);
    this.readWindow = window;
    // Sealed members answer no read of an undecided register. It stays undecided, and is reported with the seal.
    const readUnlessSealed: QuorumRead = (name, done) =>
      store.isSealed ? done({ outcome: 'empty' }) : read(name, done);
    const holds = learner.held.has.bind(learner.held);
    this.catchUp = new CatchUp(context, {
      up,
      sourceOf,
      linkTo: this.linkTo,
      target: isNonVoter ? { take, holds } : { take, holds, read: readUnlessSealed, window },
      mayFollow: () => isNonVoter || (life.state === 'serving' && rules.mayServe(presence.clash !== null)),
    });
    const reserve = (requests: readonly Reserve[]) => acceptor.take(requests);
    this.forFloor = new FloorJournals(context, { sourceOf, follows: () => this.catchUp.follows, take, reserve });
    const epoch = () => (isNonVoter ? peers.followedEpoch : store.identity.epoch);
    this.takeFirstRules = (onDone) => takeFirstRules(context, { up, sourceOf, epoch }, onDone);
    const follows = () => this.catchUp.follows;
    const counted = context.isObserver ? this.#servingJournals(presence) : { up, sourceOf };
    const barrier = new ListBarrier(context, { epoch, ...counted, take, read, window, follows });
    this.lister = new Lister({ store, clock: context.clock, barrier, read, window });
  }

  /** Returns the journal of a store, whichever process runs it. */
  readonly sourceOf = (replica: Replica): Source => {
    if (replica.storeId === this.#context.store.identity.storeId) return (pull, filter) => this.own.read(pull, filter);
    return this.#sourceAt(replica, () => true);
  };

  /** Returns the journal of a store, which must be this member's own or that of an admitted process. */
  readonly admittedSourceOf = (replica: Replica): Source =>
    replica.storeId === this.#context.store.identity.storeId
      ? this.sourceOf(replica)
      : this.#peerSource(replica, false);

  readonly linkTo = (member: MemberId): Link => {
    const link = this.#links.get(member) ?? new Link(this.#context);
    this.#links.set(member, link);
    return link;
  };

  /** Returns the journals that count for the lists of an observer: see `ServingPeers`. */
  #servingJournals(presence: PrefixWatch): CountedJournals {
    const serving = new ServingPeers(this.#context, (replica, commits) => this.catchUp.rewind(replica, commits));
    presence.onAnnounced = (message) => serving.hear(message);
    return {
      up: () => this.#peers.up(),
      sessionOf: (member) => serving.sessionOf(member),
      sourceOf: (replica) => {
        const session = serving.sessionOf(replica.member);
        return this.#sourceAt(replica, (sender) => sender.session === session);
      },
    };
  }

  /** Returns the journal of a peer. A voter accepts its pages only from the admitted process. */
  #peerSource(replica: Replica, isNonVoter: boolean): Source {
    // A store without a vote takes no part in admission. It copies only decisions, which are true in any copy.
    return this.#sourceAt(replica, (sender) => isNonVoter || this.#peers.trusts(sender));
  }

  #sourceAt(replica: Replica, isAdmitted: (sender: Credentials) => boolean): Source {
    const { rules } = this.#context;
    const isWanted = (sender: Credentials) => rules.mayFollow(sender.storeId === replica.storeId && isAdmitted(sender));
    const source = peerSource(this.#context, replica, isWanted, this.linkTo(replica.member));
    return withRulesFirst(this.#context, source, this.#take);
  }
}
