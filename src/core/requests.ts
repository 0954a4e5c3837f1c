import { type ReadResult, type Refused, refused, type WriteResult } from '../contract/outcomes.ts';
import type { Clock } from '../ports.ts';
import type { Decision, Proposal } from '../protocol/register.ts';
import type { MemberContext } from './context.ts';
import type { DecisionCache } from './learner.ts';
import type { QuorumReader } from './reader.ts';
import type { TaskResult, Tasks } from './tasks.ts';

/** The least time over which finished operations are counted. It outlasts a slow commit, which ends a whole batch. */
const WINDOW_MS = 1_000;
/** The least limit. It leaves a member enough to do to find out that it has become faster. */
const LIMIT_MIN = 128;

/**
 * Limits the operations of one kind to those that the member can finish in time. There is no limit until a queue has
 * stood for two whole windows, so a burst is taken whole. From then on, the limit follows the rate at which operations
 * finish: by Little's law, a queue takes its length divided by that rate.
 */
export class Backlog {
  readonly #clock: Clock;
  readonly #waitMs: number;
  #count = 0;
  #limit = Number.POSITIVE_INFINITY;
  /** The last time at which the limit was lowered or held an operation back. */
  #neededMs = 0;
  /** The start of the window. It moves on while nothing is under way. */
  #sinceMs = 0;
  /** The last time at which an operation ended. */
  #endedMs = 0;
  /** The operations that were carried out in the window, and the fewest that were under way. */
  #finished = 0;
  #lowest = 0;
  /** Whether a queue stood in the window before. One alone may be a disk that paused. */
  #stoodBefore = false;

  /** @param waitMs the time in which everything under way should finish. */
  constructor(clock: Clock, waitMs: number) {
    this.#clock = clock;
    this.#waitMs = waitMs;
  }

