import type { AnyActorLogic, EventObject } from 'xstate';
import { Child } from './child.ts';
import type { MemberContext } from './context.ts';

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

/** A batch that a worker drives. It sends requests, counts replies, and notifies the machine at the end of a phase. */
export abstract class WorkerBatch {
  readonly phaseTimeoutMs: number;
  protected readonly context: MemberContext;
  readonly #worker: Pick<Worker<unknown>, 'notify' | 'release'>;
  /** Functions that each stop listening for the replies to one message. */
  readonly #stops: (() => void)[] = [];

  constructor(
    context: MemberContext,
    worker: Pick<Worker<unknown>, 'notify' | 'release'>,
    phaseTimeoutMs = context.settings.phaseTimeoutMs,
  ) {
    this.context = context;
    this.#worker = worker;
    this.phaseTimeoutMs = phaseTimeoutMs;
  }

  /** Listens for replies until the batch is over. `stop` is the result of `Messenger.ask`. */
  protected listenUntilDone(stop: () => void): void {
    this.#stops.push(stop);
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
