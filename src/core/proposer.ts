import type { Ballot, BallotSource } from '../protocol/ballot.ts';
import { isOfEpochs } from '../protocol/epochs.ts';
import type { Decide, Opening, Write } from '../protocol/messages.ts';
import type { Round } from '../protocol/proposer.ts';
import type { RegisterState } from '../protocol/register.ts';
import { OpenedNames } from '../protocol/round-zero.ts';
import { BatchQueue, Pace, type Worker, workerPool } from './batches.ts';
import type { MemberContext } from './context.ts';
import type { Learner } from './learner.ts';
import { batchBytesMaxOf, type Messenger, openingLimits } from './messenger.ts';
import { LastQuorum, OpeningBatch, type ProposerWork, proposerMachine, RoundBatch } from './rounds.ts';
import type { Task } from './tasks.ts';

/** The most earlier openings that one message reports as chosen. */
const CHOSEN_PER_MESSAGE_MAX = 256;

/**
 * The proposer of a member. It gets registers decided in batches, one for each worker. The home opens them
 * in round 0, which takes one round trip. The other members, and registers that round 0 left undecided,
 * use rounds with both phases.
 */
export class Proposer {
  readonly #context: MemberContext;
  readonly #messenger: Messenger;
  readonly #learner: Learner;
  readonly #ballots: BallotSource;
  readonly #openings: BatchQueue<Task>;
  readonly #proposals: BatchQueue<Task>;
  readonly #freeWorker: () => Worker<ProposerWork>;
  /** The ballot of all openings of this incarnation. */
  readonly #openingBallot: Ballot;
  readonly #unsavedOpenings = new OpenedNames();
  readonly #lastQuorum = new LastQuorum();
  /** Openings whose writes were all chosen. The next opening reports them to the other members. */
  readonly #chosenOpenings: number[] = [];
  #noticeTimer: unknown;
  #lastOpeningNumber = 0;
  #isStopped = false;

