import { RecentNames } from '../contract/names.ts';
import type { PeerStatus } from '../contract/status.ts';
import type { MemberContext } from '../core/context.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type {
  AdmissionResult as Admitted,
  Credentials,
  Foreign,
  Hello,
  KnownStore,
  PeerRecord,
  Refusal,
} from '../protocol/membership.ts';

/** The state of another member, as far as this one knows it. */
export interface Peer {
  /** Undefined until the two members have met, or a peer has introduced them. */
  record: PeerRecord | undefined;
  /** Whether the peer has confirmed that it accepts messages of this member. */
  welcomed: boolean;
  refusal: Refusal | undefined;
  heardMs: number | undefined;
  up: boolean;
  /** The process that said goodbye. */
  left: string | undefined;
}

/** The other members: by which store and process each is known, and which are up. */
export class KnownPeers {
  readonly #context: MemberContext;
  readonly #peers: ReadonlyMap<MemberId, Peer>;

  constructor(context: MemberContext) {
    const { identity, peers } = context.store;
    this.#context = context;
    this.#peers = new Map(
      identity.members
        .filter((member) => member !== identity.member)
        .map((member) => {
          const record = peers.get(member);
          return [
            member,
            { record, welcomed: false, refusal: undefined, heardMs: undefined, up: false, left: undefined },
          ];
        }),
    );
  }

  get(member: MemberId): Peer | undefined {
    return this.#peers.get(member);
  }

  count(holds: (peer: Peer) => boolean): number {
    return [...this.#peers.values()].filter(holds).length;
  }

  /**
   * Returns whether the sender of a message is the process that this member accepts for its id. Records that
   * it was heard.
   */
  trusts(sender: Credentials): boolean {
    const { rules, store } = this.#context;
    const peer = this.#peers.get(sender.member);
    if (peer?.record === undefined || !rules.isOfEpoch(store.identity.epoch, sender)) return false;
    const { storeId, incarnation, session } = peer.record;
    if (session !== sender.session || storeId !== sender.storeId || incarnation !== sender.incarnation) return false;
    if (sender.commits > peer.record.commits) {
      peer.record = { ...peer.record, commits: sender.commits };
      this.#context.store.notePeerCommits(sender.member, sender.commits);
    }
    this.heard(sender.member, peer);
    return true;
  }

  heard(member: MemberId, peer: Peer): void {
    peer.heardMs = this.#context.clock.now();
    if (peer.up) return;
    peer.up = true;
    this.#context.emit({ type: 'peer-up', member, incarnation: peer.record?.incarnation ?? 0 });
  }

  /** Notes that a process ends. */
  leaves({ member, session }: Credentials): void {
    const peer = this.#peers.get(member);
    if (peer !== undefined && peer.record?.session === session) peer.left = session;
  }

  /** Returns how many members are heard at present, this one included. */
  countHeard(): number {
    return 1 + this.count(isHeard);
  }

  /** Returns whether another member is heard at present. */
  hears(member: MemberId): boolean {
    const peer = this.#peers.get(member);
    return peer !== undefined && isHeard(peer);
  }

  /** Marks peers as down that have been silent for too long. */
  noticeSilence(): void {
    const { clock, settings, emit } = this.#context;
    const nowMs = clock.now();
    for (const [member, peer] of this.#peers) {
      if (!peer.up || peer.heardMs === undefined || nowMs - peer.heardMs < settings.peerSilentMs) continue;
      peer.up = false;
      emit({ type: 'peer-down', member, silentMs: Math.round(nowMs - peer.heardMs) });
    }
  }

  up(): Map<MemberId, PeerRecord> {
    const records = new Map<MemberId, PeerRecord>();
    for (const [member, { up, record }] of this.#peers) if (up && record !== undefined) records.set(member, record);
    return records;
  }

  /** Lists the members that have not welcomed this one. */
  strangers(): MemberId[] {
    return [...this.#peers].filter(([, { welcomed }]) => !welcomed).map(([member]) => member);
  }

  /** Lists the stores by which this member knows its peers. */
  stores(): KnownStore[] {
    return [...this.#peers].flatMap(([member, { record }]) =>
      record === undefined ? [] : [{ member, storeId: record.storeId, enrolled: record.enrolled }],
    );
  }

  statuses(): PeerStatus[] {
    const nowMs = this.#context.clock.now();
    return Array.from(this.#peers, ([member, { up, record, heardMs }]) => ({
      member,
      up,
      // A member that a peer has only introduced has no known incarnation.
      incarnation: record?.incarnation || null,
      silentMs: heardMs === undefined ? null : Math.round(nowMs - heardMs),
    }));
  }
}

function isHeard({ up, left, record }: Peer): boolean {
  return up && left !== record?.session;
}

/** Undefined if the process is accepted. */
type Objection = Refusal | 'earlier-epoch' | 'no-answer' | undefined;

