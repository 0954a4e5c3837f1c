import { runbookOf } from '../../common/contract/runbook.ts';
import type { PeerStatus } from '../../common/contract/status.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { isTooOld } from '../../protocol/capabilities.ts';
import type { Credentials, KnownStore, PeerRecord, Refusal } from '../../protocol/membership.ts';
import type { MemberContext } from '../roles/context.ts';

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
  /** The time of the first heartbeat since its last answer. A peer that has just appeared owes no answer yet. */
  askedMs: number | undefined;
  /** Whether it is heard, but has left the heartbeats of this member unanswered for too long. */
  isOneWay: boolean;
}

const UNHEARD = { heardMs: undefined, up: false, left: undefined, askedMs: undefined, isOneWay: false } as const;

type AdmittedPeer = Peer & { record: PeerRecord };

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
        .map((member) => [member, { record: peers.get(member), welcomed: false, refusal: undefined, ...UNHEARD }]),
    );
  }

  get(member: MemberId): Peer | undefined {
    return this.#peers.get(member);
  }

  count(holds: (peer: Peer) => boolean): number {
    return [...this.#peers.values()].filter(holds).length;
  }

  /**
   * Returns whether a message may count, because its sender is the process that this member has admitted. It also does
   * what `noteSender` does, so that no vote counts without its commit count being recorded.
   */
  trusts(sender: Credentials): boolean {
    const peer = this.#peerAdmittedAs(sender);
    if (peer !== undefined) this.#noteMessage(peer, sender);
    return peer !== undefined;
  }

  /** Records that an admitted process is up, and how many commits it has. Ignores any other sender. */
  noteSender(sender: Credentials): void {
    const peer = this.#peerAdmittedAs(sender);
    if (peer !== undefined) this.#noteMessage(peer, sender);
  }

  /** Returns the peer that a sender claims to be, if this member has admitted that very process in this epoch. */
  #peerAdmittedAs(sender: Credentials): AdmittedPeer | undefined {
    const { rules, store } = this.#context;
    const peer = this.#peers.get(sender.member);
    if (!hasRecord(peer) || !rules.isOfEpoch(store.identity.epoch, sender)) return undefined;
    const { storeId, incarnation, session } = peer.record;
    const isSame = session === sender.session && storeId === sender.storeId && incarnation === sender.incarnation;
    // The record may be from before this store was upgraded, and name a process that would not be admitted now.
    return isSame && !isTooOld(session) ? peer : undefined;
  }

  #noteMessage(peer: AdmittedPeer, { member, commits }: Credentials): void {
    if (commits > peer.record.commits) {
      peer.record = { ...peer.record, commits };
      this.#context.store.notePeerCommits(member, commits);
    }
    this.heard(member, peer);
  }

  heard(member: MemberId, peer: Peer): void {
    peer.heardMs = this.#context.clock.now();
    if (peer.up) return;
    peer.up = true;
    this.clearDoubt(member, peer);
    this.#context.emit({ type: 'peer-up', member, incarnation: peer.record?.incarnation ?? 0 });
  }

  /** Records that a peer hears this member, because its admitted process has answered a heartbeat. */
  noteAnswer(sender: Credentials): void {
    const peer = this.#peerAdmittedAs(sender);
    if (peer !== undefined) this.clearDoubt(sender.member, peer);
  }

  /** Assumes that a peer hears this member, until it leaves further heartbeats unanswered. */
  clearDoubt(_: MemberId, peer: Peer): void {
    peer.askedMs = undefined;
    peer.isOneWay = false;
  }

  /** Records that a heartbeat leaves, and reports the peers that are heard but have not answered for too long. */
  noteHeartbeat(): void {
    const { clock, settings, emit } = this.#context;
    const nowMs = clock.now();
    for (const [member, peer] of this.#peers) {
      peer.askedMs ??= nowMs;
      if (peer.isOneWay || !isHeard(peer) || nowMs - peer.askedMs < settings.peerSilentMs) continue;
      // A peer that has fallen silent meanwhile is about to count as down, and no permission is to blame.
      if (nowMs - (peer.heardMs ?? nowMs) > (settings.heartbeatMs + settings.peerSilentMs) / 2) continue;
      peer.isOneWay = true;
      const what = `This member hears ${member}, but gets no answers from it, so the two cannot decide anything together. Unless its disk is slow, messages are lost in one direction: check the NATS permissions of both, and the routes between their servers.`;
      emit({ type: 'trouble', what, runbook: runbookOf('cut-off') });
    }
  }

  /** Notes that a process ends. */
  leaves({ member, session }: Credentials): void {
    const peer = this.#peers.get(member);
    if (peer === undefined || peer.record?.session !== session) return;
    peer.left = session;
    this.#context.distance.forget(member);
  }

  /** Returns how many members are heard at present, this one included. */
  countHeard(): number {
    return 1 + this.count(isHeard);
  }

  /** Returns how many other members and this one hear each other at present. */
  countMutual(): number {
    return this.count((peer) => isHeard(peer) && !peer.isOneWay);
  }

  /** Lists the other members that are heard, and have left no heartbeat unanswered for a given time. */
  answering(withinMs: number): MemberId[] {
    const sinceMs = this.#context.clock.now() - withinMs;
    return this.#list((peer) => isHeard(peer) && (peer.askedMs ?? Number.POSITIVE_INFINITY) > sinceMs);
  }

  /** Lists the other members, except those that have said goodbye and have not come back. */
  staying(): MemberId[] {
    return this.#list(({ left, record }) => left === undefined || left !== record?.session);
  }

  #list(holds: (peer: Peer) => boolean): MemberId[] {
    return [...this.#peers].flatMap(([member, peer]) => (holds(peer) ? [member] : []));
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
      this.#context.distance.forget(member);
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
    return this.#list(({ welcomed }) => !welcomed);
  }

  /** Lists the stores by which this member knows its peers. */
  stores(): KnownStore[] {
    return [...this.#peers].flatMap(([member, { record }]) =>
      record === undefined ? [] : [{ member, storeId: record.storeId, enrolled: record.enrolled }],
    );
  }

  statuses(): PeerStatus[] {
    const nowMs = this.#context.clock.now();
    return Array.from(this.#peers, ([member, { up, record, heardMs, isOneWay }]) => ({
      member,
      up,
      // A member that a peer has only introduced has no known incarnation.
      incarnation: record?.incarnation || null,
      silentMs: heardMs === undefined ? null : Math.round(nowMs - heardMs),
      ...(up && isOneWay && { oneWay: true }),
    }));
  }
}

function hasRecord(peer: Peer | undefined): peer is AdmittedPeer {
  return peer?.record !== undefined;
}

function isHeard({ up, left, record }: Peer): boolean {
  return up && left !== record?.session;
}
