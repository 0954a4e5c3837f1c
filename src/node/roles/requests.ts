import {
  type ReadResult,
  type Refused,
  refused,
  SLOW_READ,
  SLOW_WRITE,
  type WriteResult,
} from '../../common/contract/outcomes.ts';
import { refusedAsRetired } from '../../common/contract/retirement.ts';
import type { Decision, Proposal } from '../../protocol/register.ts';
import type { MemberContext } from './context.ts';
import type { DecisionCache } from './decision-cache.ts';
import { Backlog } from './flow/backlog.ts';
import type { Messenger } from './messenger.ts';
import type { TaskResult } from './proposer/task.ts';
import type { Tasks } from './proposer/tasks.ts';
import type { QuorumReader } from './reader/reader.ts';

/** The conditions outside this member that affect the answer to a request. */
interface Surroundings {
  /** `clash` is the reason to refuse all requests while another cluster serves on the prefix; null otherwise. */
  readonly prefix: { readonly clash: string | null };
  readonly peers: Pick<Messenger, 'hearsMajority' | 'isStalled'>;
  /** See `Readiness.lacksRules`. */
  readonly readiness?: { readonly lacksRules: boolean };
}

type OnWritten = (result: WriteResult | undefined) => void;
type Room = Pick<Backlog, 'hasRoom'>;

const ALWAYS_ROOM: Room = { hasRoom: () => true };
/** A retry adds no work, but holds its value in memory. So it may exceed the limits on pending requests by this factor. */
const RETRY_ALLOWANCE = 2;
/** The time after a refusal for which the member counts as overloaded. */
const OVERLOADED_MS = 5_000;
/** The reads for one write. On a slow disk, a commit with a checkpoint can outlast the first. */
const LOOK_UPS_MAX = 2;
/** The usual window of writes is enough up to this round trip, and up to this time of a commit, which load inflates. */
const WINDOW_ROUND_TRIP_MS = 40;
const WINDOW_COMMIT_MS = 125;

/**
 * Handles the requests of clients. Answers those with a known decision, refuses those that may not start,
 * and passes the rest to the proposer and the reader.
 */
export class Requests {
  readonly #context: MemberContext;
  readonly #around: Surroundings;
  readonly #tasks: Tasks;
  readonly #reader: QuorumReader;
  readonly #decisions: DecisionCache;
  /** The pending requests, and the size of their values. */
  readonly pending = { count: 0, bytes: 0 };
  readonly #writes: Backlog;
  readonly #reads: Backlog;
  /** The number of writes that have waited for a decision, and got it. */
  #decided = 0;
  /** When `windowScale` last saw that number change. */
  #progress = { decided: 0, atMs: Number.NEGATIVE_INFINITY };
  /** When a write was last refused for overload. */
  #refusedMs: number | undefined;
  /** How often a request was answered from memory, and how often not. */
  readonly recalls = { hit: 0, miss: 0 };
  #takenBytes = 0;

  constructor(
    context: MemberContext,
    around: Surroundings,
    tasks: Tasks,
    reader: QuorumReader,
    decisions: DecisionCache,
  ) {
    this.#context = context;
    this.#around = around;
    this.#tasks = tasks;
    this.#reader = reader;
    this.#decisions = decisions;
    this.#writes = new Backlog(context.clock, () => context.timeouts.backlogMs);
    this.#reads = new Backlog(context.clock, () => context.timeouts.backlogMs);
  }

  /**
   * Writes a register. The name and the proposal must be valid. See `WriteResult` for the outcomes.
   * @param done called once, immediately if the outcome is known. Gets undefined if the epoch ends first.
   */
  write(name: string, proposal: Proposal, done: OnWritten): void {
    this.#takenBytes += proposal.value.length;
    this.#write(name, proposal, done, this.#writes);
  }

