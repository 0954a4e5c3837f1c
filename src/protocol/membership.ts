import type { MemberId } from './ballot.ts';
import { majority } from './quorum.ts';

/** The most members that a cluster has. */
export const MEMBERS_MAX = 9;

/** Identifies a process and its store. Every message between members carries it. */
export interface Credentials {
  readonly cluster: string;
  readonly member: MemberId;
  /** The random id of the store, created by `stele init`. A member with another id has lost its disk. */
  readonly storeId: string;
  /** The epoch in which the store votes. Votes of one epoch never count in another. */
  readonly epoch: number;
  /** The number of this start of the store, from 1. */
  readonly incarnation: number;
  /** A random token, drawn at each start. It distinguishes two processes that run on copies of one store. */
  readonly session: string;
  /**
   * The number of commits that the store has finished. It never decreases, unless the store is replaced by an
   * older copy. A heartbeat carries the number at the start of the process.
   */
  readonly commits: number;
}

/** Describes a member. Sent when it starts, and with every heartbeat. */
export interface Heartbeat {
  readonly credentials: Credentials;
  readonly members: readonly MemberId[];
  /** Whether the member's store may vote. See `enrolmentQuorum`. */
  readonly enrolled: boolean;
  /**
   * The stores by which the member knows its peers. They distinguish two clusters with equal names and
   * members.
   */
  readonly remembers: readonly KnownStore[];
}

/** The store by which a process knows a member. At most one store of a member is ever enrolled. */
export interface KnownStore {
  readonly member: MemberId;
  readonly storeId: string;
  readonly enrolled: boolean;
}

/** The record of one peer in a member's store. */
export interface PeerRecord {
  readonly storeId: string;
  /** 0 until this member meets the peer itself. Until then, another peer has only introduced it. */
  readonly incarnation: number;
  readonly session: string;
  readonly commits: number;
  /** Whether the peer was enrolled in the last message from it. */
  readonly enrolled: boolean;
}

/** The reason why a process belongs to another cluster. */
export type Foreign = 'other-cluster' | 'other-members' | 'other-stores';

/** The reason why a member ignores another one. */
export type Refusal = Foreign | 'not-a-member' | 'lost-disk' | 'old-copy' | 'second-process';

export type AdmissionResult =
  { readonly admitted: true; readonly record: PeerRecord } | { readonly admitted: false; readonly refusal: Refusal };

export interface Membership {
  readonly cluster: string;
  readonly members: readonly MemberId[];
}

/** The facts by which a member recognizes its own cluster. */
export interface KnownCluster extends Membership {
  readonly epoch: number;
  readonly own: KnownStore;
  /** The stores by which this member knows its peers. */
  readonly peers: readonly KnownStore[];
}

/**
 * Returns why the sender of a heartbeat belongs to another cluster, or undefined if nothing shows that it does. A
 * cluster is defined by its name, its list of members and their enrolled stores. So two clusters with equal
 * names and lists differ in their stores.
 */
export function foreignTo(known: KnownCluster, heartbeat: Heartbeat): Foreign | undefined {
  const { credentials, enrolled, remembers } = heartbeat;
  const { cluster, member, storeId } = credentials;
  if (cluster !== known.cluster) return 'other-cluster';
  const told = [{ member, storeId, enrolled }, ...remembers];
  if (credentials.epoch !== known.epoch) return isRelated(known, told) ? undefined : 'other-stores';
  if (!sameMembers(known.members, heartbeat.members)) return 'other-members';
  const isElsewhere = (one: KnownStore, counts: (other: KnownStore) => boolean) =>
    told.some((other) => other.member === one.member && other.storeId !== one.storeId && counts(other));
  const isMet = known.peers.some((peer) => peer.member === member && peer.storeId === storeId);
  // An enrolled process that knows this member by another store is no peer, unless this member has met it
  // under the same store before.
  const isUnknown = !(known.own.enrolled && isMet) && isElsewhere(known.own, (other) => enrolled || other.enrolled);
  const isAnother = [known.own, ...known.peers].some(
    (one) => one.enrolled && isElsewhere(one, (other) => other.enrolled),
  );
  return isUnknown || isAnother ? 'other-stores' : undefined;
}

/**
 * Returns whether a process of another epoch is of the same cluster. Members and their stores change from one epoch to
 * the next, but not all at once.
 */
function isRelated({ own, peers }: KnownCluster, told: readonly KnownStore[]): boolean {
  return [own, ...peers].some(({ storeId }) => told.some((other) => other.storeId === storeId));
}

/** Returns whether what a process says counts for a member: both vote in the same epoch. */
export function isOfEpoch(own: number, { epoch }: Pick<Credentials, 'epoch'>): boolean {
  return epoch === own;
}

/**
 * Returns whether a member acts on a refusal. A process of another cluster must not be able to end a member.
 * So a refusal counts if it comes from the store by which this member knows the peer. Before the two have
 * met, a refusal counts for a new member, which has no vote to lose. It also counts if it shows that the
 * refuser knows this very store, because no store of another cluster does.
 * @param isEnrolled whether this member's own store is enrolled.
 * @param record the record of the refusing peer; undefined if this member never met it.
 */
