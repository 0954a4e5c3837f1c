import type { Msg, NatsConnection } from 'nats';
import { subjectsOf } from '../contract/subjects.ts';
import {
  REPORT_DELAY_MS,
  type Report,
  type Sample,
  type TraceRequest,
  WATCH,
  WATCH_LEASE_MS,
} from '../contract/trace.ts';
import { every, listen, type OnFailure } from '../contract/way-in.ts';
import { send } from '../contract/way-out.ts';
import { ADDED_BYTES_MAX, payloadBytesMaxOf } from './connection.ts';

/** The number of pages that can watch a member at the same time. Others are ignored until one leaves. */
const WATCHERS_MAX = 4;

/** The part of a member that is watched. */
export interface TraceSource {
  begin(watch: TraceRequest): void;
  end(): void;
  take(): readonly Sample[];
}

/**
 * Reports to everybody who asks to watch the members of a prefix, until they stop asking.
 * @param reportOf adds the state of the member to the samples.
 * @param onFailure receives the reason why a report was not sent.
 * @returns a function that ends it.
 */
export function serveTrace(
  connection: NatsConnection,
  watched: TraceSource,
  reportOf: (samples: readonly Sample[]) => Report,
  prefix?: string,
  onFailure: OnFailure = () => undefined,
): () => void {
  const { watch, mayAnswerOn } = subjectsOf(prefix);
  /** The time until which each subject receives reports. */
  const watchers = new Map<string, number>();
  let stopReports: (() => void) | undefined;
  const end = () => {
    stopReports?.();
    stopReports = undefined;
    watchers.clear();
    watched.end();
  };
  const report = () => {
    for (const [reply, untilMs] of watchers) if (untilMs < performance.now()) watchers.delete(reply);
    if (watchers.size === 0 || connection.isClosed() || connection.isDraining()) return end();
    const payloads = partsOf(reportOf(watched.take()), payloadBytesMaxOf(connection) - ADDED_BYTES_MAX);
    const failures = [...watchers.keys()].flatMap((reply) =>
      payloads.map((payload) => send(connection, reply, payload)),
    );
    const failure = failures.find((one) => one !== undefined);
    if (failure !== undefined) onFailure(failure);
  };
  const callback = (error: Error | null, { data, reply }: Msg) => {
    // Only inboxes are answered. Otherwise the sender could make a member publish on any subject.
    if (error !== null || !mayAnswerOn(reply)) return;
    if (!watchers.has(reply) && watchers.size >= WATCHERS_MAX) return;
    const asked = parseWatch(data);
    if (asked === undefined) return;
    watchers.set(reply, performance.now() + WATCH_LEASE_MS);
    watched.begin(asked);
    stopReports ??= every(REPORT_DELAY_MS, report, onFailure);
  };
  const subscription = listen(connection, watch, { callback }, onFailure);
  return () => {
    subscription.unsubscribe();
    if (stopReports !== undefined) end();
  };
}

/**
 * Encodes a report as one payload, or as several if it is larger than NATS carries. Each part is a report, up to the
 * time of its last sample. A sample that is too large by itself is left out.
 */
function partsOf(report: Report, bytesMax: number): Buffer[] {
  const { samples } = report;
  const whole = Buffer.from(JSON.stringify(report));
  if (whole.length <= bytesMax || samples.length === 0) return [whole];
  if (samples.length === 1) return partsOf({ ...report, samples: [] }, bytesMax);
  const half = Math.ceil(samples.length / 2);
  const first = samples.slice(0, half);
  const atMs = first.at(-1)?.atMs ?? report.atMs;
  return [
    ...partsOf({ ...report, atMs, samples: first }, bytesMax),
    ...partsOf({ ...report, samples: samples.slice(half) }, bytesMax),
  ];
}

function parseWatch(data: Uint8Array): TraceRequest | undefined {
  try {
    return WATCH.parse(JSON.parse(new TextDecoder().decode(data)));
  } catch {
    return undefined;
  }
}