/**
 * Decides whether to accept the messages of each process that says hello. It saves the record of a peer
 * before anything that the peer says counts.
 */
export class Admission {
  readonly #context: MemberContext;
  readonly #peers: KnownPeers;
  readonly #onMet: () => void;
  readonly #told = new RecentNames();
  #last: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  /** @param onMet called for each process that this member meets for the first time. */
  constructor(context: MemberContext, peers: KnownPeers, onMet: () => void) {
    this.#context = context;
    this.#peers = peers;
    this.#onMet = onMet;
  }

  /** Stops deciding. The store of a member that has left must not be written to. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Returns why a process belongs to another cluster, or undefined if nothing shows that it does. */
  foreign(hello: Hello): Foreign | undefined {
    const { rules, store } = this.#context;
    const { cluster, members, member, storeId, epoch } = store.identity;
    const own = { member, storeId, enrolled: store.enrolled };
    return rules.foreignTo({ cluster, members, epoch, own, peers: this.#peers.stores() }, hello);
  }

  /** Decides on one hello at a time. The decision is on disk before the next hello is considered. */
  consider(sender: Credentials, hello: Hello): Promise<Objection> {
    const considered = this.#last.then(async () => {
      const refusal = await this.#admit(hello);
      // The hello has the commit count at the start of the process, and its sender has the present one. An
      // old copy of the store must not be below the latter.
      if (refusal === undefined) this.#peers.trusts(sender);
      return refusal;
    });
    this.#last = considered;
    return considered;
  }

  async #admit(hello: Hello): Promise<Objection> {
    const { rules, store } = this.#context;
    const { member, session, epoch } = hello.credentials;
    if (this.#isStopped) return 'no-answer';
    const peer = this.#peers.get(member);
    if (!rules.isOfEpoch(store.identity.epoch, hello.credentials)) {
      return epoch > store.identity.epoch ? 'no-answer' : this.#judgeEarlier(peer, hello);
    }
    const admission = this.#judge(peer, hello);
    if (!admission.admitted || peer === undefined) {
      const refusal = admission.admitted ? 'second-process' : admission.refusal;
      this.#tellOfRefused(hello.credentials, refusal);
      return refusal;
    }
    const { record } = admission;
    const isNew = peer.heardMs === undefined || peer.record?.session !== session;
    try {
      if (peer.record?.session !== session || peer.record.enrolled !== record.enrolled) {
        await this.#remember(member, peer, record);
      }
      if (hello.enrolled) await this.#meetIntroduced(hello);
    } catch (error) {
      this.#context.fail(error);
      return 'no-answer';
    }
    this.#peers.heard(member, peer);
    if (isNew) this.#onMet();
    return undefined;
  }

  async #remember(member: MemberId, peer: Peer, record: PeerRecord): Promise<void> {
    // A new store of this peer does not know which members the previous store had welcomed.
    if (peer.record !== undefined && peer.record.storeId !== record.storeId) peer.welcomed = false;
    await this.#context.store.savePeer(member, record);
    // More messages of the same process may have arrived while its record was being saved.
    const heard = peer.record?.session === record.session ? peer.record.commits : 0;
    peer.record = { ...record, commits: Math.max(record.commits, heard) };
  }

  /** Saves records of members that this one has not met, with the stores by which a peer knows them. */
  async #meetIntroduced({ remembers }: Hello): Promise<void> {
    for (const store of remembers) {
      const peer = this.#peers.get(store.member);
      const record = this.#context.rules.introduce(peer?.record, store);
      if (peer === undefined || record === undefined || this.#isStopped) continue;
      await this.#remember(store.member, peer, record);
    }
  }

  #judge(peer: Peer | undefined, hello: Hello): Admitted {
    const foreign = this.foreign(hello);
    if (foreign === 'other-stores') return { admitted: false, refusal: foreign };
    return this.#context.rules.admit(this.#context.store.identity, peer?.record, hello);
  }

  /** Refuses an old copy of a store that may vote in this epoch already: it would enter the epoch without its votes. */
  #judgeEarlier(peer: Peer | undefined, hello: Hello): Refusal | 'earlier-epoch' {
    const record = peer?.record;
    if (record === undefined || record.storeId !== hello.credentials.storeId) return 'earlier-epoch';
    const { rules, store } = this.#context;
    // Its list of members is that of its epoch.
    const admission = rules.admit(store.identity, record, { ...hello, members: store.identity.members });
    return admission.admitted ? 'earlier-epoch' : admission.refusal;
  }

  /** Reports a refused process once, however often it says hello. */
  #tellOfRefused({ member, session }: Credentials, refusal: Refusal): void {
    if (this.#told.add(`${session} ${refusal}`)) this.#context.emit({ type: 'peer-refused', member, refusal });
  }
}
