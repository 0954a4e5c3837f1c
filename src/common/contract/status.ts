import type { MemberId } from '../../protocol/ballot.ts';
import type { MemberState } from '../events.ts';

/** The time after which a disk counts as hanging. No write takes half of it. */
export const DISK_SILENT_MS = 3_000;

/** How far a member may be behind for a change of members. Writes wait while the rest is compared. */
export const BEHIND_MS_MAX = 5_000;

/** A peer as a member sees it. */
export interface PeerStatus {
  readonly member: MemberId;
  readonly up: boolean;
  /** Null before the first contact. */
  readonly incarnation: number | null;
  /** The time since its last message. Null before the first. */
  readonly silentMs: number | null;
  /** Set if it is up, but does not answer this member. */
  readonly oneWay?: boolean | undefined;
  /** Its round-trip time without load. Absent if it is down, or if no member has a region. */
  readonly roundTripMs?: number | undefined;
}

/** A process without a vote, as a member sees it. */
export interface LearnerStatus {
  readonly member: MemberId;
  readonly storeId: string;
}

/** A store without a vote that has copied from the members, and that a member does not hear. */
export interface AbsentStore extends LearnerStatus {
  /** Whether it is known to be an observer. */
  readonly observes: boolean;
  /** See `Erasure`. As it last said; 0 if it never did. */
  readonly erasedEntries: number;
}

/** How far a store has erased its retired registers. */
export interface Erasure {
  /** No file of the store has a value that the first so many entries of the log of retirement cover. */
  readonly erasedEntries: number;
  /** The number of registers that it has erased. */
  readonly erasedRegisters: number;
  /** The bytes that erasing has freed in its journal. */
  readonly freedBytes: number;
}

/** The rules of retirement at a member. */
export interface RetirementStatus extends Erasure {
  /** The number of entries of the log of retirement that it has applied. */
  readonly entries: number;
  readonly rules: number;
  /** How far the slowest mark with a `keep` is overdue, by this member's clock. Absent if there is none. */
  readonly markLagMs?: number | undefined;
}

/**
 * A member's description of itself. Fields of later releases are optional, because earlier members and test doubles
 * lack them.
 */
export interface MemberStatus {
  readonly cluster: string;
  readonly member: MemberId;
  /** The members of its epoch, the home first. */
  readonly members: readonly MemberId[];
  /** The epoch in which it votes. It rises by one with each change of members. -1 for a learner. */
  readonly epoch: number;
  readonly state: MemberState;
  /** Whether it is the leader, which takes the clients' writes. One member at a time is, except while that changes. */
  readonly takesWrites: boolean;
  /** The name of the NATS cluster that it is connected to. Absent if that has none. */
  readonly region?: string | undefined;
  /** Set if it takes the writes of its region, while a member in another one is the leader. */
  readonly takesRegionWrites?: boolean | undefined;
  /** The version of its NATS server. Absent if no member has a region. */
  readonly natsVersion?: string | undefined;
  /** Set if NATS gives some requests to two members. Then only the leader takes writes. */
  readonly natsDuplicates?: boolean | undefined;
  /** Whether it decides writes in one round trip, as the home or at a floor. Absent unless it takes the writes. */
  readonly oneRoundTrip?: boolean | undefined;
  /** The highest floor that it knows in its epoch, such as `2/n2/1`. Absent if it knows none. */
  readonly floor?: string | undefined;
  readonly incarnation: number;
  readonly storeId: string;
  /** The registers with a state at this member. */
  readonly registers: number;
  readonly commits: number;
  /** Operations in progress or waiting. */
  readonly pending: number;
  /** The settings that differ from their defaults. */
  readonly settings: Readonly<Record<string, number>>;
  /** The reason for refusing all requests if another cluster uses the prefix; otherwise null. */
  readonly clash: string | null;
  /**
   * The time since it last had every decision that the reachable members know. Null if that is not known: it
   * hears too few members, or has not had every decision since it began to serve.
   */
  readonly behindMs: number | null;
  /** The time for which it has been waiting for its disk. 0 if it is not. */
  readonly savingMs?: number;
  /** The time of a commit, if its latest ones were all slow. */
  readonly slowDiskMs?: number | undefined;
  /** Set while it is the home, and leaves the requests to others because it answers much more slowly than they do. */
  readonly homeLag?: HomeLag | undefined;
  /** The checks of `/readyz` that fail, such as `disk` or `quorum`. Absent if it can serve. */
  readonly notReady?: readonly string[] | undefined;
  /** Set if it has found damage in its store, which must then be replaced. Its log has the details. */
  readonly storeDamaged?: boolean | undefined;
  /** Set if it has seen a stream of decisions, and no longer finds one. */
  readonly streamMissing?: boolean | undefined;
  readonly peers: readonly PeerStatus[];
  /** The learners and observers that it is in contact with. They have no vote. */
  readonly learners?: readonly LearnerStatus[];
  /** The learners and observers that are down and not removed: at most 16, the least erased first. */
  readonly absent?: readonly AbsentStore[] | undefined;
  /** Absent until it has applied a rule of retirement. */
  readonly retirement?: RetirementStatus | undefined;
}

/** The mean times in which the home and a majority without it answer the next member in line. */
export interface HomeLag {
  readonly tookMs: number;
  readonly othersMs: number;
}

/** The `data` of the service's statistics (`$SRV.STATS.register`). */
export interface ServiceStatus extends MemberStatus {
  readonly prefix: string;
}

/** The progress of opening a store. */
export interface OpenProgress {
  /**
   * The journal is read once for each: to check it, to migrate a store of an earlier release, to complete the index.
   */
  readonly step: 'check' | 'migrate' | 'index';
  /** The last commit that was read, of all up to `lastCommit`. */
  readonly commit: number;
  readonly lastCommit: number;
}