  /** Returns whether one more operation may begin. */
  hasRoom(): boolean {
    const nowMs = this.#clock.now();
    if (this.#count === 0) {
      this.#sinceMs += nowMs - this.#endedMs;
      this.#endedMs = nowMs;
    }
    if (nowMs - this.#sinceMs >= WINDOW_MS && this.#finished > 0) this.#adapt(nowMs);
    if (nowMs - this.#neededMs >= WINDOW_MS) this.#limit = Number.POSITIVE_INFINITY;
    if (this.#count < this.#limit) return true;
    this.#neededMs = nowMs;
    return false;
  }

  begin(): void {
    this.#count += 1;
  }

  /** @param isFinished whether it was carried out. An operation that was given up tells nothing about the rate. */
  end(isFinished: boolean): void {
    this.#count -= 1;
    if (this.#count < this.#lowest) this.#lowest = this.#count;
    if (isFinished) this.#finished += 1;
    this.#endedMs = this.#clock.now();
  }

  /** Adapts the limit, and begins a new window. Both windows end with a batch, so that each counts whole batches. */
  #adapt(nowMs: number): void {
    const finishable = (this.#finished / (this.#endedMs - this.#sinceMs)) * this.#waitMs;
    const isStanding = this.#lowest > finishable;
    const isTooMuch = isStanding && (this.#stoodBefore || this.#limit !== Number.POSITIVE_INFINITY);
    if (isTooMuch) this.#neededMs = nowMs;
    if (isTooMuch || finishable > this.#limit) this.#limit = Math.max(LIMIT_MIN, finishable);
    this.#stoodBefore = isStanding;
    this.#sinceMs = this.#endedMs;
    this.#finished = 0;
    this.#lowest = this.#count;
  }
}

/** Another cluster on the prefix, as far as requests are concerned. */
interface Prefix {
  /** The reason to refuse all requests while another cluster serves there; null otherwise. */
  readonly clash: string | null;
}

/**
 * Handles the requests of clients. Answers those with a known decision, refuses those that may not start,
 * and passes the rest to the proposer and the reader.
 */
export class Requests {
  readonly #context: MemberContext;
  readonly #prefix: Prefix;
  readonly #tasks: Tasks;
  readonly #reader: QuorumReader;
  readonly #decisions: DecisionCache;
  /** The requests under way, and the size of their values. */
  readonly pending = { count: 0, bytes: 0 };
  readonly #writes: Backlog;
  readonly #reads: Backlog;
  /** How often a decision was at hand when a request came, and how often not. */
  readonly recalls = { hit: 0, miss: 0 };

  constructor(context: MemberContext, prefix: Prefix, tasks: Tasks, reader: QuorumReader, decisions: DecisionCache) {
    const { operationTimeoutMs } = context.settings;
    this.#context = context;
    this.#prefix = prefix;
    this.#tasks = tasks;
    this.#reader = reader;
    this.#decisions = decisions;
    this.#writes = new Backlog(context.clock, operationTimeoutMs / 2);
    this.#reads = new Backlog(context.clock, operationTimeoutMs / 2);
  }

  /**
   * Writes a register. The name and the proposal must be valid. See `WriteResult` for the outcomes.
   * @param done called once, immediately if the outcome is known. Gets undefined if the epoch ends first.
   */
  write(name: string, proposal: Proposal, done: (result: WriteResult | undefined) => void): void {
    if (this.#context.life.hasMoved) {
      done(undefined);
      return;
    }
    const bytes = proposal.value.length;
    const answer = this.#refusal(this.#writes) ?? this.#knownOutcome(name, proposal);
    if (answer !== undefined) {
      done(answer);
      return;
    }
    this.pending.count += 1;
    this.pending.bytes += bytes;
    this.#writes.begin();
    this.#tasks.write(name, proposal, (result) => {
      this.#writes.end(result.type === 'decided');
      this.#finish(bytes);
      if (result.type === 'moved') return done(undefined);
      if (result.type !== 'decided') return done(this.#resultWithoutDecision(result));
      const answer = this.#outcomeOf(proposal, result.decision);
      if (answer.outcome === 'lost') this.#decisions.add(name, result.decision);
      done(answer);
    });
  }

  /**
   * Reads a register. The name must be valid. See `ReadResult` for the outcomes.
   * @param done called once, immediately if the outcome is known. Gets undefined if the epoch ends first.
   */
  read(name: string, done: (result: ReadResult | undefined) => void): void {
    if (this.#context.life.hasMoved) {
      done(undefined);
      return;
    }
    const answer = this.#refusal(this.#reads) ?? this.#knownRead(name);
    if (answer !== undefined) {
      done(answer);
      return;
    }
    this.pending.count += 1;
    this.#reads.begin();
    this.#reader.read(name, (result) => {
      this.#reads.end(result?.outcome === 'decided' || result?.outcome === 'empty');
      this.#finish(0);
      if (result?.outcome === 'decided') this.#decisions.add(name, result.decision);
      done(result);
    });
  }

  /** Returns why no read may start now; undefined if it may. */
  refusalOfRead(): Refused | undefined {
    return this.#refusal(this.#reads);
  }

  /** Begins no more requests, and lets the member end once none is under way. */
  drain(): void {
    this.#context.life.send({ type: 'DRAIN' });
    this.#endIfDrained();
  }

  #finish(bytes: number): void {
    this.pending.count -= 1;
    this.pending.bytes -= bytes;
    this.#endIfDrained();
  }

  #endIfDrained(): void {
    const { life } = this.#context;
    if (life.state === 'draining' && this.pending.count === 0) life.send({ type: 'DRAINED' });
  }

  #refusal(backlog: Backlog): Refused | undefined {
    const { self, rules, life, settings } = this.#context;
    const { clash } = this.#prefix;
    if (life.state !== 'serving') {
      return refused(
        503,
        `Member ${self} is ${life.state} and does not serve now. Nothing was started: send it again, or wait until a majority of the members is up.`,
      );
    }
    if (!rules.mayServe(clash !== null)) {
      return refused(
        503,
        `${clash} Until then both refuse all requests, so nothing was started: send it again once that is mended.`,
      );
    }
    const { count, bytes } = this.pending;
    if (count < settings.pendingOperationsMax && bytes < settings.pendingBytesMax && backlog.hasRoom())
      return undefined;
    return refused(
      429,
      `Member ${self} has as much under way as it may. Nothing was started: send it again after a pause.`,
    );
  }

  #knownRead(name: string): ReadResult | undefined {
    const decision = this.#knownDecision(name);
    return decision && { outcome: 'decided', decision };
  }

  #knownOutcome(name: string, proposal: Proposal): WriteResult | undefined {
    const decision = this.#knownDecision(name);
    return decision && this.#outcomeOf(proposal, decision);
  }

  /** Returns the outcome of a write, given the decision. */
  #outcomeOf(proposal: Proposal, decision: Decision): WriteResult {
    return { outcome: this.#context.rules.outcomeOf(proposal, decision), decision };
  }

  /** Returns the outcome of a write that timed out. */
  #resultWithoutDecision(result: Exclude<TaskResult, { type: 'decided' | 'moved' }>): WriteResult {
    const { self, rules } = this.#context;
    if (result.type !== 'timeout' || rules.outcomeInVain(result.isProposed) === 'unknown')
      return { outcome: 'unknown' };
    return refused(
      429,
      `Member ${self} has more under way than it can carry out in time. Nothing was started: send it again after a pause.`,
    );
  }

  /** Returns the decision if this member has it at hand, without waiting. */
  #knownDecision(name: string): Decision | undefined {
    const kept = this.#decisions.get(name);
    const known = kept ?? this.#context.store.recall(name);
    this.recalls[known === undefined ? 'miss' : 'hit'] += 1;
    if (kept === undefined && known !== undefined) this.#decisions.add(name, known);
    return known;
  }
}
