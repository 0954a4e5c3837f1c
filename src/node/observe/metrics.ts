import type { MemberStatus } from '../../common/contract/status.ts';
import type { Report, Sample } from '../../common/formats/trace.ts';
import type { Settings } from '../../common/settings.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { EventCounts, RequestCounts } from './counts.ts';
import type { Load } from './health.ts';
import { formatMetrics, type Metric, type MetricSample, metric } from './prometheus.ts';
import { connectedMetric, quorumMetric, stateMetric } from './starting.ts';

/** The values that are read at each scrape. */
export interface Sources {
  readonly status: () => MemberStatus;
  readonly load: () => Load;
  /** See `Readiness.hasQuorum`. */
  readonly hasQuorum: () => boolean;
  readonly settings: Settings;
  /** The versions of the program and of Node. */
  readonly build: { readonly version: string; readonly node: string };
  /** The schema version of the store. Undefined if that is not known. */
  readonly schema: () => Promise<number | undefined>;
  /** The disk of the store. Undefined if the system does not report it. */
  readonly disk: () => Promise<Disk | undefined>;
  /** How far the stream of decisions is erased. Undefined unless this member has to erase one. */
  readonly erasedInStream?: () => number | undefined;
  /** The bytes of the store that are free for reuse. Undefined if that is not known. */
  readonly reusableBytes: () => Promise<number | undefined>;
}

interface Disk {
  readonly journalBytes: number;
  readonly indexBytes: number;
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The metrics of a member. Events are counted as they happen, and everything else is read at a scrape. */
export class MemberMetrics {
  readonly events: EventCounts;
  readonly requests = new RequestCounts();
  /** The history of the connection to NATS, kept by the caller. */
  readonly nats = { isConnected: true, reconnects: 0, dropped: 0, published: 0, unpublished: 0, refusedByStream: 0 };
  readonly #sources: Sources;

  constructor(sources: Sources) {
    this.#sources = sources;
    this.events = new EventCounts(() => sources.status().members);
  }

  /**
   * Counts changes of the connection to NATS.
   * @param type the type of its status event.
   */
  onConnection(type: string): void {
    if (type === 'disconnect') this.nats.isConnected = false;
    if (type !== 'reconnect') return;
    this.nats.isConnected = true;
    this.nats.reconnects += 1;
  }

