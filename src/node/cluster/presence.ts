import { PrefixTakenError } from '../../common/contract/errors.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import type { LearnerStatus } from '../../common/contract/status.ts';
import type { PeerMessage, Presence, Respond, Stage } from '../../common/ports.ts';
import { RecentNames } from '../../common/recent-names.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import type { MemberContext } from '../roles/context.ts';
import type { Peers } from './peers.ts';
import { type Clash, describeClash, describeSources } from './refusals.ts';

/** The most learners that a member reports, because its status has to fit into a message. */
const NON_VOTERS_MAX = 16;

interface Heard extends LearnerStatus {
  readonly heardMs: number;
}

/** The learners and observers that have announced themselves. A request for the status waits for their answers. */
export class HeardNonVoters {
  readonly #context: MemberContext;
  /** By session. */
  readonly #heard = new Map<string, Heard>();

  constructor(context: MemberContext) {
    this.#context = context;
  }

  note({ sender, stage }: Presence): void {
    const { cluster, epoch, member, storeId, session } = sender;
    if (epoch !== NO_EPOCH || cluster !== this.#context.store.identity.cluster) return;
    this.#context.onLearner?.({ member, storeId });
    this.#forgetSilent();
    if (stage === 'left') this.#heard.delete(session);
    else if (this.#heard.has(session) || this.#heard.size < NON_VOTERS_MAX) {
      this.#heard.set(session, { member, storeId, heardMs: this.#context.clock.now() });
    }
  }

  heard(): readonly LearnerStatus[] {
    this.#forgetSilent();
    return Array.from(this.#heard.values(), ({ member, storeId }) => ({ member, storeId }));
  }

  #forgetSilent(): void {
    const { clock, settings } = this.#context;
    for (const [session, { heardMs }] of this.#heard) {
      if (clock.now() - heardMs >= settings.peerSilentMs) this.#heard.delete(session);
    }
  }
}

/** A process that serves on the prefix and belongs to another cluster. This member must not serve beside it. */
interface Stranger {
  readonly clash: string;
  readonly heardMs: number;
}

/** The most strangers that are remembered at once. One is enough to know about the clash. */
const STRANGERS_MAX = 64;

/**
 * Announces this member to everyone on the prefix, and listens for other clusters there, because a prefix
 * belongs to one cluster. A member joins after it has listened for a while.
 */
export class PrefixWatch {
  /** The reason why this member must refuse all requests, as a sentence; null if there is none. */
  clash: string | null = null;
  /** Receives the announcements of other processes that nothing shows to be of another cluster. */
  onAnnounced: (message: Presence) => void = () => undefined;
  readonly #context: MemberContext;
  readonly #peers: Peers;
  readonly #lifetime: Lifetime;
  /** The strangers by session. */
  readonly #strangers: Map<string, Stranger>;
  readonly #nonVoters: HeardNonVoters;
  readonly #told = new RecentNames();
  /** The sessions that said goodbye. */
  readonly #gone = new RecentNames();
  /** Whether this member has served in any epoch. If so, it joins without listening first, and never exits on a clash. */
  #hasServed: boolean;
  #stage: Stage = 'joining';
  #hasListened = false;
  /** The sessions of peers that served on the prefix while this member joined. */
  readonly #companions: Set<string>;
  /** The sessions that belong to another cluster. */
  readonly #foreign = new RecentNames();
  /** The clash with a stranger that answered this process, and so was there after this process had started. */
  #answer: string | undefined;
  /** The time when another process was last heard that runs under this member's id on another store. */
  #rivalMs = Number.NEGATIVE_INFINITY;
  #stopListening: () => void = () => undefined;

  /** @param before the presence of this member in the epoch before. */
  constructor(context: MemberContext, peers: Peers, before?: PrefixWatch) {
    this.#strangers = before === undefined ? new Map() : before.#strangers;
    this.#companions = before === undefined ? new Set() : before.#companions;
    this.#hasServed = before?.hasServed === true;
    this.#answer = before === undefined ? undefined : before.#answer;
    this.#nonVoters = before === undefined ? new HeardNonVoters(context) : before.#nonVoters;
    this.#context = context;
    this.#peers = peers;
    this.#lifetime = context.lifetime.child();
  }

  get hasServed(): boolean {
    return this.#hasServed;
  }

  /** See `MemberStatus`. */
  get nonVoters(): readonly LearnerStatus[] {
    return this.#nonVoters.heard();
  }

  start(): void {
    this.#beat();
    this.#lifetime.after(this.#hasServed ? 0 : this.#context.settings.joinListenMs, () => this.#endListening());
  }

