import { RecentNames } from '../contract/names.ts';
import type { ListRequest, ListResult, ReadResult, WriteResult } from '../contract/outcomes.ts';
import type { RecordedMessage } from '../contract/recording.ts';
import type { MemberStatus } from '../contract/status.ts';
import { isSampled, type Report, type Sample, TRACE_LIMITS, type TraceRequest } from '../contract/trace.ts';
import { attempt } from '../contract/way-in.ts';
import type { Listener } from '../events.ts';
import type { PeerMessage, Presence, Received, Respond, Store, Transport } from '../ports.ts';
import { formatBallot, type MemberId } from '../protocol/ballot.ts';
import type { Opened, Opening, Write } from '../protocol/messages.ts';
import type { Proposal } from '../protocol/register.ts';
import type { Load } from './health.ts';
import type { MemberMetrics } from './metrics.ts';
import {
  ballotText,
  message,
  recordedRegisters,
  recordedReply,
  recordedRequest,
  valueText,
  type Wants,
} from './trace-words.ts';

/** The number of openings that it remembers. */
const OPENINGS_MAX = 256;

/**
 * Describes messages between members for a recording, once for each sampled register in them. The answer to an
 * opening names only the registers that it refuses, so this remembers recent openings with sampled registers.
 */
export class Describer {
  readonly #wants: Wants;
  readonly #openings = new Map<number, Pick<Opening, 'ballot' | 'writes'>>();

  constructor(wants: Wants) {
    this.#wants = wants;
  }

  describe(about: PeerMessage): RecordedMessage[] {
    switch (about.type) {
      case 'requests':
        return about.requests.filter(({ name }) => this.#wants(name)).map(recordedRequest);
      case 'replies':
        return about.replies.filter(({ name }) => this.#wants(name)).map(recordedReply);
      case 'open':
        return this.#describeOpening(about.opening);
      case 'opened':
        return this.#describeOpened(about.opened);
      default:
        return [];
    }
  }

  /** Describes an opening. It asks to accept its writes, and reports earlier ones that were chosen. */
  #describeOpening({ ballot, number, writes, chosen }: Opening): RecordedMessage[] {
    const news = chosen.flatMap((earlier) => {
      const fields = { ballot: formatBallot(ballot), opening: earlier };
      const told = this.#openings.get(earlier)?.writes ?? [];
      return told.map(({ name, proposal }) => message('decide', name, ballot, proposal, fields));
    });
    const wanted = writes.filter(({ name }) => this.#wants(name));
    if (wanted.length === 0) return news;
    this.#remember(number, { ballot, writes: wanted });
    const fields = { ballot: formatBallot(ballot), opening: number, 'registers in it': writes.length };
    const asked = ({ name, proposal }: Write) =>
      message('open', name, ballot, proposal, { ...fields, operation: proposal.opId });
    return [...wanted.map(asked), ...news];
  }

  #describeOpened({ number, refusals }: Opened): RecordedMessage[] {
    const opening = this.#openings.get(number);
    if (opening === undefined) return [];
    const { ballot, writes } = opening;
    const fields = { ballot: formatBallot(ballot), opening: number };
    return writes.map(({ name, proposal }) => {
      const refusal = refusals.find((one) => one.name === name);
      return refusal === undefined ? message('opened', name, ballot, proposal, fields) : recordedReply(refusal);
    });
  }

  #remember(number: number, opening: Pick<Opening, 'ballot' | 'writes'>): void {
    // Deleting it first makes it the latest.
    this.#openings.delete(number);
    this.#openings.set(number, opening);
    const [oldest] = this.#openings.keys();
    if (this.#openings.size > OPENINGS_MAX && oldest !== undefined) this.#openings.delete(oldest);
  }
}

/** The most samples that wait for the next report. Further ones are dropped. */
const SAMPLES_MAX = 2_000;
/** The number of sampled registers that it remembers. */
const REGISTERS_MAX = 1_024;

export interface TracerOptions {
  readonly store: Store;
  /** A clock that the members share as far as possible, in milliseconds with fractions. */
  readonly nowMs: () => number;
  /** Subscribes to the events of the member. */
  readonly subscribe: (listener: Listener) => () => void;
}

/**
 * Samples the events of some registers, while somebody watches. Otherwise it costs one check of `isOn` for each
 * message, and nothing in the store.
 */
export class Tracer {
  readonly #options: TracerOptions;
  readonly #registers = new RecentNames(REGISTERS_MAX);
  #describer = new Describer((name) => this.wants(name));
  #samples: Sample[] = [];
  #watch: TraceRequest | undefined;
  #secondMs = 0;
  #begunInSecond = 0;
  #end: () => void = () => undefined;

