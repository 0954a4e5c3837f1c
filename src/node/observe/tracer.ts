import type { ReadResult, WriteResult } from '../../common/contract/outcomes.ts';
import type { Listener } from '../../common/events.ts';
import type { RecordedMessage } from '../../common/formats/recording.ts';
import { isSampled, type Sample, TRACE_LIMITS, type TraceRequest } from '../../common/formats/trace.ts';
import type { PeerMessage, Store, StoreTracing, Tracing } from '../../common/ports.ts';
import { RecentNames } from '../../common/recent-names.ts';
import { attempt } from '../../common/timing/timers.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Change, Proposal } from '../../protocol/register.ts';
import { ballotText, Describer, recordedRegisters, valueText } from './trace-words.ts';

/** The most samples that wait for the next report. Further ones are dropped. */
const SAMPLES_MAX = 2_000;
/** The number of sampled registers that it remembers. */
const REGISTERS_MAX = 1_024;
/** The sender of all requests: NATS does not identify it. */
const CLIENT = 'a client';

export interface TracerOptions {
  readonly store: Store;
  /** A clock that the members share as far as possible, in milliseconds with fractions. */
  readonly nowMs: () => number;
  /** Subscribes to the events of the member. */
  readonly subscribe: (listener: Listener) => () => void;
}

/**
 * Samples the events of some registers, while somebody watches. Otherwise it costs one check of `isOn` for each
 * message and commit.
 */
export class Tracer implements Tracing, StoreTracing {
  isOn = false;
  readonly #options: TracerOptions;
  readonly #registers = new RecentNames(REGISTERS_MAX);
  #describer = new Describer((name) => this.#wants(name));
  #samples: Sample[] = [];
  #watch: TraceRequest | undefined;
  #calls = 0;
  #secondMs = 0;
  #begunInSecond = 0;
  #unsubscribe: (() => void) | undefined;

  constructor(options: TracerOptions) {
    this.#options = options;
  }

  /** Starts to sample, or continues with other registers. */
  begin(watch: TraceRequest): void {
    this.#watch = watch;
    if (this.isOn) return;
    this.isOn = true;
    this.#describer = new Describer((name) => this.#wants(name));
    this.#unsubscribe = this.#options.subscribe((event) => {
      if (event.type !== 'decided' || !this.#wants(event.name)) return;
      const { name: register, decision } = event;
      const ballot = ballotText(decision.ballot);
      this.#record({
        atMs: this.#nowMs,
        type: 'chosen',
        register,
        ballot,
        value: valueText(decision.proposal, register),
      });
    });
  }

  end(): void {
    this.isOn = false;
    this.#unsubscribe?.();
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
  #wants(register: string): boolean {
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

  #record(sample: Sample): void {
    if (this.#samples.length < SAMPLES_MAX) this.#samples.push(sample);
  }

  onRequest<Result extends ReadResult | WriteResult>(
    register: string,
    done: (result: Result) => void,
    proposal?: Proposal,
  ): (result: Result) => void {
    if (!this.#wants(register)) return done;
    const { member, incarnation } = this.#options.store.identity;
    this.#calls += 1;
    const id = `${member}/${incarnation}/${this.#calls}`;
    const operation = proposal === undefined ? 'read' : 'write';
    const written = proposal === undefined ? {} : { value: valueText(proposal), opId: proposal.opId };
    this.#record({ atMs: this.#nowMs, type: 'called', id, client: CLIENT, member, operation, register, ...written });
    return (result) => {
      const answer = 'decision' in result ? { value: valueText(result.decision.proposal) } : {};
      this.#record({ atMs: this.#nowMs, type: 'returned', id, outcome: result.outcome, ...answer });
      done(result);
    };
  }

  onSent(to: readonly MemberId[], message: PeerMessage): void {
    this.#describe(message, (atMs, about) => ({ atMs, type: 'out', to, message: about }));
  }

  onReceived(from: MemberId, message: PeerMessage): void {
    this.#describe(message, (atMs, about) => ({ atMs, type: 'in', from, message: about }));
  }

  onSaved(changes: readonly Change[]): void {
    if (!this.isOn) return;
    const { member } = this.#options.store.identity;
    quietly(() => {
      const registers = recordedRegisters(changes, (name) => this.#wants(name));
      if (registers.length > 0) this.#record({ atMs: this.#nowMs, type: 'saved', member, registers });
    });
  }

  onMarkedDecided(names: readonly string[]): void {
    if (!this.isOn) return;
    const { member } = this.#options.store.identity;
    const known = names.filter((name) => this.#wants(name));
    for (const register of known) this.#record({ atMs: this.#nowMs, type: 'learned', member, register });
  }

  get #nowMs(): number {
    return this.#options.nowMs();
  }

  #describe(message: PeerMessage, sampleOf: (atMs: number, about: RecordedMessage) => Sample): void {
    quietly(() => {
      for (const about of this.#describer.describe(message)) this.#record(sampleOf(this.#nowMs, about));
    });
  }
}

/**
 * Ignores an error, and the event with it. Otherwise it would stop the member, whose messages and commits pass
 * through here.
 */
function quietly(tell: () => void): void {
  attempt(tell, () => undefined);
}
