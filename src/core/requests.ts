import {
  type ReadResult,
  type Refused,
  refused,
  SLOW_READ,
  SLOW_WRITE,
  type WriteResult,
} from '../contract/outcomes.ts';
import { refusedAsRetired } from '../contract/retirement.ts';
import type { Decision, Proposal } from '../protocol/register.ts';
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
}

type OnWritten = (result: WriteResult | undefined) => void;
type Room = Pick<Backlog, 'hasRoom'>;

const ALWAYS_ROOM: Room = { hasRoom: () => true };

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
  /** How often a request was answered from memory, and how often not. */
  readonly recalls = { hit: 0, miss: 0 };

  constructor(
    context: MemberContext,
    around: Surroundings,
    tasks: Tasks,
    reader: QuorumReader,
    decisions: DecisionCache,
  ) {
    const { operationTimeoutMs } = context.settings;
    this.#context = context;
    this.#around = around;
    this.#tasks = tasks;
    this.#reader = reader;
    this.#decisions = decisions;
    // On a slow disk a write takes a few commits however short the queue is, so refusing others would not help it.
    const waitMs = () => Math.max(operationTimeoutMs / 2, 3 * context.disk.speed.slowMs);
    this.#writes = new Backlog(context.clock, waitMs);
    this.#reads = new Backlog(context.clock, waitMs);
  }

  /**
   * Writes a register. The name and the proposal must be valid. See `WriteResult` for the outcomes.
   * @param done called once, immediately if the outcome is known. Gets undefined if the epoch ends first.
   */
  write(name: string, proposal: Proposal, done: OnWritten): void {
    this.#write(name, proposal, done, this.#writes);
  }

  /** Like `write`, for a write that another member has passed on. That member has checked that it can finish in time. */
  writePassed(name: string, proposal: Proposal, done: OnWritten): void {
    this.#write(name, proposal, done, ALWAYS_ROOM);
  }

  #write(name: string, proposal: Proposal, done: OnWritten, room: Room): void {
    if (this.#context.life.hasMoved) {
      done(undefined);
      return;
    }
    const bytes = proposal.value.length;
    const answer = this.#refusal(room) ?? this.#ifRetired(name) ?? this.#knownOutcome(name, proposal);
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
      if (result.type !== 'decided') return done(this.#resultWithoutDecision(name, result, room === ALWAYS_ROOM));
      const answer = this.#outcomeOf(name, proposal, result.decision);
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
    const answer = this.#refusal(this.#reads) ?? this.#ifRetired(name) ?? this.#knownRead(name);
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
      const isSlow =
        result?.outcome === 'unavailable' && result.heldBytes === undefined && this.#around.peers.hearsMajority;
      done(isSlow ? SLOW_READ : result);
    });
  }

  /** Returns why no read may start now; undefined if it may. */
  refusalOfRead(): Refused | undefined {
    return this.#refusal(this.#reads);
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

  #refusal(backlog: Room): Refused | undefined {
    const { self, rules, life, settings } = this.#context;
    const { clash } = this.#around.prefix;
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
  ): WriteResult {
    const { self, rules } = this.#context;
    const { hearsMajority, isStalled } = this.#around.peers;
    const unknown: WriteResult = hearsMajority ? SLOW_WRITE : { outcome: 'unknown' };
    if (result.type === 'empty' || rules.outcomeInVain(result.isProposed) === 'unknown') return unknown;
    if (result.type === 'retired') return refusedAsRetired(name);
    // The write waited behind others that got no votes. The cause is the same, and is not overload. A passer,
    // however, must be told that nothing is in flight.
    if (!isPassed && (!hearsMajority || isStalled)) return unknown;
    return refused(
      429,
      `Member ${self} has more under way than it can carry out in time. Nothing was started: send it again after a pause.`,
    );
  }

  /** Returns the decision if this member has it in memory. */
  #knownDecision(name: string): Decision | undefined {
    const kept = this.#decisions.get(name);
    const known = kept ?? this.#context.store.recall(name);
    this.recalls[known === undefined ? 'miss' : 'hit'] += 1;
    if (kept === undefined && known !== undefined) this.#decisions.add(name, known);
    return known;
  }
}
