import type { ReadResult } from '../../../common/contract/outcomes.ts';
import { refusedAsRetired } from '../../../common/contract/retirement.ts';
import type { PassOn } from '../../../common/ports.ts';
import type { Decide } from '../../../protocol/messages.ts';
import type { Finding } from '../../../protocol/reader.ts';
import { type Decision, isOfSystem, type RegisterState } from '../../../protocol/register.ts';
import type { MemberContext } from '../context.ts';
import { BatchQueue } from '../flow/batch-queue.ts';
import { type Deadline, Deadlines } from '../flow/deadlines.ts';
import type { Learner } from '../learner.ts';
import { fitsMessage } from '../message-limits.ts';
import type { Messenger } from '../messenger.ts';
import type { TaskResult } from '../proposer/task.ts';
import type { Tasks } from '../proposer/tasks.ts';
import { type Worker, workerPool } from '../workers.ts';
import { InquiryBatch } from './inquiry-batch.ts';
import { type ReaderWork, readerMachine } from './reader-machine.ts';

interface Caller {
  readonly read: SharedRead;
  /** `result` is undefined if the member goes on in another epoch. */
  readonly settle: (result: ReadResult | undefined) => void;
  deadline?: Deadline<Caller>;
}

/** One read of a register, shared by all callers that arrive before its query is sent. */
interface SharedRead {
  readonly name: string;
  readonly callers: Set<Caller>;
  isSent: boolean;
  /** Set when its last caller has an answer, or has given up. */
  isDone: boolean;
  /** See `ReadResult`. */
  heldBytes?: number;
}

/**
 * The reader of a member. It answers from its own store if that knows the decision, and asks a majority
 * otherwise, a batch for each worker. The proposer finishes registers on which a majority is divided. An observer
 * passes these reads on to a member, and so does a member that the others have left behind in an earlier epoch.
 */
export class QuorumReader {
  readonly #context: MemberContext;
  readonly #messenger: Messenger;
  readonly #learner: Learner;
  readonly #tasks: Tasks;
  /** The reads that a new caller may still join, by register. */
  readonly #joinable = new Map<string, SharedRead>();
  readonly #callers = new Set<Caller>();
  readonly #lookups: BatchQueue<SharedRead>;
  /**
   * Reads that the store can answer must not wait for a slow majority, nor reads of new registers for those whose votes
   * are being saved. So each kind has its queue.
   */
  readonly #inquiries: Record<'untouched' | 'undecided', BatchQueue<SharedRead>>;
  readonly #freeWorker: () => Worker<ReaderWork>;
  readonly #deadlines: Deadlines<Caller>;
  #isLeftBehind = false;

