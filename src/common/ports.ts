import type { Ballot, MemberId } from '../protocol/ballot.ts';
import type { Epoch } from '../protocol/epochs.ts';
import type { FloorReport } from '../protocol/floor.ts';
import type { Credentials, Heartbeat, PeerRecord, Refusal } from '../protocol/membership.ts';
import type { Decide, FastAccept, FastAccepted, Reply, Request, Write } from '../protocol/messages.ts';
import type { RegionReport } from '../protocol/passing.ts';
import type { Change, Decision, Proposal, RegisterState } from '../protocol/register.ts';
import type { Retired } from '../protocol/retirement.ts';
import type { ReadResult, WriteResult } from './contract/outcomes.ts';
import type { Erasure, HomeLag } from './contract/status.ts';
import type { Pull, Pulled } from './formats/journal.ts';
import type { Point } from './points.ts';

/*
 * The ports of a member. The main ones are a transport, a store, a clock and randomness. The simulation replaces these,
 * and the `Machine` of `node/assemble.ts`.
 */

/** A message between members. Its body is parsed, but its sender is not checked yet. */
export type PeerMessage =
  | { readonly type: 'requests'; readonly sender: Credentials; readonly requests: readonly Request[] }
  | { readonly type: 'replies'; readonly sender: Credentials; readonly replies: readonly Reply[] }
  /** `awaited` lists the members that should answer at once; all members if empty. The others may answer later. */
  | {
      readonly type: 'fast-accept';
      readonly sender: Credentials;
      readonly fastAccept: FastAccept;
      readonly awaited: readonly MemberId[];
      /** The members that count the votes too, if any: see `protocol/passing.ts`. */
      readonly forwarders?: readonly MemberId[] | undefined;
    }
  | { readonly type: 'fast-accepted'; readonly sender: Credentials; readonly fastAccepted: FastAccepted }
  /** Asks the member that fast-proposes to carry out writes. `replies` answer it: see `takePassedWrites`. */
  | { readonly type: 'pass'; readonly sender: Credentials; readonly writes: readonly Write[] }
  /** Gives a forwarder the sender's answer to the fast accept with this ballot. It is on disk. */
  | {
      readonly type: 'vote';
      readonly sender: Credentials;
      readonly ballot: Ballot;
      readonly fastAccepted: FastAccepted;
    }
  /** Asks one member about its region, and answers that. */
  | { readonly type: 'region'; readonly sender: Credentials; readonly report: RegionReport }
  /** Asks the members to raise their floors to a ballot. A `floor` answers it. */
  | { readonly type: 'raise'; readonly sender: Credentials; readonly ballot: Ballot }
  | { readonly type: 'floor'; readonly sender: Credentials; readonly report: FloorReport }
  /** Asks one member whether the clients' writes are taken. A `charge` answers it. See `HomeWatch` for the lag. */
  | { readonly type: 'probe'; readonly sender: Credentials; readonly homeLag?: HomeLag | undefined }
  /**
   * Reports whether the sender, or a member ahead of it, takes the writes. When a member stops taking
   * them, its successor answers.
   */
  | { readonly type: 'charge'; readonly sender: Credentials; readonly hasWriter: boolean }
  /** Asks the members of an epoch to seal their stores, because the next epoch is about to be chosen. */
  | { readonly type: 'seal'; readonly sender: Credentials; readonly epoch: number }
  /** Reports that the sender's store is sealed, and how far it had followed the others. */
  | { readonly type: 'sealed'; readonly sender: Credentials; readonly follows: readonly Follows[] }
  /** Answers the heartbeat of a process of an earlier epoch with the epoch in which the sender votes. */
  | { readonly type: 'moved'; readonly sender: Credentials; readonly epoch: Epoch }
  | { readonly type: 'heartbeat'; readonly sender: Credentials; readonly heartbeat: Heartbeat }
  | { readonly type: 'welcome'; readonly sender: Credentials; readonly heartbeat: Heartbeat }
  | { readonly type: 'refusal'; readonly sender: Credentials; readonly refusal: Refusal }
  | Pulled
  | Presence;

/** A message that a member receives. Tools pull its journal too, so a `pull` has no sender. */
export type Received = PeerMessage | Pull;

/** Announces a process to every process on its prefix, including those of other clusters. */
export interface Presence {
  readonly type: 'presence';
  readonly sender: Credentials;
  readonly heartbeat: Heartbeat;
  readonly stage: Stage;
}

