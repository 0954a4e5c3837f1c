import type { AnyActorLogic, EventObject } from 'xstate';
import type { MemberId } from '../../protocol/ballot.ts';
import { majority } from '../../protocol/quorum.ts';
import { Child } from './child.ts';
import type { MemberContext } from './context.ts';
import type { Messenger } from './messenger.ts';

/** A machine that drives one batch at a time. See `proposerMachine` and `readerMachine`. */
export class Worker<Work> {
  readonly child: Child;
  readonly #free: Worker<Work>[];
  #work: Work | undefined;
  #onDone: () => void = () => undefined;

  constructor(id: string, logic: AnyActorLogic, free: Worker<Work>[]) {
    this.#free = free;
    this.child = new Child(id, logic, { worker: this });
  }

  /** The current batch. It is set whenever the machine is not idle. */
  get work(): Work {
    return this.#work as Work;
  }

  /** Starts a batch by sending an event to the machine. Resolves once the batch is over. */
  run(work: Work, event: EventObject): Promise<void> {
    this.#work = work;
    return new Promise((resolve) => {
      this.#onDone = resolve;
      this.child.send(event);
    });
  }

  /** Sends the machine an event of a batch. Ignored if the worker has moved on to another batch. */
  notify(work: Work, event: EventObject): void {
    if (this.#work === work) this.child.send(event);
  }

  release(): void {
    this.#work = undefined;
    this.#free.push(this);
    this.#onDone();
  }
}

/** Returns a function that takes a free worker of a role, or starts one more. The queues limit their number. */
export function workerPool<Work>({ life }: MemberContext, role: string, logic: AnyActorLogic): () => Worker<Work> {
  const free: Worker<Work>[] = [];
  let count = 0;
  const start = () => {
    const worker = new Worker(`${role}.${count}`, logic, free);
    count += 1;
    life.spawn(worker.child);
    return worker;
  };
  return () => free.pop() ?? start();
}

/** How a machine waits for the answers of a phase, however long they take: see `Sentinels`. */
export interface PhaseWait {
  /** The silence after which the machine checks `shouldGiveUp`, and otherwise sends a sentinel. */
  readonly pauseMs: number;
  /** Whether the missing answers are lost, and not merely late. */
  readonly shouldGiveUp: boolean;
  sendSentinel(): void;
}

/** A batch that a worker drives. It sends requests, counts replies, and notifies the machine at the end of a phase. */
export abstract class WorkerBatch implements PhaseWait {
  readonly pauseMs: number;
  protected readonly context: MemberContext;
  protected readonly messenger: Messenger;
  readonly #worker: Pick<Worker<unknown>, 'notify' | 'release'>;
  /** Functions that each stop listening for the replies to one message. */
  readonly #stops: (() => void)[] = [];
  /** The number of the member's latest sentinel when the phase began, and after the phase's last pause. */
  #sentinelAtStart = 0;
  #sentinelAtPause = 0;

  constructor(context: MemberContext, messenger: Messenger, worker: Pick<Worker<unknown>, 'notify' | 'release'>) {
    this.context = context;
    this.messenger = messenger;
    this.#worker = worker;
    // A lost message takes two pauses to notice: one before the sentinel, and one for its answers.
    this.pauseMs = context.timeouts.phaseMs / 2;
  }

  get shouldGiveUp(): boolean {
    const { sentinels, hearsMajority } = this.messenger;
    if (this.#sentinelAtPause === this.#sentinelAtStart) return false;
    return this.context.rules.shouldGiveUp(
      this.isOvertakenBy(sentinels.answeredAfter(this.#sentinelAtStart)),
      hearsMajority,
    );
  }

  /** Sends a sentinel, unless another phase has sent one during this pause. */
  sendSentinel(): void {
    const { sentinels } = this.messenger;
    if (sentinels.sent === this.#sentinelAtPause) sentinels.send();
    this.#sentinelAtPause = sentinels.sent;
  }

  /** Returns whether a new attempt would be quicker than waiting, given the members that will send nothing more. */
  protected isOvertakenBy(members: readonly MemberId[]): boolean {
    return members.length >= majority(this.context.members);
  }

  /** Begins a phase, and listens for its replies until the batch is over. `stop` is the result of `Messenger.ask`. */
  protected listenUntilDone(stop: () => void): void {
    this.#stops.push(stop);
    this.#sentinelAtStart = this.messenger.sentinels.sent;
    this.#sentinelAtPause = this.#sentinelAtStart;
  }

  /** Sends the machine an event, unless its worker has moved on to another batch. */
  protected notify(event: EventObject): void {
    this.#worker.notify(this, event);
  }

  /** Runs a function that may find an invariant broken, and stops the member if it throws. */
  protected failOnError(work: () => void): void {
    try {
      work();
    } catch (cause) {
      this.context.fail(cause);
    }
  }

  /** Reports the outcomes of the batch, and frees its worker. */
  protected finish(handOver: () => void): void {
    for (const stop of this.#stops) stop();
    this.failOnError(handOver);
    this.#worker.release();
  }
}
