import type { Lifetime } from '../../../common/timing/lifetime.ts';
import { type Ballot, type BallotSource, higherBallot, NO_BALLOT } from '../../../protocol/ballot.ts';
import type { Decide, Write } from '../../../protocol/messages.ts';
import type { Round } from '../../../protocol/proposer.ts';
import { isOfEpochs, isOfSystem, type RegisterState } from '../../../protocol/register.ts';
import { FastProposedNames } from '../../../protocol/round-zero.ts';
import type { MemberContext } from '../context.ts';
import { BatchQueue } from '../flow/batch-queue.ts';
import { BatchWindow } from '../flow/batch-window.ts';
import type { Learner } from '../learner.ts';
import { batchBytesMaxOf, fastAcceptLimits, roundLimits } from '../message-limits.ts';
import type { Messenger } from '../messenger.ts';
import { type Worker, workerPool } from '../workers.ts';
import { FastAcceptBatch } from './fast-accept-batch.ts';
import { FastAcceptSeries } from './fast-accept-series.ts';
import { type ProposerWork, proposerMachine } from './proposer-machine.ts';
import { RoundBatch } from './round-batch.ts';
import type { Task } from './task.ts';

/**
 * The proposer of a member. It gets registers decided in batches, one for each worker. It fast-proposes them in one round
 * trip if it has a ballot for that: round 0 at the home, or a floor that it has raised. Otherwise, and for registers that
 * a fast accept left undecided, it uses rounds with both phases.
 */
export class Proposer {
  readonly #context: MemberContext;
  readonly #lifetime: Lifetime;
  readonly #messenger: Messenger;
  readonly #learner: Learner;
  readonly #ballots: BallotSource;
  readonly #fastAccepts: BatchQueue<Task>;
  readonly #proposals: BatchQueue<Task>;
  readonly #freeWorker: () => Worker<ProposerWork>;
  readonly #acceptor: { readonly floor: Ballot };
  readonly #unsavedFastAccepts = new FastProposedNames();
  /** The ballot at which this member fast-proposes registers, unless a floor has outbid it. */
  #series: FastAcceptSeries | undefined;
  /** The highest floor that other members have reported, or that this one has asked for. */
  #reportedFloor = NO_BALLOT;

  /** @param isSpread see `BatchWindow`. */
  constructor(
    context: MemberContext,
    messenger: Messenger,
    learner: Learner,
    acceptor: { readonly floor: Ballot },
    isSpread = () => false,
  ) {
    const { self, settings, transport, store, rules } = context;
    this.#context = context;
    this.#lifetime = context.lifetime.child();
    this.#lifetime.onEnd(() => this.stopFastPath());
    this.#messenger = messenger;
    this.#learner = learner;
    this.#acceptor = acceptor;
    if (rules.isHome(self, store.identity.members))
      this.startFastPath(rules.fastAcceptBallot(self, store.identity.incarnation));
    this.#ballots = rules.newBallotSource(self, store.identity.incarnation);
    this.#freeWorker = workerPool(context, 'proposer', proposerMachine);
    const batchWindow = new BatchWindow(context, isSpread);
    this.#fastAccepts = new BatchQueue(
      fastAcceptLimits(settings, transport, batchWindow),
      (task) => task.bytes,
      (tasks) => batchWindow.run(tasks.length, () => this.#fastProposeBatch(tasks)),
      context,
      settings.gatherDelayMs,
    );
    const roundWindow = new BatchWindow(context, isSpread);
    this.#proposals = new BatchQueue(
      roundLimits(settings, roundWindow),
      (task) => task.bytes,
      (tasks) => roundWindow.run(tasks.length, () => this.#proposeBatch(tasks)),
      context,
    );
  }