/** The stage of a process: not yet taking requests, taking them, or never again. */
export type Stage = 'joining' | 'serving' | 'left';

/** Answers a message, any number of times. Has no effect for a message that was sent with `tell`. */
export type Respond = (answer: PeerMessage) => void;

/**
 * Carries messages between members. It may lose, delay, duplicate and reorder them, but never alter them.
 * One message reaches all other members of the cluster.
 */
export interface Transport {
  /** The largest payload that it can carry at present, in bytes. */
  readonly payloadBytesMax: number;
  /** Whether NATS is known to deny what members send each other. The denial has been reported by then. */
  readonly isDenied?: boolean;
  /** The name of the NATS cluster that it is connected to at present, if that has one. */
  readonly region?: string | undefined;
  /** The version of the NATS server that it is connected to at present. */
  readonly serverVersion?: string | undefined;
  /** Whether NATS was seen to give one request to two members. */
  readonly hasDuplicates?: boolean;
  /** Starts to receive the messages of other members. Called once. */
  serve(handler: (message: Received, respond: Respond) => void): void;
  /** Sends a message to one member, or to all others. They do not answer it. */
  tell(message: PeerMessage, to?: MemberId): void;
  /**
   * Sends a message to all other members. Each may answer with any number of messages.
   * @returns a function that stops listening for answers. Call it when no more are needed.
   */
  ask(message: PeerMessage, onAnswer: (answer: PeerMessage) => void): () => void;
  /**
   * Sends a message to one member; otherwise like `ask`.
   * @param onNobody called if the member is certainly not there. It may be absent without this call.
   */
  askOne(to: MemberId, message: Received, onAnswer: (answer: PeerMessage) => void, onNobody: () => void): () => void;
  /**
   * Sends a message to every process on the prefix, including other clusters and this process; otherwise
   * like `ask`.
   */
  announce(message: Presence, onAnswer: (answer: PeerMessage) => void): () => void;
}

/** The identity of a store and its member. */
export interface Identity {
  readonly cluster: string;
  readonly member: MemberId;
  /** The members of the epoch, in the order in which they take charge of the writes: the first is the home. */
  readonly members: readonly MemberId[];
  /** The epoch in which this store votes. See `protocol/epochs.ts`. */
  readonly epoch: number;
  readonly storeId: string;
  /** The number of this start. Raised on disk before the store is opened for use. */
  readonly incarnation: number;
}

/** A part of the journal, as the names of the registers that it saved. */
export interface JournalPage {
  /** The last commit that the page includes. */
  readonly upTo: number;
  /** A register appears again for each commit that saved it. */
  readonly names: readonly string[];
}

/** A request for the next names in a store that match a pattern. */
export interface NameRange {
  readonly pattern: string;
  /** The name to continue after, or the empty string for the beginning. */
  readonly after: string;
  /** The most names to return: 1 or more. */
  readonly count: number;
}

/** All names of a range up to and including `next`, in the order of their bytes and each once. */
export interface NamePage {
  /** `isDecided` is true only for a decided register. False tells nothing. */
  readonly names: readonly { readonly name: string; readonly isDecided: boolean }[];
  /** The `after` of the next page: the same one while the store builds its index. Undefined at the end. */
  readonly next: string | undefined;
  /** Why the store cannot build its index at present, if it cannot. */
  readonly problem?: string | undefined;
}

/** How far a store has followed the journal of a peer: it has every decision of the commits up to this one. */
export interface Followed {
  /** The peer's store. Another one has another journal. */
  readonly storeId: string;
  readonly commit: number;
  /** A later position, past some undecided registers. Without it, following continues at `commit`. */
  readonly further?: Omit<Follows, 'storeId'>;
}

/** The position of a store in another one's journal. It has every decision up to there, except undecided registers. */
export interface Follows extends Omit<Followed, 'further'> {
  /** Registers up to that commit that were not decided when they were read. */
  readonly undecided: readonly string[];
}

/**
 * The durable memory of a member. Any rejection is final, and the member stops: after a failed save nobody
 * knows what is on disk, so no answer may depend on it. The one exception is a `DamagedBlockError` from `loadForCopy`,
 * `savedAfter` or `namesAfter`: only that call has failed.
 */
