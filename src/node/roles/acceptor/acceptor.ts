import { onBatch, type Ready, type Verdict } from '../../../protocol/acceptor.ts';
import { type Ballot, type MemberId, NO_BALLOT } from '../../../protocol/ballot.ts';
import type { Adopt } from '../../../protocol/epochs.ts';
import { type FloorReport, isFloor, type Raise, type Reserve } from '../../../protocol/floor.ts';
import { extended, type JournalEnd } from '../../../protocol/learner.ts';
import type { Decide, FastAccept, FastAccepted, Reply } from '../../../protocol/messages.ts';
import { floorRegisterOf, isOfEpochs, type RegisterState, UNTOUCHED } from '../../../protocol/register.ts';
import { Child } from '../child.ts';
import type { MemberContext } from '../context.ts';
import type { Learner } from '../learner.ts';
import { type AcceptorRequest, Inbox, type Job } from './acceptor-inbox.ts';
import { type AcceptorEvent, type AcceptorWork, acceptorMachine } from './acceptor-machine.ts';

/** The batch that is being handled. */
interface Batch {
  readonly jobs: readonly Job[];
  readonly ready: Ready;
}

const NO_BATCH: Batch = { jobs: [], ready: { save: [], answer: [] } };

/** The acceptor of a member. Messages wait in its inbox, and its machine answers them in batches. */
export class Acceptor implements AcceptorWork {
  readonly child: Child<AcceptorEvent>;
  readonly #context: MemberContext;
  readonly #learner: Learner;
  readonly #onRetired: () => void;
  readonly #inbox: Inbox<Job>;
  #batch = NO_BATCH;
  #journalEnd: JournalEnd;
  readonly #floorRegister: string;
  /** Undefined until the first batch has loaded it. While a batch is being saved, it is ahead of the disk. */
  #floor: Ballot | undefined;
  #isSealed: boolean;
  #sealing: Promise<void> | undefined;
  /** Whether the store is entering another epoch, in which a new acceptor votes. */
  #hasStoppedVoting = false;

  /** @param onRetired called when the store has applied more rules of retirement. */
  constructor(context: MemberContext, learner: Learner, onRetired: () => void = () => undefined) {
    this.#context = context;
    this.#onRetired = onRetired;
    this.#learner = learner;
    this.#inbox = new Inbox(context.settings.acceptorQueueMax, context.settings.acceptorBytesMax);
    const { commits, isSealed, identity } = context.store;
    this.#floorRegister = floorRegisterOf(identity.epoch);
    this.#isSealed = isSealed;
    this.#journalEnd = { commit: commits, openingsAfter: commits, incarnation: 0, opening: 0 };
    this.child = new Child('acceptor', acceptorMachine, { work: this });
  }

