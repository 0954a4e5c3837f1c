import { NotAdmittedError } from '../../common/contract/errors.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import type { PeerMessage, Presence, Respond, Stage } from '../../common/ports.ts';
import { RecentNames } from '../../common/recent-names.ts';
import type { Cancel, Lifetime } from '../../common/timing/lifetime.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { type Epoch, NO_EPOCH, UNKNOWN_STORE } from '../../protocol/epochs.ts';
import type { Credentials, Foreign, Heartbeat, Refusal } from '../../protocol/membership.ts';
import { majority } from '../../protocol/quorum.ts';
import type { MemberContext } from '../roles/context.ts';
import { Admission } from './admission.ts';
import { KnownPeers, type Peer } from './known-peers.ts';
import { describePassedOver, describeRefusal } from './refusals.ts';
import { Weight } from './weight.ts';

/** Refusals that are based on the refuser's own records, not on its configuration. One of them is enough. */
const REMEMBERED: ReadonlySet<Refusal> = new Set<Refusal>(['lost-disk', 'old-copy', 'second-process']);

/**
 * Introduces this member to the others. It sends heartbeats, and joins once enough of them
 * accept its messages.
 */
export class Peers extends KnownPeers {
  /** The newest epoch whose size matches this learner's member list, so its majorities are valid. */
  followedEpoch: number = NO_EPOCH;
  /** When a member last sent a heartbeat from a later epoch or start, which this one has to save before the two can talk. */
  overtakenMs = Number.NEGATIVE_INFINITY;
  readonly #context: MemberContext;
  readonly #admission: Admission;
  /** Undefined if this member serves no clients. */
  readonly #weight: Weight | undefined;
  readonly #onMoved: (epoch: Epoch, by: Credentials) => void;
  readonly #openedCommits: number;
  readonly #startedMs: number;
  readonly #told = new RecentNames();
  readonly #lifetime: Lifetime;
  #cancelNextBeat: Cancel | undefined;
  #mayJoin = false;
  #admitted = false;
  /** The number of commits of the store at the last heartbeat. */
  #commitsAtBeat: number | undefined;

  /** @param onMoved called when a member says that it votes in a later epoch. */
  constructor(context: MemberContext, onMoved: (epoch: Epoch, by: Credentials) => void) {
    super(context);
    this.#onMoved = onMoved;
    this.#context = context;
    this.#lifetime = context.lifetime.child();
    // A process that this member has just met may have started after the last heartbeat. Send another, rather
    // than wait for the next heartbeat.
    this.#admission = new Admission(context, this, this.#lifetime, () => this.#admitted || this.beat());
    this.#weight = context.takeWeight && new Weight(context, this);
    this.#openedCommits = context.store.commits;
    this.#startedMs = context.clock.now();
  }

  start(): void {
    this.beat();
  }

  /** Sets whether this member may join at present, once enough of the others accept its messages. */
  letJoin(may: boolean): void {
    this.#mayJoin = may;
    void this.#join();
  }

  /** Stops heartbeats and admissions before the member ends, because its store is about to enter another epoch. */
  stop(): void {
    this.#lifetime.end();
  }

  /** Returns why a process belongs to another cluster, or undefined if nothing shows that it does. */
  foreign(heartbeat: Heartbeat): Foreign | undefined {
    return this.#admission.foreign(heartbeat);
  }

  /**
   * Returns whether another process runs under this member's id on another store, while this store is new.
   * Then either of the two could become the enrolled one.
   */
  isRival({ credentials: { member, storeId } }: Heartbeat): boolean {
    const { identity, enrolled } = this.#context.store;
    return !enrolled && member === identity.member && storeId !== identity.storeId;
  }