export interface Store {
  readonly identity: Identity;
  /** The number of commits since the store was made. `Credentials.commits` reports it. */
  readonly commits: number;
  /** The number of clients' registers with a saved state. Not every member holds the registers of epochs. */
  readonly registers: number;
  /**
   * The rules of retirement in the entries that this store has saved as decided, up to the first one that it lacks. They
   * are applied once the entry is on disk and before its `save` resolves, and before a store is opened for use. From then
   * on the store may erase the registers that they cover: it may or may not return those, and ignores marks for them.
   */
  readonly retired: Retired;
  /** How far it has erased them. */
  readonly erasure: Erasure;
  /**
   * One sentence that names the file and the first damage found in its journal; undefined while none is known. The store
   * goes on working, except for what needs the damaged block, and must be replaced.
   *
   * A scan in the background or any read may set it, without an event, so poll it. It never changes afterwards. After a
   * restart it is undefined for a few seconds, until the scan has read that block again.
   */
  readonly damage: string | undefined;
  /** The peers that this store remembers. */
  readonly peers: ReadonlyMap<MemberId, PeerRecord>;
  /** Whether this store may vote, because enough other members remember it. See `enrolmentQuorum`. */
  readonly enrolled: boolean;
  /** Marks the store as enrolled. Resolves once that is on disk. */
  enrol(): Promise<void>;
  /** Whether this store votes in its epoch no more. */
  readonly isSealed: boolean;
  /** Seals the store. Resolves once that is on disk, and all that was saved before it. */
  seal(): Promise<void>;
  /**
   * Moves the store to a later epoch, in which it votes from then on, and begins a new incarnation. `identity` and
   * `isSealed` are those of the epoch once this resolves, and `peers` has its members. With `NO_EPOCH` a store without a vote meets other
   * members, and stays without one.
   */
  enter(epoch: Epoch): Promise<void>;
  /**
   * Returns the decision of a register if it is in memory. Undefined tells nothing: the
   * register may still be decided.
   */
  recall(name: string): Decision | undefined;
  /** Guesses from memory whether a register is decided. It may be wrong either way, so no answer may rest on it. */
  seemsDecided?(name: string): boolean;
  /**
   * Returns the same as `load` if that is possible without waiting, and undefined otherwise. Most writes
   * are to registers that nobody has written before, and those are known at once.
   */
  find(names: readonly string[]): ReadonlyMap<string, RegisterState> | undefined;
  /**
   * Loads the states of registers. A name that is missing from the result is untouched.
   * @param onProgress may be called whenever the disk has delivered a part.
   */
  load(names: readonly string[], onProgress?: () => void): Promise<ReadonlyMap<string, RegisterState>>;
  /** Loads states like `load`, for work that another member can do instead. A damaged block fails only this call. */
  loadForCopy(names: readonly string[], onProgress?: () => void): Promise<ReadonlyMap<string, RegisterState>>;
  /**
   * Lists the registers that were saved after a commit, in the order of the journal and one page at a time.
   * `load` has their latest states. At the end of the journal, `upTo` is that commit and there are no names.
   * Erased registers may be missing, so other pages can be empty too.
   * @param last the last commit that a page may include; the end of the journal unless given.
   */
  savedAfter(commit: number, last?: number): Promise<JournalPage>;
  /**
   * Lists the names of the clients' registers that were ever saved, whatever their states are now, one page at a time.
   * A page covers all commits that were on disk at the call. It may be short or empty before the end.
   */
  namesAfter(range: NameRange): Promise<NamePage>;
  /**
   * Lists the registers with an accepted proposal that this store does not know to be chosen, including those whose mark
   * a crash has lost. It covers all saves before the call, and leaves retired registers out. The cost follows their number.
   */
  listUndecided(): Promise<readonly string[]>;
  /** How far it has followed its peers' journals. After a start it may be less: a crash may lose the last notes. */
  readonly followed: ReadonlyMap<MemberId, Followed>;
  /** Notes how far it has followed a peer's journal. Costs no commit. */
  noteFollowed(member: MemberId, followed: Followed): void;
  /** Saves all changes or none. Resolves once they are on disk. */
  save(changes: readonly Change[]): Promise<void>;
  /**
   * Marks registers as decided. Call it only for registers with a proposal that this store has saved
   * and that was then chosen; whatever it accepts later is the same proposal. A mark costs no
   * commit, and may be lost in a crash.
   */
  markDecided(names: readonly string[]): void;
  /** Saves the record of a peer. Resolves once it is on disk. */
  savePeer(member: MemberId, record: PeerRecord): Promise<void>;
  /** Notes a higher commit count of a peer. The next `save` writes it along, at no extra cost. */
  notePeerCommits(member: MemberId, commits: number): void;
  /**
   * Writes the noted counts of peers. Resolves once they are on disk. Costs a commit only if no `save` has
   * written them.
   */
  flushPeers(): Promise<void>;
  /** Closes the store, and writes the noted counts of peers first. */
  close(): Promise<void>;
}