  /** Announces that this member takes requests, before it takes any. */
  serve(): void {
    this.#hasServed = true;
    // Members must never refuse requests for the sake of an observer.
    if (this.#context.isObserver) return;
    this.#stage = 'serving';
    this.#announce();
  }

  /**
   * Announces the end of this process, so that others need not wait for its silence.
   * @param goesOn whether this member continues in another epoch.
   */
  stop(goesOn = false): void {
    this.#stage = 'left';
    this.#lifetime.end();
    if (!goesOn) this.#announce();
    this.#stopListening();
  }

  /** Handles an announcement of another process. */
  hear(message: Presence, respond: Respond): void {
    if (this.#stage === 'left' || message.sender.session === this.#context.credentials().session) return;
    this.#nonVoters.note(message);
    this.#note(message, false);
    // A joining member must know soon. All others hear the next heartbeat.
    if (message.stage === 'joining') respond(this.#peers.presence(this.#stage));
  }

  #onAnswer(answer: PeerMessage): void {
    if (this.#stage === 'left' || answer.type !== 'presence') return;
    this.#nonVoters.note(answer);
    this.#note(answer, true);
  }

  #note(message: Presence, isAnswer: boolean): void {
    const { clock, emit } = this.#context;
    const { identity } = this.#context.store;
    const { sender, heartbeat, stage } = message;
    const { session } = sender;
    if (stage === 'left') this.#gone.add(session);
    // Messages that a process sent before its goodbye may arrive after it.
    else if (this.#gone.has(session)) return;
    this.#peers.noteSender(sender);
    if (stage === 'left') this.#peers.leaves(sender);
    if (this.#peers.isRival(heartbeat)) this.#noteRival(message);
    const clash = this.#clashWith(message, isAnswer);
    if (clash === undefined) {
      this.onAnnounced(message);
      if (this.#stage === 'joining') this.#noteCompanion(message);
      this.#look();
      return;
    }
    this.#foreign.add(session);
    this.#companions.delete(session);
    if (stage !== 'joining') this.#strangers.delete(session);
    if (stage === 'serving') {
      const what = describeClash(identity, heartbeat, clash);
      this.#strangers.set(session, { clash: what, heardMs: clock.now() });
      if (isAnswer) this.#answer = what;
    } else if (stage === 'joining' && this.#told.add(session)) {
      const what = `Passed over: ${describeStranger(message)} tries to join on this prefix.${describeSources(identity.cluster, sender.cluster)}`;
      emit({ type: 'trouble', what, runbook: runbookOf('other-cluster') });
    }
    this.#look();
  }

  /**
   * The peers decide which one of two processes on copies of one store they accept. A member without peers
   * has to decide that itself.
   */
  #clashWith({ sender, heartbeat, stage }: Presence, isAnswer: boolean): Clash | undefined {
    const { identity } = this.#context.store;
    const foreign = this.#peers.foreign(heartbeat);
    // A learner may know of one member only.
    const isCopy = sender.storeId === identity.storeId;
    if (foreign !== undefined || identity.members.length > 1 || !isCopy) return foreign;
    // Messages that an earlier process of this member sent before it ended may arrive late. An answer to this
    // process cannot be one of them.
    const isOther = isAnswer || sender.incarnation >= identity.incarnation;
    return isOther && stage === 'serving' ? 'second-process' : undefined;
  }

  /** Updates whether there is a clash at present, and reports a change. */
  #look(): void {
    const { clock, settings, emit, rules } = this.#context;
    const isSilent = (heardMs: number) => rules.hasFallenSilent(clock.now() - heardMs, settings.peerSilentMs);
    for (const [session, { heardMs }] of this.#strangers) {
      if (isSilent(heardMs) || this.#strangers.size > STRANGERS_MAX) this.#strangers.delete(session);
    }
    const [stranger] = this.#strangers.values();
    const had = this.clash;
    this.clash = stranger?.clash ?? null;
    if ((had === null) !== (this.clash === null)) emit({ type: 'clash', clash: this.clash });
    if (this.#hasListened && this.#stage === 'joining') this.#joinOrExit(isSilent(this.#rivalMs));
  }

  #endListening(): void {
    this.#hasListened = true;
    this.#look();
  }

  /**
   * Joins, or leaves the prefix to the other cluster. If members of its own cluster serve there too, it
   * joins: it does no further harm, and refuses requests as they do.
   */
  #joinOrExit(isAlone: boolean): void {
    const answer = this.#answer;
    if (answer !== undefined && this.#context.rules.mustExit(true, this.#hasServed || this.#companions.size > 0))
      this.#context.fail(new PrefixTakenError(`${answer} Nothing was written.`));
    else this.#peers.letJoin(isAlone);
  }

  /**
   * Reports a second new store of this member. Each could become known to some of the peers, so both wait
   * until one of them is gone.
   */
  #noteRival(message: Presence): void {
    const { clock, emit } = this.#context;
    this.#rivalMs = message.stage === 'left' ? Number.NEGATIVE_INFINITY : clock.now();
    if (!this.#told.add(`rival ${message.sender.session}`)) return;
    const what = `This store is new, and ${describeStranger(message)} runs under the same id. It does not join until that is gone: stop one of the two, or give it another --prefix.`;
    emit({ type: 'trouble', what, runbook: runbookOf('new-store') });
  }

  #noteCompanion({ sender: { session, member }, stage }: Presence): void {
    // A stranger's older message may arrive late, from before it knew the peer that shows it to be of another cluster.
    const isPeer = member !== this.#context.self && !this.#foreign.has(session);
    if (stage === 'serving' && isPeer) this.#companions.add(session);
  }

  #beat(): void {
    this.#announce();
    this.#look();
    this.#lifetime.after(this.#context.settings.heartbeatMs, () => this.#beat());
  }

  #announce(): void {
    this.#stopListening();
    this.#stopListening = this.#context.transport.announce(this.#peers.presence(this.#stage), (answer) =>
      this.#onAnswer(answer),
    );
  }
}

function describeStranger({ heartbeat: { credentials, members } }: Presence): string {
  const { cluster, member, storeId } = credentials;
  return `${member} of cluster ${cluster} (members ${members.join(', ')}; store ${storeId})`;
}
