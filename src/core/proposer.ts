import { setup } from 'xstate';
import type { Ballot, BallotSource, MemberId } from '../protocol/ballot.ts';
import type { Decide, Opening, Reply, Request, Write } from '../protocol/messages.ts';
import { type Beaten, type Chosen, isSettled, type Preparing, type Round } from '../protocol/proposer.ts';
import { isOfEpochs, type RegisterState } from '../protocol/register.ts';
import { OpenedNames, type OpeningVote, startOpening } from '../protocol/round-zero.ts';
import { BatchQueue, Pace, type Worker, WorkerBatch, workerPool } from './batches.ts';
import type { MemberContext } from './context.ts';
import type { Learner } from './learner.ts';
import { batchBytesMaxOf, type Messenger, openingLimits } from './messenger.ts';
import type { Task } from './tasks.ts';

/** The work behind a worker of the proposer: one batch of proposals. The machine decides the order. */
export interface ProposerWork {
  readonly phaseTimeoutMs: number;
  /** Whether the batch is in round 0, which has no phase 1. See `protocol/round-zero.ts`. */
  readonly isRoundZero: boolean;
  /** Sends the prepares. `PROMISED` follows once phase 1 is over. */
  prepare(): void;
  /** Whether phase 1 bound any register to a proposal. */
  readonly isBound: boolean;
  /** Sends the accepts. `ACCEPTED` follows once phase 2 is over. */
  accept(): void;
  /** Reports the outcomes of the batch. */
  report(): void;
}

export type ProposerEvent =
  | { type: 'PROPOSE' }
  /** Phase 1 is over: every round is bound to a proposal, or settled. */
  | { type: 'PROMISED' }
  /** Phase 2 is over: every round is settled. */
  | { type: 'ACCEPTED' };

/**
 * One worker of the proposer. It drives one batch at a time through the phases of Paxos Made Simple §2.2. A
 * batch in round 0 starts in `accepting`.
 *
 * A round without a majority in time ends undecided; the proposer starts a new one. The batch counts the
 * votes itself, so a phase takes one step instead of one for each member.
 */
export const proposerMachine = setup({
  types: {
    context: {} as { readonly worker: { readonly work: ProposerWork } },
    events: {} as ProposerEvent,
    input: {} as { readonly worker: { readonly work: ProposerWork } },
  },
  guards: {
    isRoundZero: ({ context }) => context.worker.work.isRoundZero,
    isBound: ({ context }) => context.worker.work.isBound,
  },
  actions: {
    prepare: ({ context }) => context.worker.work.prepare(),
    accept: ({ context }) => context.worker.work.accept(),
    report: ({ context }) => context.worker.work.report(),
  },
  delays: { phaseTimeout: ({ context }) => context.worker.work.phaseTimeoutMs },
}).createMachine({
  id: 'proposer',
  context: ({ input }) => input,
  initial: 'idle',
  states: {
    idle: {
      on: {
        PROPOSE: [{ guard: 'isRoundZero', target: 'accepting' }, { target: 'preparing' }],
      },
    },
    preparing: {
      description: 'Phase 1: collects promises from a majority.',
      entry: 'prepare',
      on: {
        PROMISED: [
          { guard: 'isBound', target: 'accepting' },
          { target: 'idle', actions: 'report' },
        ],
      },
      after: {
        phaseTimeout: [
          { guard: 'isBound', target: 'accepting' },
          { target: 'idle', actions: 'report' },
        ],
      },
    },
    accepting: {
      description: 'Phase 2: collects accepts from a majority, in round 0 one that contains the home.',
      entry: 'accept',
      on: { ACCEPTED: { target: 'idle', actions: 'report' } },
      after: { phaseTimeout: { target: 'idle', actions: 'report' } },
    },
  },
});

interface OpeningListener {
  /** Called once this member's acceptor has saved its vote, even if the batch is over by then. */
  readonly onSaved: () => void;
  /** @param isWhole whether every write was chosen by this opening. */
  readonly onDone: (outcomes: readonly (Chosen | Beaten)[], isWhole: boolean) => void;
}

/**
 * The members that formed the last quorum with the home. The home asks these to answer at once. The others
 * may save together with the next opening, which spares most openings a commit and an answer. If one of
 * these members is silent, the others answer after `lingerMs` and replace it.
 */
export class LastQuorum {
  members: readonly MemberId[] = [];
}

/** A batch in round 0, which has phase 2 alone. */
export class OpeningBatch extends WorkerBatch implements ProposerWork {
  readonly isRoundZero = true;
  readonly isBound = true;
  readonly #messenger: Messenger;
  readonly #lastQuorum: LastQuorum;
  readonly #listener: OpeningListener;
  #vote: OpeningVote;