export function believesRefusal(
  isEnrolled: boolean,
  record: PeerRecord | undefined,
  refuser: Credentials,
  refusal: Refusal,
): boolean {
  // An enrolled store keeps its place, even if a peer took a process of another cluster for a member.
  if (isEnrolled && refusal === 'other-stores') return false;
  if (record !== undefined) return record.storeId === refuser.storeId;
  return !isEnrolled || refusal === 'old-copy' || refusal === 'second-process';
}

/**
 * Returns whether to accept messages of a member. Paxos Made Simple §2.1 lets agents fail and restart on the
 * condition that they remember. So the vote of a member whose memory is lost, or older than it was, must not
 * count.
 * @param record this member's record of the other one; undefined if the two never met.
 */
export function admit(own: Membership, record: PeerRecord | undefined, heartbeat: Heartbeat): AdmissionResult {
  const { cluster, member, storeId, incarnation, session, commits } = heartbeat.credentials;
  const told = { storeId, incarnation, session, commits, enrolled: heartbeat.enrolled };
  if (cluster !== own.cluster) return refused('other-cluster');
  if (!own.members.includes(member)) return refused('not-a-member');
  if (!sameMembers(own.members, heartbeat.members)) return refused('other-members');
  return record === undefined ? { admitted: true, record: told } : admitAgain(record, told);
}

/** Decides on a member that has a record, or on another store in its place. */
function admitAgain(record: PeerRecord, told: PeerRecord): AdmissionResult {
  const { storeId, incarnation, session, commits, enrolled } = told;
  if (storeId !== record.storeId) {
    // Only one store of a member can be enrolled. It stays, and a store that is not enrolled gives way to it.
    return enrolled && !record.enrolled ? { admitted: true, record: told } : refused('lost-disk');
  }
  if (incarnation < record.incarnation) return refused('old-copy');
  if (session === record.session) {
    // The same process uses the same store. A lower count comes from an older message, or from the start of
    // the process.
    return {
      admitted: true,
      record: { ...record, commits: Math.max(commits, record.commits), enrolled: enrolled || record.enrolled },
    };
  }
  if (commits < record.commits || (record.enrolled && !enrolled)) return refused('old-copy');
  if (incarnation === record.incarnation) return refused('second-process');
  return { admitted: true, record: told };
}

function refused(refusal: Refusal): AdmissionResult {
  return { admitted: false, refusal };
}

/**
 * Returns the record of a member that a peer introduces, with the store by which the peer knows it. At most
 * one store of a member is ever enrolled, so the first one that anybody in the cluster knows is the right
 * one.
 * @param record this member's record of the introduced one.
 * @returns undefined if there is nothing new.
 */
export function introduce(record: PeerRecord | undefined, { storeId, enrolled }: KnownStore): PeerRecord | undefined {
  if (!enrolled || record?.enrolled) return undefined;
  const met = record?.storeId === storeId ? record : { storeId, incarnation: 0, session: '', commits: 0 };
  return { ...met, enrolled };
}

/**
 * Returns whether a member's acceptor may answer others. Enough members must know its store, and a majority
 * must accept its messages. An old copy of a store that saved anything before that would get closer, with
 * every start, to the store that it is a copy of.
 */
export function mayVote(isEnrolled: boolean, isAdmitted: boolean): boolean {
  return isEnrolled && isAdmitted;
}

/**
 * Returns how many of the other members must know a new store before it may vote. Any two sets of this size
 * overlap in enough members. So if a minority loses its disks, and the owner of the store is among them, at
 * least one member still knows the store. A new store for a member that has already voted is therefore
 * refused, whichever members are up.
 */
export function enrolmentQuorum(members: number): number {
  const lostMax = members - majority(members);
  // Two sets of n out of m-1 others share at least 2n-(m-1) members, and lostMax-1 of those may have lost
  // their disks too.
  return Math.ceil((members - 1 + lostMax) / 2);
}

/** Returns whether a member may carry out requests. It may not while another cluster serves on its prefix. */
export function mayServe(hasClash: boolean): boolean {
  return !hasClash;
}

/**
 * Returns whether a joining member must exit because its prefix is taken.
 * @param isTaken whether another cluster that serves on the prefix has answered it.
 * @param isOurs whether members of its own cluster serve there too. Then it does no further harm, and refuses
 * requests as they do.
 */
export function mustExit(isTaken: boolean, isOurs: boolean): boolean {
  return isTaken && !isOurs;
}

/** Returns whether a process has been silent for so long that it counts as gone. */
export function hasFallenSilent(silentMs: number, silentMaxMs: number): boolean {
  return silentMs >= silentMaxMs;
}

function sameMembers(a: readonly MemberId[], b: readonly MemberId[]): boolean {
  return a.length === b.length && a.every((member) => b.includes(member));
}