  /** The operations so far, and the size of the values that clients have sent. */
  get taken(): { readonly operations: number; readonly bytes: number } {
    return { operations: this.recalls.hit + this.recalls.miss, bytes: this.#takenBytes };
  }

  /** Like `write`, for a write that another member has passed on. That member has checked that it can finish in time. */
  writePassed(name: string, proposal: Proposal, done: OnWritten): void {
    this.#write(name, proposal, done, ALWAYS_ROOM);
  }

  #write(name: string, proposal: Proposal, done: OnWritten, room: Room, lookUps = LOOK_UPS_MAX): void {
    if (this.#context.life.hasMoved) {
      done(undefined);
      return;
    }
    const bytes = proposal.value.length;
    const answer = this.#ifNotServing() ?? this.#ifRetired(name) ?? this.#knownOutcome(name, proposal);
    if (answer !== undefined) {
      done(answer);
      return;
    }
    const busy = this.#tasks.has(name) ? this.#ifBusy(ALWAYS_ROOM, RETRY_ALLOWANCE) : this.#ifBusy(room);
    if (busy !== undefined) this.#refusedMs = this.#context.clock.now();
    if (lookUps > 0 && this.#shouldLookUp(name)) {
      this.#read(name, bytes, (result) => {
        if (result === undefined) done(result);
        else if (result.outcome === 'decided') done(this.#outcomeOf(name, proposal, result.decision));
        else this.#write(name, proposal, done, room, result.outcome === 'unavailable' ? lookUps - 1 : 0);
      });
      return;
    }
    if (busy !== undefined) {
      done(busy);
      return;
    }
    this.pending.count += 1;
    this.pending.bytes += bytes;
    this.#writes.begin();
    const decidedBefore = this.#decided;
    this.#tasks.write(name, proposal, (result) => {
      this.#writes.end(result.type === 'decided');
      this.#finish(bytes);
      if (result.type === 'moved') return done(undefined);
      if (result.type !== 'decided')
        return done(this.#resultWithoutDecision(name, result, room === ALWAYS_ROOM, decidedBefore));
      this.#decided += 1;
      const answer = this.#outcomeOf(name, proposal, result.decision);
      if (answer.outcome === 'lost') this.#decisions.add(name, result.decision);
      done(answer);
    });
  }

  /**
   * Under overload, the write of a decided register is answered by a read, which does not wait behind other writes. A retry
   * joins its proposal instead, if that is under way: a task without waiters would begin no further round.
   */
  #shouldLookUp(name: string): boolean {
    if (this.#refusedMs === undefined || this.#tasks.hasProposed(name)) return false;
    const { clock, store } = this.#context;
    const isOverloaded = clock.now() - this.#refusedMs < OVERLOADED_MS;
    return isOverloaded && store.seemsDecided?.(name) === true && !this.#ifBusy(this.#reads, RETRY_ALLOWANCE);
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
    const answer = this.#ifNotServing() ?? this.#ifRetired(name) ?? this.#knownRead(name) ?? this.#ifBusy(this.#reads);
    if (answer === undefined) this.#read(name, 0, done);
    else done(answer);
  }

  /** @param bytes the memory that the request holds. */
  #read(name: string, bytes: number, done: (result: ReadResult | undefined) => void): void {
    this.pending.count += 1;
    this.pending.bytes += bytes;
    this.#reads.begin();
    this.#reader.read(name, (result) => {
      this.#reads.end(result?.outcome === 'decided' || result?.outcome === 'empty');
      this.#finish(bytes);
      if (result?.outcome === 'decided') this.#decisions.offer(name, result.decision);
      const isSlow =
        result?.outcome === 'unavailable' && result.heldBytes === undefined && this.#around.peers.hearsMajority;
      done(isSlow ? SLOW_READ : result);
    });
  }

  /** Returns whether a write of this register adds no work: it seems to be decided, or is under way. */
  knows(name: string): boolean {
    const { store } = this.#context;
    if (this.#tasks.has(name) || this.#decisions.get(name) !== undefined) return true;
    return store.seemsDecided?.(name) ?? store.recall(name) !== undefined;
  }

  /**
   * Returns how many times more writes than usual must be under way to keep this member busy: they take longer between
   * regions and on a slow disk. In an outage nothing is gained by waiting, and a refusal would name the wrong cause.
   */
  windowScale(): number {
    const { life, distance, disk, clock, timeouts } = this.#context;
    const { peers } = this.#around;
    if (this.#progress.decided !== this.#decided) this.#progress = { decided: this.#decided, atMs: clock.now() };
    const isStuck = peers.isStalled && clock.now() - this.#progress.atMs > 2 * timeouts.phaseMs;
    if (life.state !== 'serving' || !peers.hearsMajority || isStuck) return Number.POSITIVE_INFINITY;
    return Math.max(1, distance.far.toMajorityMs / WINDOW_ROUND_TRIP_MS, disk.speed.slowMs / WINDOW_COMMIT_MS);
  }

  /** Returns why no read may start now; undefined if it may. */
  refusalOfRead(): Refused | undefined {
    return this.#ifNotServing() ?? this.#ifBusy(this.#reads);
  }

  /** Refuses new requests, and lets the member stop once none is pending. */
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

  #ifNotServing(): Refused | undefined {
    const { self, rules, life } = this.#context;
    const { clash } = this.#around.prefix;
    if (life.state !== 'serving') {
      return refused(
        503,
        `Member ${self} is ${life.state} and does not serve now. Nothing was started: send it again, or wait until a majority of the members is up.`,
      );
    }
    if (this.#around.readiness?.lacksRules) {
      return refused(
        503,
        `Observer ${self} does not have the rules of retirement yet. Nothing was started: send it again, or wait until a majority of the members is up.`,
      );
    }
    if (!rules.mayServe(clash !== null)) {
      return refused(
        503,
        `${clash} Until then both refuse all requests, so nothing was started: send it again once that is fixed.`,
      );
    }
    return undefined;
  }

  #ifBusy(backlog: Room, allowance = 1): Refused | undefined {
    const { pendingOperationsMax, pendingBytesMax } = this.#context.settings;
    const { count, bytes } = this.pending;
    const hasRoom =
      count < allowance * pendingOperationsMax && bytes < allowance * pendingBytesMax && backlog.hasRoom();
    if (hasRoom) return undefined;
    const { self } = this.#context;
    return refused(429, `Member ${self} is overloaded. Nothing was started: send it again after a pause.`);
  }

  #ifRetired(name: string): Refused | undefined {
    return this.#context.store.retired.covers(name) ? refusedAsRetired(name) : undefined;
  }

  #knownRead(name: string): ReadResult | undefined {
    const decision = this.#knownDecision(name);
    return decision && { outcome: 'decided', decision };
  }

  #knownOutcome(name: string, proposal: Proposal): WriteResult | undefined {
    const decision = this.#knownDecision(name);
    return decision && this.#outcomeOf(name, proposal, decision);
  }

  /** Returns the outcome of a write, given the decision. */
  #outcomeOf(name: string, proposal: Proposal, decision: Decision): WriteResult {
    const outcome = this.#context.rules.outcomeOf(proposal, decision);
    if (outcome === 'won') this.#context.announcer?.onWon(name, decision);
    return { outcome, decision };
  }

  /** Returns the outcome of a write that timed out, or met a rule of retirement. */
  #resultWithoutDecision(
    name: string,
    result: Exclude<TaskResult, { type: 'decided' | 'moved' }>,
    isPassed: boolean,
    decidedBefore: number,
  ): WriteResult {
    const { self, rules } = this.#context;
    const { hearsMajority, isStalled } = this.#around.peers;
    const unknown: WriteResult = hearsMajority ? SLOW_WRITE : { outcome: 'unknown' };
    if (result.type === 'empty' || rules.outcomeOnTimeout(result.isProposed) === 'unknown') return unknown;
    if (result.type === 'retired') return refusedAsRetired(name);
    // The write waited behind others that got no votes. The cause is the same, and is not overload. A forwarder,
    // however, must be told that nothing is in flight. Slow disks delay sentinels too, but writes are still decided.
    if (!isPassed && (!hearsMajority || (isStalled && this.#decided === decidedBefore))) return unknown;
    this.#refusedMs = this.#context.clock.now();
    return refused(
      429,
      `Member ${self} is overloaded, and could not begin the write in time. Nothing was started: send it again after a pause.`,
    );
  }

  /** Returns the decision if this member has it in memory. */
  #knownDecision(name: string): Decision | undefined {
    const kept = this.#decisions.get(name);
    const known = kept ?? this.#context.store.recall(name);
    this.recalls[known === undefined ? 'miss' : 'hit'] += 1;
    if (kept === undefined && known !== undefined) this.#decisions.offer(name, known);
    return known;
  }
}
