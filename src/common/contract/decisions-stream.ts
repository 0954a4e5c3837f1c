import { BadInputError } from './errors.ts';
import type { StreamCopy, StreamStorage } from './stream-storage.ts';
import type { Subjects } from './subjects.ts';

/**
 * Returns the name of the JetStream stream with every decision of a prefix, one message for each register:
 * `register_decided` for the default prefix.
 */
export function decisionsStreamOf({ prefix }: Pick<Subjects, 'prefix'>): string {
  // NATS allows no dots in the name of a stream.
  return `${prefix.replaceAll('.', '_')}_decided`;
}

/** Identifies the stream of decisions in requests to JetStream. */
export interface StreamAddress {
  readonly name: string;
  /** The beginning of the subjects of JetStream's API, such as `$JS.API`. */
  readonly api: string;
}

/**
 * Returns the address of that stream. Requests to JetStream cross a leaf node only if they name the domain.
 * @throws BadInputError for an invalid domain.
 */
export function streamAddressOf(subjects: Pick<Subjects, 'prefix'>, domain: string | undefined): StreamAddress {
  const problem = problemWithDomain(domain);
  if (problem !== undefined) throw new BadInputError(problem);
  return { name: decisionsStreamOf(subjects), api: domain === undefined ? '$JS.API' : `$JS.${domain}.API` };
}

/** Describes the problem with the name of a JetStream domain. Returns undefined if it is valid, or absent. */
export function problemWithDomain(domain: unknown): string | undefined {
  if (domain === undefined || (typeof domain === 'string' && /^[^\s\p{C}.*>]{1,255}$/u.test(domain))) return undefined;
  const shown = typeof domain === 'string' ? JSON.stringify(domain) : `A value of the type ${typeof domain}`;
  return `${shown} cannot be a JetStream domain: use the name in the configuration of the NATS servers, without dots, spaces or wildcards, such as "hub".`;
}

/**
 * Returns the settings of that stream, as JetStream's API has them. It stores the first message of each register,
 * and refuses any other for good.
 */
export function decisionsStreamSettings(subjects: Pick<Subjects, 'prefix' | 'decidedOf'>, replicas: number) {
  return {
    name: decisionsStreamOf(subjects),
    subjects: [subjects.decidedOf('>')],
    storage: 'file',
    num_replicas: replicas,
    max_msgs_per_subject: 1,
    discard: 'new',
    discard_new_per_subject: true,
    retention: 'limits',
    max_age: 0,
    max_msgs: -1,
    max_bytes: -1,
    // The members delete the decisions of retired registers. A purge can move consumers, and overwrites nothing.
    deny_delete: false,
    deny_purge: true,
    allow_rollup_hdrs: false,
    // Members read single registers.
    allow_direct: true,
    // The shortest window that NATS accepts, in nanoseconds. The subject identifies duplicates, and remembered ids
    // would cost memory.
    duplicate_window: 100_000_000,
  } as const;
}

/** A request to compare one page of the journal with the stream. */
export interface StreamCheckRequest {
  /** The commit that the page follows. */
  readonly after: number;
  /** Whether the member publishes the decisions that the stream lacks. */
  readonly repairs: boolean;
}

/** A store that has left the members. Only it knew whether JetStream has confirmed its later overwrites. */
export interface Departure {
  readonly member: string;
  /** It had no unconfirmed overwrite for the first so many entries of the log of retirement. */
  readonly confirmedEntries: number;
  /** When it left, by the clock of a member. */
  readonly leftMs: number;
}

/** How far a member has removed retired decisions from the stream. Only the one that takes the writes does that. */
export interface StreamErasure {
  /** Whether they cannot be removed at all, because the stream forbids it. */
  readonly deniesPurge: boolean;
  /** The stream has no decision that the first so many entries of the log of retirement cover. */
  readonly erasedEntries: number;
  /** Why the last attempt failed, as a sentence. */
  readonly problem?: string | undefined;
  readonly storage: StreamStorage;
  /** Set if this member has asked for an overwrite that JetStream has not confirmed. */
  readonly hasUnconfirmed?: boolean;
  /** A member of 0.10.0 does not report them. */
  readonly departures?: readonly Departure[];
  /** Absent if the member cannot find them. */
  readonly copies?: readonly StreamCopy[] | undefined;
}

export interface StreamCheck {
  /** The last commit that was compared, and the last one of the journal. */
  readonly upTo: number;
  readonly commits: number;
  /** The number of decided registers that the stream lacks, and the names of the first ones. */
  readonly lacking: number;
  readonly names: readonly string[];
  /** The reason why JetStream rejects decisions at present, in its words. */
  readonly refusal?: string;
  /** Whether JetStream rejected a missing decision as a duplicate. If that lasts, its files are damaged. */
  readonly isBlocked?: boolean;
}
