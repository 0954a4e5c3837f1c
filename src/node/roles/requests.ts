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
import type { Messenger } from './messenger.ts';
import { Admission, type Turn } from './overload/admission.ts';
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

/**
 * Gets undefined if the epoch ends first.
 * @param isUnstarted whether nothing of such a write was proposed.
 */
type OnWritten = (result: WriteResult | undefined, isUnstarted?: boolean) => void;
type OnRead = (result: ReadResult | undefined) => void;

interface PendingWrite {
  readonly name: string;
  readonly proposal: Proposal;
  readonly done: OnWritten;
  /** Whether it begins once it has waited for too long, where others are refused. Its sender bounds such writes. */
  readonly isPatient: boolean;
  lookUps: number;
}

/** The reads for one write. On a slow disk, a commit with a checkpoint can outlast the first. */
const LOOK_UPS_MAX = 2;

/**
 * Handles the requests of clients. Answers those with a known decision, refuses those that may not start,
 * and passes the rest to the proposer and the reader, each in its turn: see `Admission`.
 */
export class Requests {
  readonly #context: MemberContext;
  readonly #around: Surroundings;
  readonly #tasks: Tasks;
  readonly #reader: QuorumReader;
  readonly #decisions: DecisionCache;
  readonly #admission: Admission;
  /** How often a request was answered from memory, and how often not. */
  readonly recalls = { hit: 0, miss: 0 };
  #takenBytes = 0;
  /** The turn of the write that `hold` is handing back. */
  #turn: Turn = 'new';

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
    this.#admission = new Admission(context, around.peers);
  }

  /** The requests that wait or are under way, and the size of their values. */
  get pending(): Readonly<Admission['pending']> {
    return this.#admission.pending;
  }

  /**
   * Writes a register. The name and the proposal must be valid. See `WriteResult` for the outcomes.
   * @param done called once, immediately if the outcome is known.
   * @param isPatient see `MemberApi.write`.
   */
  write(name: string, proposal: Proposal, done: OnWritten, isPatient = false): void {
    this.#takenBytes += proposal.value.length;
    this.#write({ name, proposal, done, isPatient, lookUps: LOOK_UPS_MAX }, this.#turn);
  }

  /** See `MemberApi.enqueue`. */
  enqueue(name: string, bytes: number, goOn: (isRefused: boolean) => void): boolean {
    const admission = this.#admission;
    const { writes } = admission;
    if (writes.hasRoom || this.#addsNoWork(name)) return false;
    const onTurn = (turn: Turn) => {
      this.#turn = turn;
      try {
        goOn(turn === 'late' && !admission.isOutage(writes) && !this.#addsNoWork(name));
      } finally {
        this.#turn = 'new';
      }
    };
    if (admission.isFull()) goOn(true);
    else admission.wait(writes, bytes, onTurn);
    return true;
  }

  /** Returns whether a register is under way, or seems to be decided. */
  #addsNoWork(name: string): boolean {
    const { store } = this.#context;
    if (this.#tasks.has(name) || this.#decisions.get(name) !== undefined) return true;
    return store.seemsDecided?.(name) ?? store.recall(name) !== undefined;
  }

  /**
   * Like `write`, for a write that another member has passed on. It has had its turn in the queue of that member, which
   * would not wait for another, but add rounds of its own to the load.
   */
  writePassed(name: string, proposal: Proposal, done: OnWritten): void {
    if (this.#admission.isFull(true)) done(this.#admission.overloaded);
    else this.#write({ name, proposal, done, isPatient: false, lookUps: 0 }, 'due');
  }

  /** The operations so far, and the size of the values that clients have sent. */
  get taken(): { readonly operations: number; readonly bytes: number } {
    return { operations: this.recalls.hit + this.recalls.miss, bytes: this.#takenBytes };
  }

  /** Whether a new write would have to wait. */
  get isQueueing(): boolean {
    return !this.#admission.writes.hasRoom;
  }

  #write(write: PendingWrite, turn: Turn): void {
    const { name, proposal, done } = write;
    if (this.#context.life.hasMoved) {
      done(undefined, true);
      return;
    }
    const answer = this.#ifNotServing() ?? this.#ifRetired(name) ?? this.#knownOutcome(name, proposal, turn);
    if (answer === undefined) this.#admitWrite(write, turn);
    else done(answer);
  }

  #admitWrite(write: PendingWrite, turn: Turn): void {
    const admission = this.#admission;
    const { writes } = admission;
    const isRetry = this.#tasks.has(write.name);
    const isFull = turn === 'new' && admission.isFull(isRetry);
    const hasTurn = turn === 'new' ? writes.hasRoom : turn === 'due' || write.isPatient;
    if (!isFull && (isRetry || hasTurn)) this.#beginWrite(write, isRetry);
    else if (this.#shouldLookUp(write)) this.#lookUp(write, turn);
    else if (isFull) write.done(admission.overloaded);
    else if (turn === 'late') write.done(admission.tooLate());
    else admission.wait(writes, write.proposal.value.length, (next) => this.#write(write, next));
  }

  /** @param isRetry whether the register is under way, so that the write only joins its task. */
  #beginWrite({ name, proposal, done, isPatient }: PendingWrite, isRetry: boolean): void {
    const bytes = proposal.value.length;
    const settle = (result: TaskResult) => {
      this.#admission.release(bytes);
      if (result.type === 'moved') return done(undefined, !result.isProposed);
      if (result.type !== 'decided') return done(this.#resultWithoutDecision(name, result, isPatient));
      const answer = this.#outcomeOf(name, proposal, result.decision);
      if (answer.outcome === 'lost') this.#decisions.add(name, result.decision);
      done(answer);
    };
    this.#admission.hold(bytes);
    this.#tasks.write(name, proposal, settle, isRetry ? undefined : this.#admission.writes.begin(bytes));
  }

  /** The write of a decided register is answered by a read, which does not wait behind other writes. */
  #shouldLookUp({ name, lookUps }: PendingWrite): boolean {
    const isDecided = lookUps > 0 && this.#context.store.seemsDecided?.(name) === true;
    return isDecided && this.#admission.reads.hasRoom && !this.#admission.isFull(true);
  }

  #lookUp(write: PendingWrite, turn: Turn): void {
    const { name, proposal, done } = write;
    this.#beginRead(name, proposal.value.length, (result) => {
      if (result?.outcome === 'decided') return done(this.#outcomeOf(name, proposal, result.decision));
      write.lookUps = result?.outcome === 'unavailable' ? write.lookUps - 1 : 0;
      this.#write(write, turn);
    });
  }

  /**
   * Reads a register. The name must be valid. See `ReadResult` for the outcomes.
   * @param done called once, immediately if the outcome is known. Gets undefined if the epoch ends first.
   */
  read(name: string, done: OnRead, turn: Turn = 'new'): void {
    if (this.#context.life.hasMoved) {
      done(undefined);
      return;
    }
    const admission = this.#admission;
    const answer = this.#ifNotServing() ?? this.#ifRetired(name) ?? this.#knownRead(name, turn);
    if (answer !== undefined) done(answer);
    else if (turn === 'late')
      done(admission.isOutage(admission.reads) ? { outcome: 'unavailable' } : admission.overloaded);
    else if (turn === 'new' && admission.isFull()) done(admission.overloaded);
    else if (turn === 'due' || admission.reads.hasRoom) this.#beginRead(name, 0, done);
    else admission.wait(admission.reads, 0, (next) => this.read(name, done, next));
  }

  /** @param bytes the memory that the request holds. */
  #beginRead(name: string, bytes: number, done: OnRead): void {
    this.#admission.hold(bytes);
    const end = this.#admission.reads.begin(0);
    this.#reader.read(name, (result) => {
      end(result?.outcome === 'decided' || result?.outcome === 'empty');
      this.#admission.release(bytes);
      if (result?.outcome === 'decided') this.#decisions.offer(name, result.decision);
      const isSlow =
        result?.outcome === 'unavailable' && result.heldBytes === undefined && this.#around.peers.hearsMajority;
      done(isSlow ? SLOW_READ : result);
    });
  }

  /** Returns why no list or rule may start now; undefined if it may. Those do not wait in a queue. */
  refusalOfRead(): Refused | undefined {
    const admission = this.#admission;
    return this.#ifNotServing() ?? (admission.reads.isFlood || admission.isFull() ? admission.overloaded : undefined);
  }

  /** Refuses new requests, and lets the member stop once none is pending. */
  drain(): void {
    this.#context.life.send({ type: 'DRAIN' });
    this.#admission.endIfDrained();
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

  #ifRetired(name: string): Refused | undefined {
    return this.#context.store.retired.covers(name) ? refusedAsRetired(name) : undefined;
  }

  #knownRead(name: string, turn: Turn): ReadResult | undefined {
    const decision = this.#knownDecision(name, turn);
    return decision && { outcome: 'decided', decision };
  }

  #knownOutcome(name: string, proposal: Proposal, turn: Turn): WriteResult | undefined {
    const decision = this.#knownDecision(name, turn);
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
    isPatient: boolean,
  ): WriteResult {
    if (result.type === 'empty' || this.#context.rules.outcomeOnTimeout(result.isProposed) === 'unknown') {
      return this.#around.peers.hearsMajority ? SLOW_WRITE : { outcome: 'unknown' };
    }
    if (result.type === 'retired') return refusedAsRetired(name);
    // Its sender would take a 503 for the end of this member.
    return isPatient ? this.#admission.overloaded : this.#admission.tooLate();
  }

  /** Returns the decision if this member has it in memory. */
  #knownDecision(name: string, turn: Turn): Decision | undefined {
    const kept = this.#decisions.get(name);
    const known = kept ?? this.#context.store.recall(name);
    // Count each request once.
    if (turn === this.#turn) this.recalls[known === undefined ? 'miss' : 'hit'] += 1;
    if (kept === undefined && known !== undefined) this.#decisions.offer(name, known);
    return known;
  }
}