  /** @returns false if the message was dropped, because too many wait. */
  ask(job: Job): boolean {
    if (this.#context.disk.speed.slowMs > 0 && this.#answerUntouched(job)) return true;
    const { hasJobs: hadJobs, hasUrgentJobs: hadUrgentJobs } = this;
    if (!this.#inbox.push(job)) {
      this.#context.emit({ type: 'overloaded', requests: job.requests.length });
      return false;
    }
    // A step of the machine is costly, so it is notified only of the first urgent and the first deferrable message.
    if (this.hasUrgentJobs && !hadUrgentJobs) this.child.send({ type: 'URGENT' });
    else if (!hadJobs) this.child.send({ type: 'DEFERRABLE' });
    return true;
  }

  /**
   * Answers queries for registers that the store has never seen, without waiting for the commit of others. A retry of
   * such a read cannot use the answers to an earlier attempt, so behind slow commits it would never end.
   * @returns whether it did.
   */
  #answerUntouched(job: Job): boolean {
    const { store, life } = this.#context;
    const { requests } = job;
    // Sentinels ask for a register of epochs, and must keep their place in the queue.
    if (requests.length === 0 || requests.some(({ type, name }) => type !== 'query' || isOfEpochs(name))) return false;
    if (this.#isSealed || this.#hasStoppedVoting || life.hasEnded || store.find(namesIn([job]))?.size !== 0)
      return false;
    this.#respond(
      job,
      requests.flatMap((request) => this.#apply(UNTOUCHED, request).reply ?? []),
    );
    return true;
  }

  /** Asks to accept a fast accept, and lets the learner follow it. For `isDeferrable` see `Job`. */
  askFastAccept(
    from: MemberId,
    fastAccept: FastAccept,
    respond: (fastAccepted: FastAccepted) => void,
    isDeferrable = false,
  ): void {
    const { acceptsOf, fastAcceptedOf } = this.#context.rules;
    this.#learner.onFastAccept(fastAccept);
    this.ask({
      from,
      requests: acceptsOf(fastAccept),
      fastAccept,
      isDeferrable,
      respond: (replies) => {
        const isChosen = this.#learner.onSaved(fastAccept, replies);
        // The sender no longer listens for the votes on a fast accept that it has reported as chosen.
        if (isChosen && isDeferrable) return;
        const fastAccepted = fastAcceptedOf(fastAccept, replies);
        if (fastAccepted !== undefined) respond(fastAccepted);
      },
    });
  }

  /** Asks to raise the floor. `respond` is called once the floor and all earlier votes are on disk. */
  raiseFloor(from: MemberId, ballot: Ballot, respond: (report: FloorReport) => void): void {
    const requests: Raise[] = [{ type: 'raise', name: this.#floorRegister, ballot }];
    const onSaved = () => respond({ floor: this.floor, commit: this.#context.store.commits });
    this.ask({ from, requests, onSaved, respond: () => undefined });
  }

  /** The ballot that this acceptor has promised for all registers. It is `NO_BALLOT` until the first batch. */
  get floor(): Ballot {
    return this.#floor ?? NO_BALLOT;
  }

  /** Ends the votes of this member in its epoch. Resolves once the seal and all earlier votes are on disk. */
  seal(): Promise<void> {
    // Only once: a second seal could reach the disk after the store has entered the next epoch, and end that one.
    this.#sealing ??= this.#seal();
    return this.#sealing;
  }

  async #seal(): Promise<void> {
    this.#isSealed = true;
    await this.take([]);
    if (this.#context.store.isSealed) return;
    this.#context.reach?.('sealing: votes ended');
    await this.#context.store.seal();
    this.#context.reach?.('sealing: saved');
  }

  /** Stops voting, because the store is about to enter another epoch. A save in progress still completes first. */
  stopVoting(): void {
    this.#hasStoppedVoting = true;
  }

  /** Applies requests that need no answer. Resolves once they and all earlier requests are on disk. */
  take(requests: readonly (Decide | Adopt | Reserve)[]): Promise<void> {
    const { self, clock, settings } = this.#context;
    return new Promise((onSaved) => {
      const job: Job = { from: self, requests, onSaved, respond: () => undefined };
      const attempt = () => this.ask(job) || clock.setTimeout(attempt, settings.newsDelayMs);
      attempt();
    });
  }

  /** The end of this member's journal, for peers that follow it. */
  get journalEnd(): JournalEnd {
    return this.#journalEnd;
  }

  get lingerMs(): number {
    return this.#context.settings.lingerMs;
  }

  /** The number of requests that wait. */
  get waiting(): number {
    return this.#inbox.requests;
  }

  get hasUrgentJobs(): boolean {
    return this.#inbox.hasUrgentJobs;
  }

  get hasJobs(): boolean {
    return !this.#inbox.isEmpty;
  }

  applyAndSave(): void {
    const { store, settings } = this.#context;
    const jobs = this.#inbox.takeBatch(settings.batchRegistersMax);
    const names = this.#floor === undefined ? [...namesIn(jobs), this.#floorRegister] : namesIn(jobs);
    const known = store.find(names);
    if (known !== undefined) {
      this.#decide(jobs, known);
      return;
    }
    store.load(names).then((states) => this.#decide(jobs, states), this.#fail);
  }

  #save(batch: Batch): void {
    const { store, clock, emit, disk } = this.#context;
    const startedMs = clock.now();
    const { entries } = store.retired;
    store.save(batch.ready.save).then(() => {
      this.#context.tracing?.onSaved(batch.ready.save);
      // A state that a sealed store adopts can look like a vote on a fast accept in the same batch.
      const fastAccepts = this.#isSealed ? [] : batch.jobs.flatMap(({ fastAccept }) => fastAccept ?? []);
      this.#journalEnd = extended(this.#journalEnd, store.commits, batch.ready.save, fastAccepts);
      disk.speed.noteSave(startedMs, clock.now());
      emit({ type: 'committed', registers: batch.ready.save.length, tookMs: clock.now() - startedMs });
      if (store.retired.entries > entries) this.#onRetired();
      this.child.send({ type: 'SAVED' });
    }, this.#fail);
  }

  reply(): void {
    const { jobs, ready } = this.#batch;
    this.#batch = NO_BATCH;
    try {
      for (const [at, job] of jobs.entries()) this.#respond(job, ready.answer[at] ?? []);
    } catch (cause) {
      this.#fail(cause);
    }
  }

  fallSilent(cause: unknown): void {
    this.#context.fail(cause);
  }

  #respond(job: Job, replies: readonly Reply[]): void {
    job.onSaved?.();
    if (replies.length === 0) return;
    this.#context.emit({
      type: 'answered',
      to: job.from,
      replies: replies.filter((reply) => reply.type !== 'retired'),
    });
    job.respond(replies);
  }

  #decide(jobs: readonly Job[], states: ReadonlyMap<string, RegisterState>): void {
    const { rules, life } = this.#context;
    if (this.#hasStoppedVoting || life.hasEnded) return;
    this.#floor ??= states.get(this.#floorRegister)?.promised ?? NO_BALLOT;
    try {
      const ready = onBatch(
        states,
        jobs.map(({ requests }) => requests),
        this.#apply,
      );
      this.#batch = { jobs, ready };
      if (rules.maySend(ready, false)) this.child.send({ type: 'SAVED' });
      else this.#save(this.#batch);
    } catch (cause) {
      this.#fail(cause);
    }
  }

  /** Applies the rule for one request. */
  readonly #apply = (state: RegisterState, request: AcceptorRequest): Verdict => {
    const { rules, store } = this.#context;
    if (store.retired.covers(request.name)) return rules.onRetiredRequest(state, request);
    // A sealed acceptor reserves too, because a member that raises the floor may not have seen the seal yet.
    if (request.type === 'reserve') return rules.onReserve(state, request);
    if (request.type === 'raise') {
      const verdict = rules.onRaise(state, request);
      this.#floor = verdict.state.promised;
      return verdict;
    }
    // Only a sealed acceptor is asked to adopt anything.
    if (this.#isSealed || request.type === 'adopt') return rules.onSealedRequest(state, request);
    const reply = isFloor(this.floor) ? rules.rejectionByFloor(this.floor, state, request) : undefined;
    return reply === undefined ? rules.onRequest(state, request) : { state, reply };
  };

  readonly #fail = (cause: unknown): void => this.child.send({ type: 'FAILED', cause });
}

function namesIn(jobs: readonly Job[]): readonly string[] {
  const [only] = jobs;
  // A message rarely names a register twice, and loading one twice is harmless.
  if (only !== undefined && jobs.length === 1) return only.requests.map(({ name }) => name);
  const names = new Set<string>();
  for (const { requests } of jobs) for (const { name } of requests) names.add(name);
  return [...names];
}
