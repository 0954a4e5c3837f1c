import type { Answered } from '../../common/contract/outcomes.ts';
import type { Listener, MemberEvent } from '../../common/events.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Round } from '../../protocol/proposer.ts';
import { type Histogram, millisecondsHistogram, registersHistogram } from './histogram.ts';
import { type Metric, type MetricSample, metric } from './prometheus.ts';

const RESULTS = ['won', 'found', 'beaten', 'empty', 'timeout'] as const;
type RoundResult = (typeof RESULTS)[number];

const noResults = (): Record<RoundResult, number> => ({ won: 0, found: 0, beaten: 0, empty: 0, timeout: 0 });

/** Counts the events of a member. Batches are counted as a whole where that is possible. */
export class EventCounts {
  readonly #members: () => readonly MemberId[];
  readonly #batches = {
    opening: registersHistogram(),
    prepare: registersHistogram(),
    accept: registersHistogram(),
    query: registersHistogram(),
  };
  readonly #results = { opening: noResults(), round: noResults() };
  readonly #commitMs = millisecondsHistogram();
  readonly #commitRegisters = registersHistogram();
  readonly #roundTripMs = new Map<MemberId, Histogram>();
  readonly #refusals = new Map<string, { readonly labels: MetricSample[0]; times: number }>();
  #shed = 0;
  #charges = 0;
  #troubles = 0;

  /**
   * Creates the counts of a member.
   * @param members the members of the cluster. Processes of any other name share one label.
   */
  constructor(members: () => readonly MemberId[]) {
    this.#members = members;
  }

  /** Counts an event. */
  readonly hear: Listener = (event) => {
    switch (event.type) {
      case 'asked':
        return this.#countAsked(event.requests);
      case 'opening':
        return this.#batches.opening.record(event.opening.writes.length);
      case 'proposed': {
        const results = this.#results[event.isOpening ? 'opening' : 'round'];
        for (const outcome of event.outcomes) results[resultOf(outcome)] += 1;
        return;
      }
      case 'committed':
        this.#commitMs.record(event.tookMs);
        return this.#commitRegisters.record(event.registers);
      case 'overloaded':
        this.#shed += event.requests;
        return;
      case 'charge':
        this.#charges += Number(event.takesWrites);
        return;
      case 'trouble':
        this.#troubles += 1;
        return;
      case 'welcomed':
        return this.#roundTripOf(event.by).record(event.tookMs);
      case 'peer-refused':
        return this.#countRefusal(event);
    }
  };

  metrics(): Metric[] {
    const { opening: fastAccept, round } = this.#results;
    const batches = Object.entries(this.#batches).map(
      ([kind, histogram]): MetricSample => [{ kind }, { histogram, factor: 1 }],
    );
    const rounds = Object.entries(this.#results).flatMap(([kind, results]) =>
      RESULTS.map((result): MetricSample => [{ kind, result }, results[result]]),
    );
    const roundTrips = Array.from(
      this.#roundTripMs,
      ([peer, histogram]): MetricSample => [{ peer }, { histogram, factor: 0.001 }],
    );
    const refusals = Array.from(this.#refusals.values(), ({ labels, times }): MetricSample => [labels, times]);
    const commitMs = { histogram: this.#commitMs, factor: 0.001 };
    const commitRegisters = { histogram: this.#commitRegisters, factor: 1 };
    return [
      metric('counter', 'stele_decided_total', 'Registers that this member got decided.', [
        [{ way: 'opening' }, fastAccept.won],
        [{ way: 'round' }, round.won],
      ]),
      metric('counter', 'stele_rounds_total', 'Rounds of single registers that this member finished.', rounds),
      metric('histogram', 'stele_batch_registers', 'Registers in one message of the proposer or the reader.', batches),
      metric('histogram', 'stele_commit_duration_seconds', 'Time of one synced transaction.', commitMs),
      metric('histogram', 'stele_commit_registers', 'Registers in one synced transaction.', commitRegisters),
      metric('counter', 'stele_acceptor_shed_total', 'Requests of members that were dropped under load.', this.#shed),
      metric('counter', 'stele_charges_total', 'Times that this member began to take the writes.', this.#charges),
      metric('histogram', 'stele_peer_round_trip_seconds', 'Time from a hello to the answer of a peer.', roundTrips),
      metric('counter', 'stele_peer_refused_total', 'Processes that this member ignores.', refusals),
      metric('counter', 'stele_trouble_total', 'Problems that this member reported in its log.', this.#troubles),
    ];
  }

  /** Counts requests. A message has requests of one type. Decisions are notices, not requests. */
  #countAsked(requests: Extract<MemberEvent, { type: 'asked' }>['requests']): void {
    const type = requests[0]?.type ?? 'decide';
    if (type !== 'decide') this.#batches[type].record(requests.length);
  }

  #roundTripOf(peer: MemberId): Histogram {
    const histogram = this.#roundTripMs.get(peer) ?? millisecondsHistogram();
    this.#roundTripMs.set(peer, histogram);
    return histogram;
  }

  #countRefusal({ member, refusal }: Extract<MemberEvent, { type: 'peer-refused' }>): void {
    const peer = this.#members().includes(member) ? member : 'other';
    const key = `${peer} ${refusal}`;
    const counted = this.#refusals.get(key) ?? { labels: { peer, refusal }, times: 0 };
    counted.times += 1;
    this.#refusals.set(key, counted);
  }
}

/** Returns the result of a round. One that is not settled got no majority in time. */
function resultOf(round: Round): RoundResult {
  switch (round.phase) {
    case 'chosen':
      return round.isCounted ? 'won' : 'found';
    case 'beaten':
    case 'empty':
      return round.phase;
    default:
      return 'timeout';
  }
}

const OUTCOMES = {
  write: ['won', 'lost', 'unknown', 'refused'],
  read: ['decided', 'empty', 'listed', 'unavailable', 'refused'],
} as const;

type CountedOperation = keyof typeof OUTCOMES;
type PerOutcome<Value> = Record<string, Value>;

/** The reasons for a refusal, by its code. Every other code stands for a bad input. */
const REASONS: Readonly<Record<number, string>> = { 410: 'retired', 413: 'size', 429: 'busy', 503: 'not_serving' };

/** Counts the operations of clients, by their outcomes. */
export class RequestCounts {
  readonly #operations = new Map<string, { op: CountedOperation; form: string; counts: PerOutcome<number> }>();
  readonly #durations = {
    write: perOutcome('write', millisecondsHistogram),
    read: perOutcome('read', millisecondsHistogram),
  };
  readonly #refused: Record<string, number> = { input: 0, retired: 0, size: 0, busy: 0, not_serving: 0 };

  /**
   * Creates the function that counts the answers of one endpoint.
   * @param form the form of its requests: `subject`, `envelope`, `batch` or `observer`.
   */
  readonly counterOf = (
    op: CountedOperation,
    form: string,
  ): ((results: readonly Answered[], tookMs: number) => void) => {
    const key = `${op} ${form}`;
    const known = this.#operations.get(key);
    const counts = known?.counts ?? perOutcome(op, () => 0);
    if (known === undefined) this.#operations.set(key, { op, form, counts });
    const durations = this.#durations[op];
    return (results, tookMs) => {
      for (const { outcome, code = 0 } of results) {
        (counts[outcome] as number) += 1;
        (durations[outcome] as Histogram).record(tookMs);
        if (outcome === 'refused') (this.#refused[REASONS[code] ?? 'input'] as number) += 1;
      }
    };
  };

  /** The number of operations that were refused for overload. */
  get refusedAsBusy(): number {
    return this.#refused.busy ?? 0;
  }

  /** Returns the number of answered operations of a kind, whatever their outcome. */
  answered(verb: CountedOperation): number {
    let sum = 0;
    for (const { op, counts } of this.#operations.values()) {
      if (op === verb) for (const count of Object.values(counts)) sum += count;
    }
    return sum;
  }

  metrics(): Metric[] {
    const operations = [...this.#operations.values()].flatMap(({ op, form, counts }) =>
      Object.entries(counts).map(([outcome, count]): MetricSample => [{ op, form, outcome }, count]),
    );
    const durations = Object.entries(this.#durations).flatMap(([op, histograms]) =>
      Object.entries(histograms).map(
        ([outcome, histogram]): MetricSample => [
          { op, outcome },
          { histogram, factor: 0.001 },
        ],
      ),
    );
    const refused = Object.entries(this.#refused).map(([reason, count]): MetricSample => [{ reason }, count]);
    return [
      metric('counter', 'stele_requests_total', 'Operations of clients that were answered.', operations),
      metric('histogram', 'stele_request_duration_seconds', 'Time from a request to its answer.', durations),
      metric('counter', 'stele_refused_total', 'Operations of clients that were refused.', refused),
    ];
  }
}

function perOutcome<Value>(op: CountedOperation, initial: () => Value): PerOutcome<Value> {
  return Object.fromEntries(OUTCOMES[op].map((outcome) => [outcome, initial()]));
}