/** A monotonic clock in milliseconds, with timers. XState's machines use it too. */
export interface Clock {
  now(): number;
  // biome-ignore lint/suspicious/noExplicitAny: the handle is the clock's own business, as in XState's Clock.
  setTimeout(callback: (...args: any[]) => void, delayMs: number): any;
  // biome-ignore lint/suspicious/noExplicitAny: as above.
  clearTimeout(handle: any): void;
}

/** Returns a number from 0 up to, but not including, 1. */
export type Random = () => number;

/** Passes a read to a member that serves. It answers once; with `unavailable` if no member could in time. */
export type PassOn = (name: string, done: (result: ReadResult) => void) => void;

/** Lets a member leave the clients' reads to the others, while it cannot reach a majority of their epoch. */
export interface ReadRouting {
  /** Starts or stops receiving reads. */
  takeReads(takes: boolean): void;
  /** Gets a read answered that has arrived already. */
  readonly passOn: PassOn;
}

/** Hears how a member learns of decisions, and publishes those that may not have been announced: see `Announcer`. */
export interface Announcing {
  /** This member got them chosen. Call it before anybody else is told. */
  onChosen(decides: readonly Decide[]): void;
  /** The member that got them chosen has said so. */
  onTold(decides: readonly Decide[]): void;
  /** This member has read, copied or counted them. Call it before they are saved, and before a writer is answered. */
  onFound(decides: readonly Decide[]): void;
  /** This member is about to answer `won`. */
  onWon(name: string, decision: Decision): void;
}

export interface Ports {
  readonly transport: Transport;
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  /** Returns the time in milliseconds since 1970. It may be wrong, and only moves marks of retirement. `Date.now` by default. */
  readonly wallClock?: (() => number) | undefined;
  /** Only an observer has it: a learner that answers reads of decided registers, and passes on all others. */
  readonly passOn?: PassOn | undefined;
  /** Undefined where clients choose their member themselves. */
  readonly readRouting?: ReadRouting | undefined;
  /** Starts or stops receiving writes, although another member may be the leader: see `Regions`. */
  readonly takeRegionWrites?: ((takes: boolean) => void) | undefined;
  /** Leaves all requests of clients to other members, or takes them again: see `Leadership`. */
  readonly withdraw?: ((isWithdrawn: boolean) => void) | undefined;
  /** Asks NATS for more of the requests that this member takes, or for its usual share again: see `QueueWeight`. */
  readonly takeWeight?: ((takes: boolean) => void) | undefined;
  /** Receives each announcement of a store of this cluster that has no vote. */
  readonly onLearner?: ((learner: Pick<Credentials, 'member' | 'storeId'>) => void) | undefined;
  readonly announcer?: Announcing | undefined;
  /** Returns what the member knows of the stream of decisions, for its backups: see `Pulled.stream`. */
  readonly knownStream?: (() => Promise<Pulled['stream']>) | undefined;
  readonly tracing?: StoreTracing | undefined;
  /** Tells the simulation where the member is: see `points.ts`. */
  readonly reach?: ((point: Point) => void) | undefined;
}

/** Records for the live page what a member has stored. It does nothing while nobody watches. */
export interface StoreTracing {
  onSaved(changes: readonly Change[]): void;
  onMarkedDecided(names: readonly string[]): void;
}

/** Records requests and messages for the live page. Call it only while it is on. */
export interface Tracing {
  /** Whether somebody watches. */
  readonly isOn: boolean;
  /** Records a write, or a read if there is no proposal. Returns a `done` that records the result too. */
  onRequest<Result extends ReadResult | WriteResult>(
    name: string,
    done: (result: Result) => void,
    proposal?: Proposal,
  ): (result: Result) => void;
  onSent(to: readonly MemberId[], message: PeerMessage): void;
  onReceived(from: MemberId, message: PeerMessage): void;
}
