import { isOlderServer } from './server-version.ts';

/* What the settings of the stream of decisions mean for erasing. test/node/nats/README.md lists what is assumed of JetStream. */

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
  /** Whether it forbids deleting a message. It then keeps retired decisions: JetStream cannot undo that setting. */
  readonly deniesDelete: boolean;
  /** Whether any message was ever removed, or lost. */
  readonly hasGaps: boolean;
  /** Whether deleting is the only way out of it, so that nothing can have bypassed overwriting. */
  readonly deletesOnly: boolean;
  /** With several, each also has the messages in a Raft log. */
  readonly replicas: number;
  /**
   * Whether all servers that have had it are known to refuse a message before they replicate it. The same servers
   * report a failed overwrite.
   */
  readonly refusesFirst: boolean;
  /** When it was created, by the clock of its server. */
  readonly created: string;
}

/** A mirror of the stream of decisions, or a stream that has it as a source. */
export interface StreamCopy {
  readonly name: string;
  /** The subjects that it copies. */
  readonly subjects: readonly string[];
}

/** The first nats-server that was seen to keep a refused message out of its Raft logs, and to report a failed overwrite. */
const REFUSES_FIRST = '2.15.1';

/** Returns whether a stream keeps its messages until somebody removes them. An operator can make it drop old ones. */
export function keepsAll({ config }: StreamInfo): boolean {
  return config.retention === 'limits' && config.discard === 'new' && config.max_age === 0;
}

export function storageOf(info: StreamInfo): StreamStorage {
  const { config, state } = info;
  // A server before 2.11 does not name its version.
  const version = config.metadata?.['_nats.ver'] || '0';
  return {
    deniesDelete: config.deny_delete === true,
    hasGaps: state.messages < state.last_seq,
    deletesOnly: !config.deny_delete && config.deny_purge === true && keepsAll(info),
    replicas: config.num_replicas,
    // Raft logs outlast an upgrade. A stream that 2.10 has created has no required level.
    refusesFirst: !isOlderServer(version, REFUSES_FIRST) && config.metadata?.['_nats.req.level'] !== undefined,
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
