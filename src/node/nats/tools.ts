import type { Msg } from 'nats';
import { type Group, problemWithShare } from '../../common/contract/group.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import { refused } from '../../common/contract/outcomes.ts';
import type { RetireRequest, RetireResult } from '../../common/contract/retirement.ts';
import { CHANGE } from '../../common/formats/epoch.ts';
import { FORGET } from '../../common/formats/roster.ts';
import {
  REPORT_DELAY_MS,
  type Report,
  type Sample,
  type TraceRequest,
  WATCH,
  WATCH_LEASE_MS,
} from '../../common/formats/trace.ts';
import { payloadBytesMaxOf, send } from '../../common/nats-libraries/sending.ts';
import { every } from '../../common/timing/timers.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { MembershipChange } from '../../protocol/epochs.ts';
import { ADDED_BYTES_MAX, receiveOn } from './connection.ts';
import { type QueueWeight, WEIGHTS } from './queue-weight.ts';
import { retireRequestIn } from './retire-request.ts';
import { Replies, type RepliesOptions } from './service/reply.ts';

/* Serves the tools of operators: the commands that ask one member, and the page that watches all. */

interface CommandOptions extends RepliesOptions {
  /** Applies to the commands in a queue group. */
  readonly queueWeight?: QueueWeight;
}

/**
 * Answers the requests of a command with JSON.
 * @param handle answers now or later. `shorter` is sent if NATS does not carry the body.
 * @param queue the queue group, if one member is to get each request.
 * @returns a function that stops it.
 */
export function serveCommand(
  options: CommandOptions,
  subject: string,
  handle: (request: Msg, answer: (body: object, shorter?: object) => void) => unknown,
  queue?: string,
): () => void {
  const replies = new Replies(options);
  const replyOf = (body: object) => ({ payload: Buffer.from(JSON.stringify(body)) });
  const receive = (request: Msg) =>
    handle(request, (body, shorter) =>
      replies.send(request, { ...replyOf(body), ...(shorter && { ifTooLarge: () => replyOf(shorter) }) }),
    );
  const subscribe = () => receiveOn(options.connection, subject, receive, options.onFailure, queue);
  const subscription = subscribe();
  const stopRepeating = queue === undefined ? undefined : options.queueWeight?.repeat(WEIGHTS.command, subscribe);
  return () => {
    stopRepeating?.();
    subscription.unsubscribe();
  };
}

/**
 * Handles the requests of operators to change the members, and to remove stores without a vote.
 * @returns a function that stops it.
 */
export function serveChanges(
  options: RepliesOptions,
  id: MemberId,
  member: { change(epoch: number, change: MembershipChange): string | null },
  roster: { forget(storeIds: readonly string[]): Promise<string | null> },
): () => void {
  return serveCommand(options, options.subjects.changeOf(id), async (request, answer) => {
    const { data: removal } = FORGET.safeParse(jsonIn(request.data));
    if (removal !== undefined) return answer({ problem: await roster.forget(removal.forget) });
    const { data } = CHANGE.safeParse(jsonIn(request.data));
    const illFormed =
      'The request for other members is ill-formed. Nothing was changed. Use "stele members" of the same release.';
    answer({ problem: data === undefined ? illFormed : member.change(data.epoch, data) });
  });
}

/**
 * Handles requests to retire registers. NATS passes each to one member. The name is in the subject, so that permissions
 * can limit it, and the answer is a `RetireResult` as JSON.
 * @returns a function that stops it.
 */
export function serveRetiring(
  options: CommandOptions & { readonly group?: Group | undefined },
  retire: (request: RetireRequest, done: (result: RetireResult) => void) => void,
): () => void {
  const { retireOf, queue, mayAnswerOn } = options.subjects;
  const handle = (message: Msg, answer: (body: object) => void) => {
    const { subject, reply } = message;
    // Any user can name this subject as the reply subject of a request to some service, or to JetStream. The answers that
    // arrive that way have no inbox of their own.
    if (!mayAnswerOn(reply) || !subject.startsWith(retireOf(''))) return;
    const name = subject.slice(retireOf('').length);
    const [request, ofOthers] = [retireRequestIn(name, message), problemWithShare(name, options.group)];
    if (typeof request === 'string') answer(refused(400, `${request} Nothing was retired.`));
    else if (ofOthers !== undefined) answer(refused(403, ofOthers));
    else retire(request, answer);
  };
  return serveCommand(options, retireOf('>'), handle, queue);
}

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
 * @returns a function that ends it.
 */
export function serveTrace(
  { connection, subjects, onFailure }: RepliesOptions,
  watched: TraceSource,
  reportOf: (samples: readonly Sample[]) => Report,
): () => void {
  const { watch, mayAnswerOn } = subjects;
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
  const receive = ({ data, reply }: Msg) => {
    // Only inboxes are answered. Otherwise the sender could make a member publish on any subject.
    if (!mayAnswerOn(reply)) return;
    if (!watchers.has(reply) && watchers.size >= WATCHERS_MAX) return;
    const asked = WATCH.safeParse(jsonIn(data)).data;
    if (asked === undefined) return;
    watchers.set(reply, performance.now() + WATCH_LEASE_MS);
    watched.begin(asked);
    stopReports ??= every(REPORT_DELAY_MS, report, onFailure);
  };
  const subscription = receiveOn(connection, watch, receive, onFailure);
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