  /** Returns all metrics in the text format of Prometheus. Every series has the labels `cluster` and `member`. */
  async text(): Promise<string> {
    const { status, load, settings, disk, reusableBytes, schema } = this.#sources;
    const [usage, reusable, version] = await Promise.all([disk(), reusableBytes(), schema()]);
    const build = { ...this.#sources.build, schema: version ?? '' };
    const now = status();
    const metrics = [
      metric('gauge', 'stele_build_info', 'Versions of the program, of Node and of the store.', [[build, 1]]),
      stateMetric(now.state),
      quorumMetric(this.#sources.hasQuorum()),
      ...ofCluster(now),
      ...this.requests.metrics(),
      ...ofLoad(now, load(), settings),
      ...this.events.metrics(),
      ...ofStore(now, usage, reusable),
      ...ofRetirement(now),
      ...ofStream(now, this.#sources.erasedInStream?.()),
      ...this.#ofNats(),
    ];
    return formatMetrics(metrics, { cluster: now.cluster, member: now.member });
  }

  /** Adds the state and the counts of the member to the samples of a trace. */
  reportOf(samples: readonly Sample[], atMs: number): Report {
    const status = this.#sources.status();
    const { member, members, epoch, state, takesWrites, oneRoundTrip, commits, registers } = status;
    const { behind } = this.#sources.load();
    const behindCommits = Math.max(0, ...behind.map((peer) => peer.commits));
    const peersUp = status.peers.filter(({ up }) => up).length;
    const isLagKnown = status.peers.length === 0 || (peersUp > 0 && behind.length >= peersUp);
    const writes = this.requests.answered('write');
    const reads = this.requests.answered('read');
    const totals = { writes, reads, commits, registers, behindCommits };
    const hasQuorum = this.#sources.hasQuorum();
    return { member, members, epoch, state, takesWrites, oneRoundTrip, hasQuorum, isLagKnown, atMs, totals, samples };
  }

  #ofNats(): Metric[] {
    const { isConnected, reconnects, dropped, published, unpublished, refusedByStream } = this.nats;
    return [
      connectedMetric(isConnected),
      metric('counter', 'stele_nats_reconnects_total', 'Times that the connection to NATS came back.', reconnects),
      metric('counter', 'stele_nats_dropped_total', 'Messages that could not be read.', dropped),
      metric('counter', 'stele_published_total', 'Decisions that were published for subscribers.', [
        [{ sink: 'subject', result: 'published' }, published],
        [{ sink: 'subject', result: 'failed' }, unpublished],
      ]),
      metric('counter', 'stele_stream_refused_total', 'Decisions that the stream rejected.', refusedByStream),
    ];
  }
}

function ofCluster(status: MemberStatus): Metric[] {
  const { members, epoch, member, incarnation, takesWrites, oneRoundTrip = false, clash, peers } = status;
  const up = [...(epoch === NO_EPOCH ? [] : [member]), ...peers.flatMap((peer) => (peer.up ? peer.member : []))];
  const [home = member] = members;
  const silent = peers.flatMap(({ member: peer, silentMs }): MetricSample[] =>
    silentMs === null ? [] : [[{ peer }, silentMs / 1_000]],
  );
  return [
    metric('gauge', 'stele_home_reachable', 'Whether the member hears the home, or is it.', up.includes(home)),
    metric('gauge', 'stele_takes_writes', 'Whether the member is in charge of the writes.', takesWrites),
    metric('gauge', 'stele_one_round_trip', 'Whether it is in charge, and writes in one round trip.', oneRoundTrip),
    metric('gauge', 'stele_clash', 'Whether another cluster serves on the prefix.', clash !== null),
    metric('gauge', 'stele_incarnation', 'The number of starts of the store.', incarnation),
    metric('gauge', 'stele_members', 'The size of the cluster.', members.length),
    metric('gauge', 'stele_epoch', 'The changes of members so far.', epoch),
    metric('gauge', 'stele_peer_up', 'Whether the member hears a peer.', [
      ...peers.map((peer): MetricSample => [{ peer: peer.member }, peer.up]),
    ]),
    metric('gauge', 'stele_peer_silent_seconds', 'Time since a peer was last heard.', silent),
  ];
}

function ofLoad({ pending }: MemberStatus, load: Load, settings: Settings): Metric[] {
  const { pendingOperationsMax, pendingBytesMax } = settings;
  return [
    metric('gauge', 'stele_pending_operations', 'Operations of clients under way.', pending),
    metric(
      'gauge',
      'stele_pending_operations_limit',
      'The limit of these operations; further ones are refused.',
      pendingOperationsMax,
    ),
    metric('gauge', 'stele_pending_bytes', 'Bytes of the values under way.', load.pendingBytes),
    metric(
      'gauge',
      'stele_pending_bytes_limit',
      'The limit of these bytes; further operations are refused.',
      pendingBytesMax,
    ),
    metric('gauge', 'stele_acceptor_waiting', 'Requests of members that wait at the acceptor.', load.acceptorWaiting),
    metric('counter', 'stele_recalls_total', 'Requests by whether the decision was in memory.', [
      [{ result: 'hit' }, load.recalls.hit],
      [{ result: 'miss' }, load.recalls.miss],
    ]),
    metric('gauge', 'stele_behind_commits', 'Commits of a peer that the member has not looked through yet.', [
      ...load.behind.map(({ member: peer, commits }): MetricSample => [{ peer }, commits]),
    ]),
    metric('gauge', 'stele_behind_registers', 'Registers that a peer has and the member has not.', [
      ...load.behind.map(({ member: peer, registers }): MetricSample => [{ peer }, registers]),
    ]),
    metric(
      'gauge',
      'stele_saving_seconds',
      'Time that the oldest commit or read under way has taken so far.',
      load.savingMs / 1_000,
    ),
  ];
}

function ofStore(status: MemberStatus, disk: Disk | undefined, reusable: number | undefined): Metric[] {
  const { registers, commits, storeDamaged = false } = status;
  const bytes = (field: keyof Disk): MetricSample[] => (disk === undefined ? [] : [[{}, disk[field]]]);
  return [
    metric('gauge', 'stele_registers', 'Registers that the store has a state of.', registers),
    metric('counter', 'stele_commits_total', 'Commits since the store was made.', commits),
    metric('gauge', 'stele_store_damaged', 'Whether the member has found damage in its store.', storeDamaged),
    metric('gauge', 'stele_journal_bytes', 'Size of the journal.', bytes('journalBytes')),
    metric('gauge', 'stele_index_bytes', 'Size of the saved index.', bytes('indexBytes')),
    metric('gauge', 'stele_store_reusable_bytes', 'Bytes of the files of the store that are free for reuse.', [
      ...(reusable === undefined ? [] : [[{}, reusable] satisfies MetricSample]),
    ]),
    metric('gauge', 'stele_disk_free_bytes', 'Free bytes of the disk.', bytes('freeBytes')),
    metric('gauge', 'stele_disk_size_bytes', 'Size of the disk.', bytes('totalBytes')),
  ];
}

function ofStream({ streamMissing = false }: MemberStatus, erasedEntries: number | undefined): Metric[] {
  const help = 'Changes of the rules whose decisions the stream no longer has.';
  return [
    metric('gauge', 'stele_stream_missing', 'Whether the member had a stream, and finds none.', streamMissing),
    metric('gauge', 'stele_stream_erased_entries', help, erasedEntries === undefined ? [] : [[{}, erasedEntries]]),
  ];
}

function ofRetirement({ retirement }: MemberStatus): Metric[] {
  const { rules = 0, entries = 0, erasedEntries = 0, erasedRegisters = 0, freedBytes = 0 } = retirement ?? {};
  const markLagMs = retirement?.markLagMs ?? 0;
  return [
    metric('gauge', 'stele_retirement_rules', 'Rules of retirement that the store has applied.', rules),
    metric('gauge', 'stele_retirement_entries', 'Changes of these rules that the store has applied.', entries),
    metric('gauge', 'stele_retirement_erased_entries', 'Changes whose registers the store has erased.', erasedEntries),
    metric('counter', 'stele_erased_registers_total', 'Retired registers that the store has erased.', erasedRegisters),
    metric('counter', 'stele_freed_bytes_total', 'Bytes that erasing has freed in the journal.', freedBytes),
    metric('gauge', 'stele_mark_lag_seconds', 'Time by which the slowest moving mark is overdue.', markLagMs / 1_000),
  ];
}