  constructor(context: MemberContext, messenger: Messenger, learner: Learner) {
    const { self, settings, transport, clock, store, rules } = context;
    this.#context = context;
    this.#messenger = messenger;
    this.#learner = learner;
    this.#openingBallot = rules.openingBallot(self, store.identity.incarnation);
    this.#ballots = rules.newBallotSource(self, store.identity.incarnation);
    this.#freeWorker = workerPool(context, 'proposer', proposerMachine);
    const pace = new Pace(clock, settings.batchRegistersMax, settings.phaseTimeoutMs / 2);
    this.#openings = new BatchQueue(
      openingLimits(settings, transport, pace),
      (task) => task.bytes,
      (tasks) => pace.run(tasks.length, () => this.#openBatch(tasks)),
      context,
      settings.gatherDelayMs,
    );
    this.#proposals = new BatchQueue(
      settings,
      (task) => task.bytes,
      (tasks) => this.#proposeBatch(tasks),
      context,
    );
  }

  /** Proposes a task's register in round 0 if this member's store does not know it. For the home only. */
  open(task: Task): void {
    if (this.#mayPropose(task)) this.#openings.add(task);
  }

  /** Proposes a task's register in a round with both phases. */
  propose(task: Task): void {
    if (!task.isDone && this.#mayPropose(task)) this.#proposals.add(task);
  }

  /** A sealed member leaves the registers of clients to the next epoch. */
  #mayPropose({ name }: Task): boolean {
    return !this.#context.store.isSealed || isOfEpochs(name);
  }

  stop(): void {
    this.#isStopped = true;
    this.#context.clock.clearTimeout(this.#noticeTimer);
  }

  async #openBatch(tasks: readonly Task[]): Promise<void> {
    const { store, fail } = this.#context;
    const names = tasks.map(({ name }) => name);
    try {
      // Look at the unsaved openings and into the store at the same moment. A register that is in neither was never opened by
      // this incarnation.
      const unsaved = new Set(names.filter((name) => this.#unsavedOpenings.has(name)));
      const states = store.find(names) ?? (await store.load(names));
      const opening = this.#selectOpenable(tasks, states, unsaved);
      if (opening !== undefined) await this.#runOpening(opening.tasks, opening.writes);
    } catch (cause) {
      fail(cause);
    }
  }

  /** Selects the tasks whose registers may be opened. The others continue in rounds with both phases. */
  #selectOpenable(
    candidates: readonly Task[],
    states: ReadonlyMap<string, RegisterState>,
    unsaved: ReadonlySet<string>,
  ) {
    const { rules, settings, transport } = this.#context;
    const batchBytesMax = batchBytesMaxOf(settings, transport);
    const tasks = new Map<string, Task>();
    const writes: Write[] = [];
    let bytes = 0;
    for (const task of candidates) {
      if (task.isDone) continue;
      const { name, proposal } = task;
      const state = states.get(name);
      if (proposal === null || !rules.mayOpen(state, unsaved.has(name))) {
        this.#continueFrom(task, state);
        continue;
      }
      // The task may have grown: its writer gave up meanwhile, and the next one has a larger value.
      bytes += task.bytes;
      if (writes.length > 0 && bytes > batchBytesMax) {
        this.#openings.add(task);
        continue;
      }
      tasks.set(name, task);
      writes.push({ name, proposal });
    }
    return writes.length === 0 ? undefined : { tasks, writes };
  }

  /** Continues with a register that the store already knows, and that so cannot be opened. */
  #continueFrom(task: Task, state: RegisterState | undefined): void {
    if (state?.decided && state.accepted !== null) {
      this.#learner.learn([{ type: 'decide', name: task.name, decision: state.accepted }]);
    } else this.propose(task);
  }

  #runOpening(tasks: ReadonlyMap<string, Task>, writes: readonly Write[]): Promise<void> {
    if (this.#isStopped || this.#context.store.isSealed) return Promise.resolve();
    const worker = this.#freeWorker();
    const opening = this.#nextOpening(writes);
    this.#unsavedOpenings.add(opening);
    for (const task of tasks.values()) task.isProposed = true;
    const batch = new OpeningBatch(this.#context, this.#messenger, worker, opening, this.#lastQuorum, {
      onSaved: () => this.#unsavedOpenings.onSaved(opening),
      onDone: (outcomes, isWhole) => {
        if (isWhole) this.#onOpeningChosen(opening.number);
        this.#context.emit({ type: 'proposed', isOpening: true, outcomes });
        this.#onOutcomes(tasks, outcomes, isWhole);
      },
    });
    return worker.run(batch, { type: 'PROPOSE' });
  }

  #proposeBatch(all: readonly Task[]): Promise<void> {
    const tasks = new Map(all.filter(({ isDone }) => !isDone).map((task) => [task.name, task]));
    if (tasks.size === 0 || this.#isStopped) return Promise.resolve();
    const { rules } = this.#context;
    const starts = Array.from(tasks.values(), (task) => {
      task.rounds += 1;
      task.isProposed = true;
      return rules.startRound(task.name, this.#ballots.next(task.name, task.highestBallot), task.proposal);
    });
    const worker = this.#freeWorker();
    const batch = new RoundBatch(this.#context, this.#messenger, worker, starts, (outcomes) => {
      this.#context.emit({ type: 'proposed', isOpening: false, outcomes });
      this.#onOutcomes(tasks, outcomes, false);
    });
    return worker.run(batch, { type: 'PROPOSE' });
  }

  /**
   * Handles the outcomes of a batch, one for each task.
   * @param isAnnounced whether the other members learn of the chosen writes by the number of their opening.
   */
  #onOutcomes(tasks: ReadonlyMap<string, Task>, outcomes: readonly Round[], isAnnounced: boolean): void {
    const { emit } = this.#context;
    const chosen: Decide[] = [];
    const found: Decide[] = [];
    for (const outcome of outcomes) {
      if (outcome.phase !== 'chosen') continue;
      (outcome.isCounted ? chosen : found).push({ type: 'decide', name: outcome.name, decision: outcome.decision });
    }
    this.#learner.learn(chosen);
    if (chosen.length > 0 && !isAnnounced) this.#messenger.broadcastDecided(chosen);
    for (const { name, decision } of chosen) if (!isOfEpochs(name)) emit({ type: 'decided', name, decision });
    this.#learner.learn(found);
    if (found.length > 0) this.#messenger.recordDecided(found);
    for (const outcome of outcomes) if (outcome.phase !== 'chosen') tasks.get(outcome.name)?.onUndecided(outcome);
  }

  #nextOpening(writes: readonly Write[]): Opening {
    const chosen = this.#chosenOpenings.splice(0, CHOSEN_PER_MESSAGE_MAX);
    if (writes.length > 0) this.#lastOpeningNumber += 1;
    return { ballot: this.#openingBallot, number: this.#lastOpeningNumber, writes, chosen };
  }

  #onOpeningChosen(number: number): void {
    const { clock, settings } = this.#context;
    this.#learner.onOwnChosen(this.#openingBallot, number);
    if (this.#chosenOpenings.length === 0) {
      clock.clearTimeout(this.#noticeTimer);
      this.#noticeTimer = clock.setTimeout(() => this.#sendChosenNotice(), settings.newsDelayMs);
    }
    this.#chosenOpenings.push(number);
  }

  /** Reports openings as chosen in a message of its own, because no later opening carried them. */
  #sendChosenNotice(): void {
    while (this.#chosenOpenings.length > 0) this.#messenger.sendChosenNotice(this.#nextOpening([]));
  }
}