  constructor(
    context: MemberContext,
    messenger: Messenger,
    worker: Worker<ProposerWork>,
    opening: Opening,
    lastQuorum: LastQuorum,
    listener: OpeningListener,
  ) {
    super(context, worker);
    this.#messenger = messenger;
    this.#lastQuorum = lastQuorum;
    this.#listener = listener;
    this.#vote = startOpening(opening);
  }

  /** Does nothing: round 0 has no phase 1. */
  prepare(): void {}

  accept(): void {
    const { rules } = this.context;
    const stop = this.#messenger.askOpening(
      this.#vote.opening,
      this.#lastQuorum.members,
      (from, opened) => {
        this.#vote = rules.onOpened(this.#vote, from, opened);
        if (this.#isSettled) this.notify({ type: 'ACCEPTED' });
      },
      this.#listener.onSaved,
    );
    this.listenUntilDone(stop);
  }

  report(): void {
    const { self, rules, members } = this.context;
    this.#lastQuorum.members = this.#isSettled ? this.#vote.answered.filter((member) => member !== self) : [];
    this.finish(() => {
      const outcomes = rules.outcomesOf(this.#vote, members);
      this.#listener.onDone(outcomes, rules.isWhole(outcomes));
    });
  }

  get #isSettled(): boolean {
    return this.context.rules.isOpeningSettled(this.#vote, this.context.members);
  }
}

/**
 * A batch of rounds, one for each register, that go through both phases together. A round that is settled
 * early leaves the batch. A round without a majority in time stays as it was, and is never resumed: the
 * proposer starts a new one at a higher ballot. So a ballot that has carried a value never carries another.
 */
export class RoundBatch extends WorkerBatch implements ProposerWork {
  readonly isRoundZero = false;
  readonly #messenger: Messenger;
  readonly #rounds: Map<string, Round>;
  readonly #onDone: (outcomes: readonly Round[]) => void;
  #phase: 'preparing' | 'accepting' = 'preparing';

  constructor(
    context: MemberContext,
    messenger: Messenger,
    worker: Worker<ProposerWork>,
    starts: readonly Preparing[],
    onDone: (outcomes: readonly Round[]) => void,
  ) {
    super(context, worker);
    this.#messenger = messenger;
    this.#rounds = new Map(starts.map((round) => [round.name, round]));
    this.#onDone = onDone;
  }

  get isBound(): boolean {
    return this.#inPhase('accepting').length > 0;
  }

  prepare(): void {
    this.#ask(this.#inPhase('preparing').map(this.context.rules.prepareOf));
  }

  /** Starts phase 2 for the rounds that phase 1 bound to a proposal. The others stay as they are. */
  accept(): void {
    this.#phase = 'accepting';
    this.#ask(this.#inPhase('accepting').map(this.context.rules.acceptOf));
  }

  report(): void {
    this.finish(() => this.#onDone([...this.#rounds.values()]));
  }

  #ask(requests: readonly Request[]): void {
    const onReplies = (from: MemberId, replies: readonly Reply[]) =>
      this.failOnError(() => {
        this.#count(from, replies);
        if (this.#inPhase(this.#phase).length > 0) return;
        this.notify({ type: this.#phase === 'preparing' ? 'PROMISED' : 'ACCEPTED' });
      });
    this.listenUntilDone(this.#messenger.ask(requests, onReplies));
  }

  #count(from: MemberId, replies: readonly Reply[]): void {
    const { rules, members } = this.context;
    for (const reply of replies) {
      const round = this.#rounds.get(reply.name);
      if (round === undefined || !this.#isOpen(round)) continue;
      this.#rounds.set(reply.name, rules.onReply(round, from, reply, members));
    }
  }

  /** Returns whether a round still takes votes. One that did not finish phase 1 in time takes no part in phase 2. */
  #isOpen(round: Round): boolean {
    return this.#phase === 'accepting' ? round.phase === 'accepting' : !isSettled(round);
  }

  #inPhase<Phase extends Round['phase']>(phase: Phase): Extract<Round, { readonly phase: Phase }>[] {
    const rounds: Extract<Round, { readonly phase: Phase }>[] = [];
    for (const round of this.#rounds.values()) {
      if (round.phase === phase) rounds.push(round as Extract<Round, { readonly phase: Phase }>);
    }
    return rounds;
  }
}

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
      // Check the unsaved openings and the store at the same moment. This incarnation never opened a register that is
      // in neither.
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