  constructor(options: TracerOptions) {
    this.#options = options;
  }

  /** Whether somebody watches. */
  isOn = false;

  /** Starts to sample, or continues with other registers. */
  begin(watch: TraceRequest): void {
    this.#watch = watch;
    if (this.isOn) return;
    this.isOn = true;
    this.#describer = new Describer((name) => this.wants(name));
    const { store, subscribe } = this.#options;
    const unsubscribe = subscribe((event) => {
      if (event.type !== 'decided' || !this.wants(event.name)) return;
      const { ballot, proposal } = event.decision;
      const atMs = this.#options.nowMs();
      this.record({
        atMs,
        type: 'chosen',
        register: event.name,
        ballot: ballotText(ballot),
        value: valueText(proposal, event.name),
      });
    });
    const release = this.#listenTo(store);
    this.#end = () => {
      unsubscribe();
      release();
    };
  }

  end(): void {
    this.isOn = false;
    this.#end();
    this.#registers.clear();
    this.#samples = [];
  }

  /** Removes and returns the samples since the last report. */
  take(): readonly Sample[] {
    const samples = this.#samples;
    this.#samples = [];
    return samples;
  }

  /** Returns whether a register is reported. Once it was, it is until the end. */
  wants(register: string): boolean {
    if (!isSampled(register, this.#watch?.oneIn ?? 1)) return false;
    if (this.#registers.has(register)) return true;
    const nowMs = this.#options.nowMs();
    if (nowMs - this.#secondMs >= 1_000) {
      this.#secondMs = nowMs;
      this.#begunInSecond = 0;
    }
    if (this.#begunInSecond >= TRACE_LIMITS.traceRegistersPerSecondMax) return false;
    this.#begunInSecond += 1;
    this.#registers.add(register);
    return true;
  }

  record(sample: Sample): void {
    if (this.#samples.length < SAMPLES_MAX) this.#samples.push(sample);
  }

  onSent(to: readonly MemberId[], message: PeerMessage): void {
    this.#describe(message, (atMs, about) => ({ atMs, type: 'out', to, message: about }));
  }

  onReceived(from: MemberId, message: PeerMessage): void {
    this.#describe(message, (atMs, about) => ({ atMs, type: 'in', from, message: about }));
  }

  get nowMs(): number {
    return this.#options.nowMs();
  }

  #describe(message: PeerMessage, sampleOf: (atMs: number, about: RecordedMessage) => Sample): void {
    quietly(() => {
      for (const about of this.#describer.describe(message)) this.record(sampleOf(this.nowMs, about));
    });
  }

  /**
   * Records what a store saves, by replacing two of its methods.
   * @returns a function that restores them.
   */
  #listenTo(store: Store): () => void {
    const { save, markDecided } = store;
    const { member } = store.identity;
    store.save = async (changes) => {
      await save.call(store, changes);
      quietly(() => {
        const registers = recordedRegisters(changes, (name) => this.wants(name));
        if (registers.length > 0) this.record({ atMs: this.nowMs, type: 'saved', member, registers });
      });
    };
    store.markDecided = (names) => {
      markDecided.call(store, names);
      const known = names.filter((name) => this.wants(name));
      for (const register of known) this.record({ atMs: this.nowMs, type: 'learned', member, register });
    };
    return () => Object.assign(store, { save, markDecided });
  }
}

/**
 * Ignores an error, and the event with it. Otherwise it would stop the member, whose messages and commits pass
 * through here.
 */
function quietly(tell: () => void): void {
  attempt(tell, () => undefined);
}

/** The part of a member that answers clients. */
interface Answering {
  write(name: string, proposal: Proposal, done: (result: WriteResult) => void): void;
  read(name: string, done: (result: ReadResult) => void): void;
  list(request: ListRequest): Promise<ListResult>;
  status(): MemberStatus;
}

/** The sender of all requests: NATS does not identify it. */
const CLIENT = 'a client';

/** Records the requests of clients, while somebody watches. */
export class TracedRequests implements Answering {
  readonly #member: Answering;
  readonly #tracer: Tracer;
  #calls = 0;

  constructor(member: Answering, tracer: Tracer) {
    this.#member = member;
    this.#tracer = tracer;
  }

  write(name: string, proposal: Proposal, done: (result: WriteResult) => void): void {
    const isTraced = this.#tracer.isOn && this.#tracer.wants(name);
    this.#member.write(name, proposal, isTraced ? this.#traced('write', name, valueText(proposal), done) : done);
  }

  read(name: string, done: (result: ReadResult) => void): void {
    const isTraced = this.#tracer.isOn && this.#tracer.wants(name);
    this.#member.read(name, isTraced ? this.#traced('read', name, undefined, done) : done);
  }

  list(request: ListRequest): Promise<ListResult> {
    return this.#member.list(request);
  }

  status(): MemberStatus {
    return this.#member.status();
  }

  #traced<Result extends ReadResult | WriteResult>(
    operation: 'write' | 'read',
    register: string,
    value: string | undefined,
    done: (result: Result) => void,
  ): (result: Result) => void {
    const { member, incarnation } = this.#member.status();
    this.#calls += 1;
    const id = `${member}/${incarnation}/${this.#calls}`;
    const written = value === undefined ? {} : { value };
    this.#tracer.record({
      atMs: this.#tracer.nowMs,
      type: 'called',
      id,
      client: CLIENT,
      member,
      operation,
      register,
      ...written,
    });
    return (result) => {
      const answer = 'decision' in result ? { value: valueText(result.decision.proposal) } : {};
      this.#tracer.record({ atMs: this.#tracer.nowMs, type: 'returned', id, outcome: result.outcome, ...answer });
      done(result);
    };
  }
}

type OnAnswer = (answer: PeerMessage) => void;

/** Records the messages of a transport, while somebody watches. */
export class TracedTransport implements Transport {
  readonly #transport: Transport;
  readonly #others: readonly MemberId[];
  readonly #tracer: Tracer;