  /** Proposes a task's register in one round trip if that is possible, and with both phases otherwise. */
  fastPropose(task: Task): void {
    // System registers always take both phases. Those of epochs stay in use after round 0 and floors have ended,
    // and a rule of retirement must be saved as decided, whereas a fast accept only marks it in memory.
    if (this.#liveSeries === undefined || isOfSystem(task.name)) this.propose(task);
    else if (this.#mayPropose(task)) this.#fastAccepts.add(task);
  }

  /** Whether a new register takes one round trip at this member. */
  get isFastPath(): boolean {
    return this.#liveSeries !== undefined;
  }

  /** The highest floor that this member knows. Rounds with both phases start above it. */
  get floor(): Ballot {
    return higherBallot(this.#reportedFloor, this.#acceptor.floor);
  }

  noteFloor(floor: Ballot): void {
    this.#reportedFloor = higherBallot(this.#reportedFloor, floor);
  }

  /** Returns a ballot to raise the floor to. It is used for nothing else. */
  newFloor(): Ballot {
    this.noteFloor(this.#ballots.nextFloor(this.floor));
    return this.#reportedFloor;
  }

  /** Fast-proposes registers at a ballot from now on. Phase 1 must be finished for every register that the store lacks. */
  startFastPath(ballot: Ballot): void {
    this.#series?.stop();
    this.#series = new FastAcceptSeries(this.#context, this.#messenger, ballot);
  }

  /** Goes back to rounds with both phases. */
  stopFastPath(): void {
    this.#series?.stop();
    this.#series = undefined;
  }

  get #liveSeries(): FastAcceptSeries | undefined {
    const series = this.#series;
    return series === undefined || this.#context.rules.isOutbid(series.ballot, this.floor) ? undefined : series;
  }

  /** Proposes a task's register in a round with both phases. */
  propose(task: Task): void {
    if (!task.isDone && this.#mayPropose(task)) this.#proposals.add(task);
  }

  /** A sealed member proposes only registers of epochs. Those of clients wait for the next epoch. */
  #mayPropose({ name }: Task): boolean {
    return !this.#context.store.isSealed || isOfEpochs(name);
  }

  /** Proposes nothing more, although the member still runs: its store is about to enter another epoch. */
  stop(): void {
    this.#lifetime.end();
  }

  async #fastProposeBatch(tasks: readonly Task[]): Promise<void> {
    const { store, fail } = this.#context;
    const names = tasks.map(({ name }) => name);
    try {
      // Check the unsaved fast accepts and the store at the same moment. This incarnation never fast-proposed a register that is
      // in neither.
      const unsaved = new Set(names.filter((name) => this.#unsavedFastAccepts.has(name)));
      const series = this.#series;
      const states = store.find(names) ?? (await store.load(names));
      // States that were loaded before a floor was ready say nothing about that floor.
      if (series === undefined || series !== this.#liveSeries) {
        for (const task of tasks) this.propose(task);
        return;
      }
      const fastAccept = this.#selectForFastPath(tasks, states, unsaved);
      if (fastAccept !== undefined) await this.#runFastAccept(series, fastAccept.tasks, fastAccept.writes);
    } catch (cause) {
      fail(cause);
    }
  }

  /** Selects the tasks whose registers may be fast-proposed. The others continue in rounds with both phases. */
  #selectForFastPath(
    candidates: readonly Task[],
    states: ReadonlyMap<string, RegisterState>,
    unsaved: ReadonlySet<string>,
  ) {
    const { rules, settings, transport, store } = this.#context;
    const batchBytesMax = batchBytesMaxOf(settings, transport);
    const tasks = new Map<string, Task>();
    const writes: Write[] = [];
    let bytes = 0;
    for (const task of candidates) {
      if (task.isDone) continue;
      const { name, proposal } = task;
      if (rules.isClosed(store.retired, name)) {
        task.onUndecided({ phase: 'retired', name });
        continue;
      }
      const state = states.get(name);
      if (proposal === null || !rules.mayFastPropose(state, unsaved.has(name))) {
        this.#continueFrom(task, state);
        continue;
      }
      // The task may have grown: its writer gave up meanwhile, and the next one has a larger value.
      bytes += task.bytes;
      if (writes.length > 0 && bytes > batchBytesMax) {
        this.#fastAccepts.add(task);
        continue;
      }
      tasks.set(name, task);
      writes.push({ name, proposal });
    }
    return writes.length === 0 ? undefined : { tasks, writes };
  }

  /** Continues with a register that the store already knows, and that therefore cannot be fast-proposed. */
  #continueFrom(task: Task, state: RegisterState | undefined): void {
    if (state?.decided && state.accepted !== null) {
      this.#learner.learn([{ type: 'decide', name: task.name, decision: state.accepted }]);
    } else this.propose(task);
  }

  #runFastAccept(series: FastAcceptSeries, tasks: ReadonlyMap<string, Task>, writes: readonly Write[]): Promise<void> {
    if (this.#lifetime.hasEnded || this.#context.store.isSealed) return Promise.resolve();
    const worker = this.#freeWorker();
    const fastAccept = series.next(writes);
    this.#unsavedFastAccepts.add(fastAccept);
    for (const task of tasks.values()) task.beginAttempt();
    const batch = new FastAcceptBatch(this.#context, this.#messenger, worker, fastAccept, series, {
      onSaved: () => this.#unsavedFastAccepts.onSaved(fastAccept),
      onDone: (outcomes, isWhole) => {
        if (isWhole) {
          this.#learner.onOwnChosen(fastAccept);
          series.onChosen(fastAccept.number);
        }
        this.#context.emit({ type: 'proposed', isOpening: true, outcomes });
        this.#onOutcomes(tasks, outcomes, isWhole);
      },
    });
    return worker.run(batch, { type: 'PROPOSE' });
  }

  #proposeBatch(all: readonly Task[]): Promise<void> {
    const tasks = new Map(all.filter(({ isDone }) => !isDone).map((task) => [task.name, task]));
    if (tasks.size === 0 || this.#lifetime.hasEnded) return Promise.resolve();
    const { rules, clock } = this.#context;
    const nowMs = clock.now();
    const { floor } = this;
    const starts = Array.from(tasks.values(), (task) => {
      task.rounds += 1;
      task.roundStartedMs = nowMs;
      task.beginAttempt();
      const ballot = this.#ballots.next(task.name, higherBallot(task.highestBallot, floor));
      return rules.startRound(task.name, ballot, task.proposal);
    });
    const worker = this.#freeWorker();
    const batch = new RoundBatch(this.#context, this.#messenger, worker, starts, (outcomes) => {
      const reported = outcomes.filter((outcome) => outcome.phase !== 'retired');
      this.#context.emit({ type: 'proposed', isOpening: false, outcomes: reported });
      this.#onOutcomes(tasks, outcomes, false);
    });
    return worker.run(batch, { type: 'PROPOSE' });
  }

