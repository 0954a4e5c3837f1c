/* What the settings of the stream of decisions mean for erasing. test/nats/README.md lists what is assumed of JetStream. */

/** The fields of JetStream's description of a stream that stele reads. */
export interface StreamInfo {
  readonly created: string;
  readonly config: {
    readonly name: string;
    readonly retention: string;
    readonly discard: string;
    readonly max_age: number;
    readonly num_replicas: number;
    readonly deny_delete?: boolean;
    readonly deny_purge?: boolean;
    readonly metadata?: Readonly<Record<string, string>>;
    readonly mirror?: StreamOrigin;
    readonly sources?: readonly StreamOrigin[];
  };
  readonly state: { readonly last_seq: number; readonly messages: number };
}

interface StreamOrigin {
  readonly name: string;
  readonly filter_subject?: string;
  readonly subject_transforms?: readonly { readonly src: string }[];
}

/** How a stream lets go of messages. */
export interface StreamStorage {
  /** How retired decisions can be removed without harm to readers. */
  readonly removal: 'delete' | 'purge' | 'none';
  /** Whether any message was ever removed, or lost. */
  readonly hasGaps: boolean;
  /** Whether deleting is the only way out of it, so that nothing can have bypassed overwriting. */
  readonly deletesOnly: boolean;
  /** With several, each also has the messages in a Raft log. */
  readonly replicas: number;
  /**
   * Whether all servers that have had it are known to refuse a message before they replicate it. The same servers
   * report a failed overwrite. Absent up to release 0.8.0.
   */
  readonly refusesFirst?: boolean;
  /** When it was created, by the clock of its server. Absent up to release 0.8.0. */
  readonly created?: string;
}

/** A mirror of the stream of decisions, or a stream that has it as a source. */
export interface StreamCopy {
  readonly name: string;
  /** The subjects that it copies. */
  readonly subjects: readonly string[];
}

/** The first release of nats-server whose purge was seen to move no consumer past a live message. */
const SAFE_PURGE = [2, 15, 1];
/** The first release that was seen to keep a refused message out of its Raft logs, and to report a failed overwrite. */
const REFUSES_FIRST = [2, 15, 1];

/** Returns whether a stream keeps its messages until somebody removes them. An operator can make it drop old ones. */
export function keepsAll({ config }: StreamInfo): boolean {
  return config.retention === 'limits' && config.discard === 'new' && config.max_age === 0;
}

export function storageOf(info: StreamInfo): StreamStorage {
  const { config, state } = info;
  const version = config.metadata?.['_nats.ver'] ?? '';
  const mayPurge = !config.deny_purge && isAtLeast(version, SAFE_PURGE);
  return {
    removal: config.deny_delete ? (mayPurge ? 'purge' : 'none') : 'delete',
    hasGaps: state.messages < state.last_seq,
    deletesOnly: !config.deny_delete && config.deny_purge === true && keepsAll(info),
    replicas: config.num_replicas,
    // Raft logs outlast an upgrade. A stream that 2.10 has created has no required level.
    refusesFirst: isAtLeast(version, REFUSES_FIRST) && config.metadata?.['_nats.req.level'] !== undefined,
    created: info.created,
  };
}

/** Describes a stream if it copies from another one. */
export function copyOf({ config }: StreamInfo, origin: string): StreamCopy | undefined {
  const subjects = [config.mirror, ...(config.sources ?? [])].flatMap((from) => {
    if (from?.name !== origin) return [];
    return from.subject_transforms?.map(({ src }) => src || '>') ?? [from.filter_subject || '>'];
  });
  return subjects.length === 0 ? undefined : { name: config.name, subjects };
}

function isAtLeast(version: string, minimum: readonly number[]): boolean {
  const numbers = version.split('.').map((part) => Number.parseInt(part, 10));
  const at = minimum.findIndex((number, index) => numbers[index] !== number);
  return at === -1 || (numbers[at] ?? 0) > (minimum[at] ?? 0);
}