  /**
   * Creates the wrapper.
   * @param others the other members of the epoch, which receive a message to all.
   */
  constructor(transport: Transport, others: readonly MemberId[], tracer: Tracer) {
    this.#transport = transport;
    this.#others = others;
    this.#tracer = tracer;
  }

  get payloadBytesMax(): number {
    return this.#transport.payloadBytesMax;
  }

  get isDenied(): boolean {
    return this.#transport.isDenied === true;
  }

  serve(handler: (message: Received, respond: Respond) => void): void {
    this.#transport.serve((message, respond) => {
      if (!this.#tracer.isOn || message.type === 'pull') return handler(message, respond);
      const { member } = message.sender;
      this.#tracer.onReceived(member, message);
      handler(message, (answer) => {
        this.#tracer.onSent([member], answer);
        respond(answer);
      });
    });
  }

  tell(message: PeerMessage): void {
    if (this.#tracer.isOn) this.#tracer.onSent(this.#others, message);
    this.#transport.tell(message);
  }

  ask(message: PeerMessage, onAnswer: OnAnswer): () => void {
    if (this.#tracer.isOn) this.#tracer.onSent(this.#others, message);
    return this.#transport.ask(message, this.#traced(onAnswer));
  }

  askOne(to: MemberId, message: Received, onAnswer: OnAnswer, onNobody: () => void): () => void {
    if (this.#tracer.isOn && message.type !== 'pull') this.#tracer.onSent([to], message);
    return this.#transport.askOne(to, message, this.#traced(onAnswer), onNobody);
  }

  announce(message: Presence, onAnswer: OnAnswer): () => void {
    return this.#transport.announce(message, onAnswer);
  }

  #traced(onAnswer: OnAnswer): OnAnswer {
    if (!this.#tracer.isOn) return onAnswer;
    return (answer) => {
      this.#tracer.onReceived(answer.sender.member, answer);
      onAnswer(answer);
    };
  }
}

interface Reporting {
  status(): MemberStatus;
  load(): Load;
}

/** Adds the state and the counts of a member to the samples. */
export function reportOf(
  reporting: Reporting,
  { requests }: Pick<MemberMetrics, 'requests'>,
  samples: readonly Sample[],
  atMs: number,
): Report {
  const { member, members, epoch, state, takesWrites, commits, registers } = reporting.status();
  const behindCommits = Math.max(0, ...reporting.load().behind.map((behind) => behind.commits));
  const totals = {
    writes: requests.answered('write'),
    reads: requests.answered('read'),
    commits,
    registers,
    behindCommits,
  };
  return { member, members, epoch, state, takesWrites, atMs, totals, samples };
}