  /**
   * Handles the outcomes of a batch, one for each task.
   * @param isWhole whether the other members learn of the chosen writes by the number of their fast accept.
   */
  #onOutcomes(tasks: ReadonlyMap<string, Task>, all: readonly Round[], isWhole: boolean): void {
    const { emit, announcer, rules, store } = this.#context;
    // Votes may arrive after their name was retired and erased. Its value must not be published then.
    const outcomes = all.map(
      (one): Round => (rules.isClosed(store.retired, one.name) ? { phase: 'retired', name: one.name } : one),
    );
    const chosen: Decide[] = [];
    const found: Decide[] = [];
    for (const outcome of outcomes) {
      if (outcome.phase !== 'chosen') continue;
      (outcome.isCounted ? chosen : found).push({ type: 'decide', name: outcome.name, decision: outcome.decision });
    }
    announcer?.onChosen(chosen);
    this.#learner.learn(chosen);
    if (chosen.length > 0 && !isWhole) this.#messenger.broadcastDecided(chosen);
    for (const { name, decision } of chosen) if (!isOfSystem(name)) emit({ type: 'decided', name, decision });
    announcer?.onFound(found);
    this.#learner.learn(found);
    if (found.length > 0) this.#messenger.recordDecided(found);
    for (const outcome of outcomes) if (outcome.phase !== 'chosen') tasks.get(outcome.name)?.onUndecided(outcome);
  }
}
