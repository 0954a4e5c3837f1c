import { createInbox, type Msg, type NatsConnection } from 'nats';
import * as z from 'zod';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { type RecordedEvent, type RecordingHeader, trimmed } from '../../common/formats/recording.ts';
import {
  REPORT_DELAY_MS,
  type Report,
  type Sample,
  sharedNow,
  TRACE_LIMITS,
  type TraceRequest,
  WATCH_LEASE_MS,
} from '../../common/formats/trace.ts';
import { listen } from '../../common/nats-libraries/guarded-callbacks.ts';
import { send } from '../../common/nats-libraries/sending.ts';
import { every } from '../../common/timing/timers.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { memberSource } from '../admin/journal/pull.ts';
import { Chronicle, type ProcessOf } from './chronicle.ts';
import { Holdings } from './holdings.ts';

const COUNT = z.number().nonnegative();
/** The schema of a report. Samples of members are trusted, but anybody may send anything to an inbox. */
const REPORT: z.ZodType<Report> = z.object({
  member: z.string(),
  members: z.array(z.string()).min(1),
  epoch: z.int(),
  state: z.enum(['joining', 'serving', 'draining', 'stopped', 'failed']),
  takesWrites: z.boolean(),
  oneRoundTrip: z.boolean().optional(),
  hasQuorum: z.boolean().optional(),
  isLagKnown: z.boolean().optional(),
  atMs: z.number(),
  totals: z.object({ writes: COUNT, reads: COUNT, commits: COUNT, registers: COUNT, behindCommits: COUNT }),
  samples: z.array(
    z.custom<Sample>((sample) => typeof Object(sample).type === 'string' && Number.isFinite(Object(sample).atMs)),
  ),
});

export interface RecorderOptions {
  readonly connection: NatsConnection;
  readonly prefix: string;
  readonly inboxPrefix?: string | undefined;
  /** The present members, the home first. */
  readonly members: readonly string[];
  readonly processOf?: ProcessOf;
  /** Receives new events ten times a second. */
  readonly onEvents: (events: readonly RecordedEvent[]) => void;
}

/** Watches a cluster, and keeps the recent events. */
export class Recorder {
  readonly header: RecordingHeader;
  readonly #options: RecorderOptions;
  readonly #startMs = Date.now();
  readonly #chronicle: Chronicle;
  readonly #holdings: Holdings;
  #events: RecordedEvent[] = [];
  #stop: (() => void) | undefined;

  constructor(options: RecorderOptions) {
    this.#options = options;
    this.#chronicle = new Chronicle(options.members, options.processOf);
    const subjects = subjectsOf(options.prefix);
    this.#holdings = new Holdings((member) => memberSource(options.connection, subjects, { member, epoch: NO_EPOCH }));
    this.header = {
      format: 'stele-recording',
      version: 1,
      source: 'live',
      members: options.members,
      notes: [
        'This is the real cluster. The page shows the messages that its members reported as sent and received.',
        `A cluster is too busy to show all of it, so members report at most ${TRACE_LIMITS.traceRegistersPerSecondMax} new registers a second. The numbers count everything.`,
        'A write takes a few milliseconds. The picture shows it up to a thousand times slower, one write after the other.',
        'Heartbeats, and the messages with which a member catches up, are left out.',
      ],
    };
  }

  /** The events, the oldest first. */
  get events(): readonly RecordedEvent[] {
    return this.#events;
  }

  get isWatching(): boolean {
    return this.#stop !== undefined;
  }

  /** Starts to watch. */
  start(): void {
    if (this.isWatching) return;
    const { connection, prefix, inboxPrefix } = this.#options;
    this.#chronicle.resume(sharedNow());
    const callback = (error: Error | null, { data }: Msg) => {
      const report = error === null ? REPORT.safeParse(jsonIn(data)).data : undefined;
      if (report !== undefined) this.#chronicle.take(report);
    };
    // Another one follows a lost report or request.
    const ignore = () => undefined;
    const subscription = listen(connection, createInbox(inboxPrefix), { callback }, ignore);
    const ask = () => {
      const watch: TraceRequest = { oneIn: oneInFor(this.#chronicle.operationsPerSecond) };
      send(connection, subjectsOf(prefix).watch, JSON.stringify(watch), { reply: subscription.getSubject() });
      for (const member of this.#chronicle.serving) void this.#lookInto(member);
    };
    ask();
    const timers = [every(WATCH_LEASE_MS / 5, ask, ignore), every(REPORT_DELAY_MS, () => this.#tell(), ignore)];
    this.#stop = () => {
      subscription.unsubscribe();
      for (const stopTimer of timers) stopTimer();
    };
  }

  /** Stops watching. Members stop reporting when their lease ends. */
  stop(): void {
    this.#stop?.();
    this.#stop = undefined;
  }

  /** Adds an event that no member can report, with the time of day. */
  add(event: RecordedEvent): void {
    this.#chronicle.add(event);
  }

  async #lookInto(member: string): Promise<void> {
    for (const found of await this.#holdings.find(member)) this.add(found);
  }

  #tell(): void {
    const events = this.#chronicle
      .upTo(sharedNow())
      .filter((event) => this.#holdings.admit(event))
      .map((event) => ({ ...event, atMs: Math.round((event.atMs - this.#startMs) * 1_000) / 1_000 }));
    if (events.length === 0) return;
    this.#events.push(...events);
    const { traceEventsMax } = TRACE_LIMITS;
    if (this.#events.length > traceEventsMax) this.#events = trimmed(this.#events, traceEventsMax * 0.8);
    this.#options.onEvents(events);
  }
}

/** Returns the size of the sample, so that members need not drop registers at random. */
function oneInFor(operationsPerSecond: number): number {
  const times = operationsPerSecond / (TRACE_LIMITS.traceRegistersPerSecondMax / 2);
  return times <= 1 ? 1 : 2 ** Math.ceil(Math.log2(times));
}
