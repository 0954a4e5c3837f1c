import type { MemberId } from '../../../protocol/ballot.ts';
import type { Decide, Reply, Write } from '../../../protocol/messages.ts';
import { isOfSystem } from '../../../protocol/register.ts';
import type { MemberContext } from '../context.ts';
import { BatchQueue } from '../flow/batch-queue.ts';
import { BatchWindow } from '../flow/batch-window.ts';
import type { Learner } from '../learner.ts';
import { fastAcceptLimits } from '../message-limits.ts';
import type { Messenger } from '../messenger.ts';
import type { Proposer } from './proposer.ts';
import type { Task } from './task.ts';
import type { Proposing } from './tasks.ts';

/** Knows the member to pass writes to. */
export interface FastProposers {
  /** The member that fast-proposes; undefined if none is known, or if all members are in one region. */
  readonly fastProposer: MemberId | undefined;
  /** Passes nothing more to a member, until it says again that it fast-proposes. */
  giveUp(member: MemberId): void;
}

export interface ForwarderParts {
  readonly proposer: Pick<Proposer, 'fastPropose' | 'propose' | 'isFastPath'>;
  readonly messenger: Pick<Messenger, 'pass' | 'recordDecided'>;
  readonly learner: Pick<Learner, 'learn'>;
  readonly fastProposers: FastProposers;
}

type PassEnd = 'decided' | 'declined' | 'unanswered';

/**
 * Passes writes to the member that fast-proposes, if the members are in several regions: see `protocol/passing.ts`. The learner
 * settles them when it has counted the votes, or when that member reports their decisions. All other writes, and
 * those that the fast proposer declines or leaves unanswered, go to this member's own proposer.
 */
export class Forwarder implements Proposing {
  readonly #context: MemberContext;
  readonly #parts: ForwarderParts;
  readonly #queue: BatchQueue<Task>;
  #passes = 0;
  /** When a passed write was last decided, and the number of its pass. */
  readonly #progress = { atMs: Number.NEGATIVE_INFINITY, pass: 0 };

  constructor(context: MemberContext, parts: ForwarderParts) {
    const { settings, transport, clock, distance, fail } = context;
    this.#context = context;
    this.#parts = parts;
    // Under overload, writes must wait here and not on the link, where they would delay the votes.
    const batchWindow = new BatchWindow(context);
    this.#queue = new BatchQueue(
      fastAcceptLimits({ ...settings, fullBatchesInFlightMax: 1 }, transport, batchWindow),
      (task) => task.bytes,
      (tasks) => batchWindow.run(tasks.length, () => this.#runBatch(tasks).catch(fail)),
      {
        clock,
        distance: { nextBatchAfterMs: (tookMs) => distance.nextBatchAfterMs(tookMs, parts.fastProposers.fastProposer) },
      },
    );
  }

  fastPropose(task: Task): void {
    const { proposer, fastProposers } = this.#parts;
    if (fastProposers.fastProposer === undefined || proposer.isFastPath || isOfSystem(task.name))
      proposer.fastPropose(task);
    else this.#queue.add(task);
  }

  propose(task: Task): void {
    this.#parts.proposer.propose(task);
  }

  async #runBatch(tasks: readonly Task[]): Promise<void> {
    const { store } = this.#context;
    const names = tasks.map(({ name }) => name);
    const states = store.find(names) ?? (await store.load(names));
    const { fastProposer } = this.#parts.fastProposers;
    const passed: Task[] = [];
    const writes: Write[] = [];
    for (const task of tasks) {
      const { name, proposal } = task;
      const state = states.get(name);
      if (state?.decided && state.accepted !== null) {
        this.#parts.learner.learn([{ type: 'decide', name, decision: state.accepted }]);
      } else if (fastProposer === undefined || proposal === null || store.isSealed) this.propose(task);
      else {
        task.beginAttempt();
        passed.push(task);
        writes.push({ name, proposal });
      }
    }
    if (fastProposer === undefined || passed.length === 0) return;
    const end = await this.#pass(fastProposer, passed, writes);
    if (end === 'decided') return;
    if (end === 'declined' || !this.#isFastProposerWorking) this.#parts.fastProposers.giveUp(fastProposer);
    for (const task of passed) {
      task.endAttempt();
      this.propose(task);
    }
  }

  get #isFastProposerWorking(): boolean {
    const { clock, settings, timeouts } = this.#context;
    return clock.now() - this.#progress.atMs < Math.min(timeouts.phaseMs, settings.operationTimeoutMs);
  }

  /** Passes writes, and waits for at most `operationTimeoutMs` unless the disk is slow, however many retries keep their tasks alive. */
  #pass(fastProposer: MemberId, tasks: readonly Task[], writes: readonly Write[]): Promise<PassEnd> {
    const { clock, settings, timeouts, lifetime } = this.#context;
    const pass = lifetime.child();
    this.#passes += 1;
    const number = this.#passes;
    let end: PassEnd = 'unanswered';
    let [waiting, undecided] = [tasks.length, tasks.length];
    const onDone = (isDecided: boolean) => {
      if (pass.hasEnded) return;
      waiting -= 1;
      if (isDecided) {
        undecided -= 1;
        this.#progress.atMs = clock.now();
        this.#progress.pass = number;
      }
      if (undecided === 0) end = 'decided';
      if (waiting === 0) pass.end();
    };
    for (const task of tasks) task.onDone = onDone;
    // A fast proposer that still decides earlier passes is only busy, and rounds with both phases would add to its load. If it
    // decides later ones, this pass or its answer was lost. On a slow disk, this member's own rounds would be no quicker.
    const wait = (waitedMs: number) => {
      const isBusy = waitedMs === 0 || (this.#isFastProposerWorking && this.#progress.pass <= number);
      const leftMs = Math.max(isBusy ? settings.operationTimeoutMs : 0, timeouts.forwardSavingMs) - waitedMs;
      const stepMs = Math.min(timeouts.phaseMs, Math.ceil(leftMs));
      if (stepMs > 0) pass.after(stepMs, () => wait(waitedMs + stepMs));
      else pass.end();
    };
    wait(0);
    const onReplies = (replies: readonly Reply[]) => {
      if (replies.length > 0) return this.#learn(replies);
      end = 'declined';
      pass.end();
    };
    pass.onEnd(this.#parts.messenger.pass(fastProposer, writes, onReplies));
    return new Promise((resolve) => pass.onEnd(() => resolve(end)));
  }

  #learn(replies: readonly Reply[]): void {
    const found = replies.flatMap((reply): Decide[] =>
      reply.type === 'decided' ? [{ ...reply, type: 'decide' }] : [],
    );
    this.#context.announcer?.onFound(found);
    this.#parts.learner.learn(found);
    this.#parts.messenger.recordDecided(found);
  }
}