  constructor(context: MemberContext, messenger: Messenger, learner: Learner, tasks: Tasks) {
    const { settings, clock, fail } = context;
    this.#context = context;
    this.#messenger = messenger;
    this.#learner = learner;
    this.#tasks = tasks;
    this.#freeWorker = workerPool(context, 'reader', readerMachine);
    const bytesOf = ({ name }: SharedRead) => name.length;
    this.#lookups = new BatchQueue(settings, bytesOf, (reads) => this.#lookUp(reads).catch(fail), context);
    const inquiries = () => new BatchQueue(settings, bytesOf, (reads) => this.#inquire(reads).catch(fail), context);
    this.#inquiries = { untouched: inquiries(), undecided: inquiries() };
    this.#deadlines = new Deadlines(clock, settings.operationTimeoutMs, (caller) => {
      this.#settle(caller, unavailable(caller.read));
    });
  }

  read(name: string, settle: Caller['settle']): void {
    const current = this.#joinable.get(name);
    const read = current !== undefined && this.#context.rules.mayJoin(current.isSent) ? current : this.#startRead(name);
    const caller: Caller = { read, settle };
    read.callers.add(caller);
    this.#callers.add(caller);
    caller.deadline = this.#deadlines.add(caller);
  }

  #startRead(name: string): SharedRead {
    const read: SharedRead = { name, callers: new Set(), isSent: false, isDone: false };
    this.#joinable.set(name, read);
    this.#lookups.add(read);
    return read;
  }

  /** Leaves reads to the members of a later epoch, or takes them again. They ignore the queries of this member. */
  setLeftBehind(isLeftBehind: boolean): void {
    if (isLeftBehind && !this.#isLeftBehind) {
      for (const read of new Set(Array.from(this.#callers, (caller) => caller.read))) this.#lookups.add(read);
    }
    this.#isLeftBehind = isLeftBehind;
    this.#context.readRouting?.takeReads(!isLeftBehind);
  }

  /** Takes reads once this member serves. It may have stopped that in the epoch before. */
  start(): void {
    this.#context.readRouting?.takeReads(!this.#isLeftBehind);
  }

  /** Hands all reads back, because the member goes on in another epoch. */
  handBack(): void {
    for (const caller of [...this.#callers]) this.#settle(caller, undefined);
  }

  #settle(caller: Caller, result: ReadResult | undefined): void {
    const { read } = caller;
    if (!read.callers.delete(caller)) return;
    read.isDone = read.callers.size === 0;
    if (read.isDone && this.#joinable.get(read.name) === read) this.#joinable.delete(read.name);
    this.#callers.delete(caller);
    if (caller.deadline !== undefined) this.#deadlines.remove(caller.deadline);
    caller.settle(result);
  }

  #answer(read: SharedRead, result: ReadResult | undefined): void {
    if (this.#joinable.get(read.name) === read) this.#joinable.delete(read.name);
    for (const caller of read.callers) this.#settle(caller, result);
  }

  async #lookUp(all: readonly SharedRead[]): Promise<void> {
    const { store } = this.#context;
    const reads = all.filter(({ isDone }) => !isDone);
    const names = reads.map(({ name }) => name);
    const states = store.find(names) ?? (await store.load(names));
    for (const read of reads) {
      const state = states.get(read.name);
      if (this.#answerFromStore(state, read) || this.#passOn(read)) continue;
      this.#inquiries[state === undefined ? 'untouched' : 'undecided'].add(read);
    }
  }

  /**
   * Answers a read if this member's store knows the decision, or has retired the name.
   * @returns whether it did.
   */
  #answerFromStore(state: RegisterState | undefined, read: SharedRead): boolean {
    if (this.#context.store.retired.covers(read.name)) {
      this.#answer(read, refusedAsRetired(read.name));
      return true;
    }
    const heldBytes = state?.accepted?.proposal.value.length ?? 0;
    if (!fitsMessage(heldBytes, this.#context.transport)) read.heldBytes = heldBytes;
    if (!state?.decided || state.accepted === null) return false;
    this.#answer(read, decided(state.accepted));
    return true;
  }

  async #inquire(all: readonly SharedRead[]): Promise<void> {
    const reads = all.filter(({ isDone }) => !isDone);
    if (reads.length === 0) return;
    for (const read of reads) read.isSent = true;
    const worker = this.#freeWorker();
    const names = reads.map(({ name }) => name);
    const onDone = (findings: ReadonlyMap<string, Finding>) => this.#onFindings(reads, findings);
    await worker.run(new InquiryBatch(this.#context, this.#messenger, worker, names, onDone), { type: 'READ' });
  }

  /**
   * Passes a read on to a member if this one cannot ask a majority, and learns the result.
   * @returns whether it did.
   */
  #passOn(read: SharedRead): boolean {
    const passOn = this.#passOnFor(read.name);
    if (passOn === undefined) return false;
    read.isSent = true;
    passOn(read.name, (result) => {
      if (result.outcome === 'decided') this.#learn([{ type: 'decide', name: read.name, decision: result.decision }]);
      this.#answer(read, result);
    });
    return true;
  }

  /** The service of other members answers for the registers of clients only. */
  #passOnFor(name: string): PassOn | undefined {
    const { passOn, readRouting } = this.#context;
    return passOn ?? (this.#isLeftBehind && !isOfSystem(name) ? readRouting?.passOn : undefined);
  }

  #onFindings(reads: readonly SharedRead[], findings: ReadonlyMap<string, Finding>): void {
    const found: Decide[] = [];
    for (const read of reads) {
      const finding = findings.get(read.name) ?? { type: 'pending' };
      if (finding.type === 'decided') found.push({ type: 'decide', name: read.name, decision: finding.decision });
      this.#onFinding(read, finding);
    }
    if (found.length > 0) this.#learn(found);
  }

  #learn(found: readonly Decide[]): void {
    this.#context.announcer?.onFound(found);
    this.#learner.learn(found);
    this.#messenger.recordDecided(found);
  }

  #onFinding(read: SharedRead, finding: Finding): void {
    switch (finding.type) {
      case 'decided':
        this.#answer(read, decided(finding.decision));
        return;
      case 'empty':
        this.#answer(read, { outcome: 'empty' });
        return;
      case 'retired':
        this.#answer(read, refusedAsRetired(read.name));
        return;
      case 'divided':
        this.#tasks.finish(read.name, (result) => this.#answer(read, resultOf(result, read)));
        return;
      case 'pending':
        // The answers were lost. Ask again if anybody still waits.
        if (!read.isDone) this.#lookups.add(read);
        return;
    }
  }
}

function resultOf(result: TaskResult, read: SharedRead): ReadResult | undefined {
  if (result.type === 'moved') return undefined;
  if (result.type === 'decided') return decided(result.decision);
  if (result.type === 'retired') return refusedAsRetired(read.name);
  return result.type === 'empty' ? { outcome: 'empty' } : unavailable(read);
}

function unavailable({ heldBytes }: SharedRead): ReadResult {
  return heldBytes === undefined ? { outcome: 'unavailable' } : { outcome: 'unavailable', heldBytes };
}

function decided(decision: Decision): ReadResult {
  return { outcome: 'decided', decision };
}