  /** Builds the message about this process that everyone on the prefix receives. */
  presence(stage: Stage): Presence {
    const sender = this.#context.credentials();
    return { type: 'presence', sender, heartbeat: this.#heartbeat(sender), stage };
  }

  /** Answers the heartbeat of another member. */
  onHeartbeat({ sender, heartbeat }: Extract<PeerMessage, { readonly type: 'heartbeat' }>, respond: Respond): void {
    if (this.#isLater(sender)) this.overtakenMs = this.#context.clock.now();
    // The sender is in a later epoch. Send a heartbeat at once, because its answer names the members of that epoch.
    if (sender.epoch > this.#context.store.identity.epoch && this.#told.add(sender.session)) this.beat();
    void this.#admission.consider(sender, heartbeat).then((refusal) => {
      if (this.#lifetime.hasEnded || refusal === 'no-answer') return;
      if (refusal === 'earlier-epoch') {
        respond({ type: 'moved', sender: this.#context.credentials(), epoch: this.epoch });
        return;
      }
      // A store that is not enrolled yet proves nothing against others: it may have met an impostor first.
      if (refusal !== undefined && REMEMBERED.has(refusal) && !this.#context.store.enrolled) return;
      const own = this.#context.credentials();
      respond(
        refusal === undefined
          ? { type: 'welcome', sender: own, heartbeat: this.#heartbeat(own) }
          : { type: 'refusal', sender: own, refusal },
      );
    });
  }

  #isLater({ member, storeId, incarnation }: Credentials): boolean {
    const record = this.get(member)?.record;
    return record?.storeId === storeId && incarnation > record.incarnation;
  }

  /** The epoch in which this member votes. A member whose store it does not know for certain has `UNKNOWN_STORE`. */
  get epoch(): Epoch {
    const { member: self, members, storeId, epoch } = this.#context.store.identity;
    const stores = new Map(this.stores().flatMap((one) => (one.enrolled ? [[one.member, one.storeId]] : [])));
    stores.set(self, storeId);
    return {
      number: epoch,
      replicas: members.map((member) => ({ member, storeId: stores.get(member) ?? UNKNOWN_STORE })),
    };
  }

  /** Returns whether this member has met a peer on this store, or heard of it from another one. */
  hasMet(storeId: string): boolean {
    return this.stores().some((one) => one.storeId === storeId);
  }

  /** Returns whether this member knows a store, and knows that it is enrolled. */
  isEnrolled(storeId: string): boolean {
    return this.stores().some((one) => one.enrolled && one.storeId === storeId);
  }

  /** Returns whether this member hears enough others to decide anything. */
  get hearsMajority(): boolean {
    return this.#context.rules.mayTakeWrites(this.countHeard(), this.#context.members);
  }

  /** Sends a heartbeat to every member now, and again every `heartbeatMs`. */
  beat(): void {
    if (this.#lifetime.hasEnded) return;
    const { clock, transport, settings, credentials, store, members } = this.#context;
    this.#cancelNextBeat?.();
    const sender = credentials();
    const message: PeerMessage = { type: 'heartbeat', sender, heartbeat: this.#heartbeat(sender) };
    const askedMs = clock.now();
    let isLate = false;
    const onAnswer = (answer: PeerMessage) => {
      if (answer.type === 'welcome') this.noteAnswer(answer.sender);
      if (!isLate) this.#onAnswer(answer, clock.now() - askedMs);
    };
    const isMinority = 1 + this.up().size < majority(members);
    const hasWaited = clock.now() - this.#startedMs >= settings.peerSilentMs;
    const mayBeNoMember = store.isSealed || (store.enrolled && isMinority && hasWaited);
    // Listen for a whole interval: a sealed store sends its next heartbeat before the answers arrive.
    const listening = this.#lifetime.child();
    listening.onEnd(mayBeNoMember ? this.#askEach(message, onAnswer) : transport.ask(message, onAnswer));
    listening.after(settings.heartbeatMs, () => {
      // A later answer, as on a slow link, only shows that its sender hears this member.
      isLate = true;
      listening.after(settings.peerSilentMs - settings.heartbeatMs, () => listening.end());
    });
    this.noticeSilence();
    this.#weight?.onBeat(listening);
    this.noteHeartbeat();
    this.#explainWaiting();
    this.#flush();
    this.#cancelNextBeat = this.#lifetime.after(settings.heartbeatMs, () => this.beat());
  }

  override clearDoubt(member: MemberId, peer: Peer): void {
    super.clearDoubt(member, peer);
    if (!this.#lifetime.hasEnded) this.#weight?.noteAnswer(member);
  }

  /** Records that a peer has missed its probes, and finds out at once whether the others still answer. */
  suspect(member: MemberId): void {
    if (this.#weight === undefined) return;
    this.#weight.suspect(member);
    this.beat();
  }

  /**
   * Asks the members one by one. They ignore the broadcasts of a process that is not a member: a learner, or a member
   * that was removed and does not know it yet.
   */
  #askEach(message: PeerMessage, onAnswer: (answer: PeerMessage) => void): () => void {
    const { self, store, transport } = this.#context;
    const others = store.identity.members.filter((member) => member !== self);
    const stops = others.map((member) => transport.askOne(member, message, onAnswer, () => undefined));
    return () => {
      for (const stop of stops) stop();
    };
  }

  /**
   * Reports that a new cluster needs more of its members up than an old one does, so that an operator knows
   * what it waits for.
   */
  #explainWaiting(): void {
    const { store, transport, clock, emit, settings } = this.#context;
    // NATS does not let the members hear each other, and that was reported already. Starting more members
    // would not help.
    if (transport.isDenied === true) return;
    if (this.#admitted || store.enrolled || clock.now() - this.#startedMs < settings.peerSilentMs) return;
    const strangers = this.strangers().join(', ');
    emit({
      type: 'trouble',
      what: `This store is new: it serves once ${this.#listenersNeeded() - 1} other members have met it, this one time. It has not met ${strangers} yet: start them.`,
      runbook: runbookOf('new-store'),
    });
  }

  /**
   * Saves the commit counts of peers, unless this member's own commits have included them since the last
   * heartbeat.
   */
  #flush(): void {
    const { store, disk, fail } = this.#context;
    const { commits } = store;
    // A commit that outlasts a heartbeat does not make the store idle, and a further sync would delay the next votes.
    if (commits === this.#commitsAtBeat && !disk.isSaving) store.flushPeers().catch(fail);
    this.#commitsAtBeat = commits;
  }

  #onAnswer(answer: PeerMessage, tookMs: number): void {
    const peer = this.get(answer.sender.member);
    if (this.#lifetime.hasEnded) return;
    if (answer.type === 'moved') {
      // A store that is behind gets no welcome, and has to copy a journal over this distance.
      this.#context.distance.note(answer.sender.member, tookMs);
      this.#onMoved(answer.epoch, answer.sender);
    }
    if (peer === undefined) return;
    // Members answer a learner with their epoch.
    const isNonVoter = this.#context.store.identity.epoch === NO_EPOCH;
    if (answer.type === 'moved' && isNonVoter && peer.record?.storeId === answer.sender.storeId) {
      this.heard(answer.sender.member, peer);
      this.clearDoubt(answer.sender.member, peer);
      // A store without a vote admits nobody, so its record still names the process that said goodbye.
      if (peer.left !== answer.sender.session) peer.left = undefined;
      this.#noteFollowed(answer.epoch);
    }
    if (answer.type === 'welcome') {
      if (answer.heartbeat.credentials.member !== answer.sender.member) return;
      void this.#admission.consider(answer.sender, answer.heartbeat).then((refusal) => {
        if (refusal !== undefined) return;
        peer.welcomed = true;
        peer.refusal = undefined;
        this.#context.distance.note(answer.sender.member, tookMs);
        this.#context.emit({ type: 'welcomed', by: answer.sender.member, tookMs });
        void this.#join();
      });
    } else if (answer.type === 'refusal') {
      this.#onRefusal(peer, answer.sender, answer.refusal);
    }
  }

  #noteFollowed({ number, replicas }: Epoch): void {
    if (replicas.length === this.#context.members) this.followedEpoch = Math.max(this.followedEpoch, number);
  }

  #onRefusal(peer: Peer, refuser: Credentials, refusal: Refusal): void {
    const { store, emit, rules } = this.#context;
    // A learner of 0.4 refuses other learners, and its session does not show its release.
    if (refuser.epoch === NO_EPOCH) return;
    this.noteSender(refuser);
    if (rules.believesRefusal(store.enrolled, peer.record, refuser, refusal)) {
      peer.refusal = refusal;
      this.#weighRefusals(refuser.member, refusal);
    } else if (this.#told.add(`${refuser.session} ${refusal}`)) {
      const what = describePassedOver(store.identity.member, refuser, refusal);
      emit({ type: 'trouble', what, runbook: runbookOf('other-cluster') });
    }
  }

  /**
   * Joins once a majority accepts this member's messages. A new store needs more: enough members must know
   * it, so that no later store can take its place.
   */
  async #join(): Promise<void> {
    const { store, fail } = this.#context;
    const listening = 1 + this.count(({ welcomed }) => welcomed);
    if (!this.#mayJoin || this.#admitted || listening < this.#listenersNeeded()) return;
    this.#admitted = true;
    try {
      if (!store.enrolled) {
        this.#context.reach?.('enrolling: admitted');
        await store.enrol();
        this.#context.reach?.('enrolling: saved');
        // After this, peers introduce it to the members that it has not met.
        this.beat();
      }
    } catch (error) {
      fail(error);
      return;
    }
    this.#context.life.send({ type: 'ADMITTED' });
  }

  /** The number of members that must accept this one's messages, itself included. */
  #listenersNeeded(): number {
    const { store, rules, members, isObserver } = this.#context;
    // Nobody has to listen to an observer.
    if (isObserver) return 1;
    // A learner never joins, even a cluster of one. It first has to enter an epoch that names it.
    if (store.identity.epoch === NO_EPOCH) return Number.POSITIVE_INFINITY;
    return store.enrolled ? majority(members) : 1 + rules.enrolmentQuorum(members);
  }

  /** Stops the member if those that have not refused it are no majority, or if one refusal is based on the refuser's records. */
  #weighRefusals(by: MemberId, refusal: Refusal): void {
    const { self, members, fail } = this.#context;
    const refusing = this.count((peer) => peer.refusal !== undefined);
    if (REMEMBERED.has(refusal) || members - refusing < majority(members)) {
      fail(new NotAdmittedError(refusal, describeRefusal(self, by, refusal)));
    }
  }

  /**
   * Uses the commit count at the start of the process. Otherwise, an old copy could save until it has as many
   * commits as the store that it is a copy of.
   */
  #heartbeat(sender: Credentials): Heartbeat {
    const credentials = { ...sender, commits: this.#openedCommits };
    const { identity, enrolled } = this.#context.store;
    return { credentials, members: identity.members, enrolled, remembers: this.stores() };
  }
}
