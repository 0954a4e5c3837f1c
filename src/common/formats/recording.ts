/*
 * A recording of the events in a cluster, in the order in which they became known. The page draws only this. A
 * running cluster and the simulator write the same events. As a file it is JSON lines: the header first, then one
 * event a line.
 */

export interface RecordingHeader {
  readonly format: 'stele-recording';
  readonly version: 1;
  /** `live` is a running cluster, of which some registers are sampled; `simulated` is complete. */
  readonly source: 'live' | 'simulated';
  /** The first members, the home first. Later ones appear with a `members` event. */
  readonly members: readonly string[];
  /** Sentences for the reader: what is sampled, what is slowed down, what a mistake changes. */
  readonly notes: readonly string[];
  /** The parameters to repeat this recording. Only of simulated ones. */
  readonly seed?: number;
  readonly scenario?: string;
  readonly mistake?: string;
}

/** A short form of a ballot: `3/n1`, and `0` for the round that only the home may open. */
export type BallotText = string;

/** A message, for the drawing (`type`, `register`, `ballot`) and for its details (`fields`). */
export interface RecordedMessage {
  /**
   * The term: `prepare`, `promised`, `accept`, `accepted`, `rejected`, `query`, `held`, `decide`, `decided`, `open`,
   * `opened`, …
   */
  readonly type: string;
  /** Absent if the message is about no register, or about many: then `fields` lists them. */
  readonly register?: string;
  readonly ballot?: BallotText;
  readonly value?: string;
  readonly fields: Readonly<Record<string, string | number | boolean | null>>;
}

/** An acceptor's state of a register, as it is on disk. */
export interface RecordedRegister {
  readonly register: string;
  readonly promised: BallotText | null;
  readonly accepted: { readonly ballot: BallotText; readonly value: string } | null;
  readonly decided: boolean;
}

/** `atMs` counts from the start of the recording. Events may come late: sort by it. */
export type RecordedEvent = { readonly atMs: number } & (
  | {
      readonly type: 'sent';
      readonly id: string;
      readonly from: string;
      readonly to: string;
      readonly message: RecordedMessage;
    }
  /** The message with this id arrived. A message may arrive more than once. */
  | { readonly type: 'received'; readonly id: string }
  | { readonly type: 'lost'; readonly id: string }
  /** A commit reached the disk of a member. */
  | { readonly type: 'saved'; readonly member: string; readonly registers: readonly RecordedRegister[] }
  /** The member learned that what it accepted was chosen. That costs no commit. */
  | { readonly type: 'learned'; readonly member: string; readonly register: string }
  /** The page asked a member's store, and found a decision whose arrival nobody reported. Only of live recordings. */
  | {
      readonly type: 'found';
      readonly member: string;
      readonly register: string;
      readonly ballot: BallotText;
      readonly value: string;
    }
  /** A majority has accepted the value, so it is final. */
  | { readonly type: 'chosen'; readonly register: string; readonly ballot: BallotText; readonly value: string }
  /**
   * A client asked a member, and was answered. `outcome` is a word of the public contract: `won`, `lost`, `unknown`,
   * …
   */
  | {
      readonly type: 'called';
      readonly id: string;
      readonly client: string;
      /** Absent if the page reports its own call: NATS chooses the member. */
      readonly member?: string;
      readonly operation: 'write' | 'read';
      readonly register: string;
      readonly value?: string;
      /** Absent for reads, and from members of earlier releases. */
      readonly opId?: string;
    }
  | { readonly type: 'returned'; readonly id: string; readonly outcome: string; readonly value?: string }
  | {
      readonly type: 'state';
      readonly member: string;
      readonly state: MemberStage;
      readonly reason?: string;
      /** Set if it serves, but says that it hears no majority. */
      readonly lacksQuorum?: true;
    }
  /** The member started or stopped taking writes, or deciding them in one round trip. */
  | {
      readonly type: 'charge';
      readonly member: string;
      readonly takesWrites: boolean;
      readonly oneRoundTrip?: boolean | undefined;
    }
  /** The first group is cut off from the second. It has all members that are cut off, so it replaces earlier cuts. */
  | { readonly type: 'cut'; readonly between: readonly [readonly string[], readonly string[]] }
  | { readonly type: 'healed' }
  | { readonly type: 'members'; readonly epoch: number; readonly members: readonly string[] }
  /** A guarantee was broken. Happens only with a mistake switched on, or if a check fails. */
  | { readonly type: 'violated'; readonly property: string; readonly detail: string; readonly register?: string }
  /** The explanation from here on. `step` counts from 1. Only of scenarios. */
  | { readonly type: 'explained'; readonly step: number; readonly text: string }
  /** Numbers of the whole cluster since the last such event. Only of live recordings. */
  | { readonly type: 'counted'; readonly members: Readonly<Record<string, MemberCounts>> }
);

/** `silent`: it has stopped reporting, and nothing tells why. */
export type MemberStage = 'down' | 'paused' | 'silent' | 'joining' | 'serving' | 'draining' | 'failed';

export interface MemberCounts {
  readonly writesPerSecond: number;
  readonly readsPerSecond: number;
  readonly commitsPerSecond: number;
  readonly registers: number;
  /** The number of commits of its peers that it has not looked through yet; null if that is not known. */
  readonly behindCommits: number | null;
}

/** The first registers, by name, that were decided before a page of a running cluster was opened. */
export interface EarlierRegisters {
  readonly registers: readonly { readonly register: string; readonly value: string }[];
  readonly hasMore: boolean;
  /** Why they could not be listed. */
  readonly problem?: string;
}

export interface Recording {
  readonly header: RecordingHeader;
  readonly events: readonly RecordedEvent[];
}

/** An action of the reader on the cluster. */
export interface Action {
  readonly type: 'write' | 'read' | 'kill' | 'restart' | 'pause' | 'resume' | 'cut' | 'heal' | 'wipe';
  /** The member that it affects. Absent for writes and reads. */
  readonly target?: string;
  /** Only of writes and reads. */
  readonly register?: string;
  /** Only of writes. */
  readonly value?: string;
  readonly opId?: string;
}

/** The answer of a running cluster to a write or a read of the page. */
export interface Answer {
  readonly outcome: 'won' | 'lost' | 'unknown' | 'decided' | 'empty' | 'unavailable' | 'refused';
  /** The value of the register, if the answer has it. */
  readonly value?: string;
  /** Why it was refused. */
  readonly reason?: string;
}

/**
 * Drops the oldest events of a recording, except the last ones about the state of the cluster: each member, the
 * votes, and the partitions.
 */
export function trimmed(events: readonly RecordedEvent[], eventsMax: number): RecordedEvent[] {
  const dropped = events.slice(0, Math.max(0, events.length - eventsMax));
  const last = new Map<string, RecordedEvent>();
  for (const event of dropped) {
    const about = aboutOf(event);
    if (about !== undefined) last.set(about, event);
  }
  return [...last.values(), ...events.slice(dropped.length)];
}

/** Returns the subject of an event that replaces earlier ones. Undefined for events that do not. */
function aboutOf(event: RecordedEvent): string | undefined {
  switch (event.type) {
    case 'state':
    case 'charge':
      return `${event.type} ${event.member}`;
    case 'cut':
    case 'healed':
      return 'cut';
    case 'members':
      return 'members';
    default:
      return undefined;
  }
}
