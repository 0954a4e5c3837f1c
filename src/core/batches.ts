import type { AnyActorLogic, EventObject } from 'xstate';
import type { Clock } from '../ports.ts';
import type { MemberContext } from './context.ts';
import type { Distance } from './distance.ts';
import { Child } from './life.ts';

/** The size of the first batch, and the least that slow batches lead to. */
const REGISTERS_MIN = 128;

/**
 * Limits the size of batches by how long the last ones took, as TCP does with its congestion window. The
 * limit doubles after a full batch that was quick, and halves after a slow one.
 *
 * A member that has just started takes many times longer for a register than it does a minute later. Batches
 * of full size would then outlast their phase, and be proposed again while the first proposal is on its way.
 */
export class Pace {
  readonly #clock: Clock;
  readonly #registersMax: number;
  readonly #slowMs: number;
  #limit: number;

  /**
   * @param registersMax the largest batch.
   * @param slowMs the duration from which a batch counts as slow. One of half that is quick.
   */
  constructor(clock: Clock, registersMax: number, slowMs: number) {
    this.#clock = clock;
    this.#registersMax = registersMax;
    this.#slowMs = slowMs;
    this.#limit = Math.min(REGISTERS_MIN, registersMax);
  }

  /** The number of registers that the next batch may hold. */
  get batchRegistersMax(): number {
    return this.#limit;
  }

  /** Runs a batch, and learns from its duration. */
  async run(registers: number, batch: () => Promise<void>): Promise<void> {
    const startedMs = this.#clock.now();
    await batch();
    const tookMs = this.#clock.now() - startedMs;
    // Batches that ran side by side were slow for the same reason. So each halves its own size, not the limit.
    if (tookMs >= this.#slowMs) this.#limit = Math.min(this.#limit, Math.max(REGISTERS_MIN, registers / 2));
    else if (registers >= this.#limit && tookMs < this.#slowMs / 2)
      this.#limit = Math.min(this.#registersMax, 2 * this.#limit);
  }
}

export interface BatchLimits {
  readonly batchRegistersMax: number;
  readonly batchBytesMax: number;
  readonly batchesInFlightMax: number;
  /** The limit while the waiting items fill a whole batch, so that waiting would not make it larger. */
  readonly fullBatchesInFlightMax?: number;
}

/** The batches beyond the limit that may be on their way to members that are far. */
const FURTHER_BATCHES_MAX = 24;
/** The smallest batch that counts as load. After a smaller one, the next batch does not wait. */
const GATHER_ITEMS_MIN = 5;
/**
 * Wait until this share of the last batch has arrived again: clients that were just answered tend to ask
 * again at once.
 */
const GATHER_SHARE = 0.75;

/**
 * Gathers items into batches. A lone item is sent at once. While the maximum number of batches is under way, new items
 * gather in the next one. So load makes batches larger instead of queues longer. Where the members are far, a batch
 * spends most of its time on the way, so further ones leave meanwhile.
 */
export class BatchQueue<Item> {
  readonly #limits: BatchLimits;
  readonly #bytesOf: (item: Item) => number;
  readonly #run: (batch: readonly Item[]) => Promise<void>;
  readonly #clock: Clock;
  readonly #distance: Pick<Distance, 'nextBatchAfterMs'>;
  readonly #gatherDelayMs: number;
  #waiting: Item[] = [];
  #waitingBytes = 0;
  #inFlight = 0;
  #scheduled = false;
  /** When the last batch left, and how long the last one took that came to its end. */
  #leftMs = Number.NEGATIVE_INFINITY;
  #tookMs = 0;
  #pauseTimer: unknown;
  #gatherTimer: unknown;
  /** The number of waiting items at which the next batch leaves before the timer fires. */
  #gatherTarget = 0;

  /**
   * @param run processes one batch. Its promise resolves when the next may leave, and never rejects.
   * @param gatherDelayMs how long the next batch may wait, under load, for clients that were just answered.
   */
  constructor(
    limits: BatchLimits,
    bytesOf: (item: Item) => number,
    run: (batch: readonly Item[]) => Promise<void>,
    { clock, distance }: { readonly clock: Clock; readonly distance: Pick<Distance, 'nextBatchAfterMs'> },
    gatherDelayMs = 0,
  ) {
    this.#limits = limits;
    this.#bytesOf = bytesOf;
    this.#run = run;
    this.#clock = clock;
    this.#distance = distance;
    this.#gatherDelayMs = gatherDelayMs;
  }

  add(item: Item): void {
    this.#waiting.push(item);
    this.#waitingBytes += this.#bytesOf(item);
    this.#schedule();
  }

  /** Items that are added in the same turn of the microtask queue share a batch. */
  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    queueMicrotask(() => {
      this.#scheduled = false;
      this.#pump();
    });
  }

  #pump(): void {
    if (this.#waiting.length < this.#gatherTarget && !this.#isFull()) return;
    this.#stopGathering();
    while (this.#waiting.length > 0 && this.#mayLeave()) {
      this.#inFlight += 1;
      const batch = this.#nextBatch();
      const leftMs = this.#clock.now();
      this.#leftMs = leftMs;
      void this.#run(batch).finally(() => {
        this.#tookMs = this.#clock.now() - leftMs;
        this.#inFlight -= 1;
        this.#gatherAfter(batch.length);
        this.#pump();
      });
    }
  }

  #mayLeave(): boolean {
    const further = this.#inFlight - this.#inFlightMax();
    if (further < 0) return true;
    const pauseMs = this.#distance.nextBatchAfterMs(this.#tookMs);
    if (pauseMs === undefined || further >= FURTHER_BATCHES_MAX) return false;
    const restMs = this.#leftMs + pauseMs - this.#clock.now();
    if (restMs > 0) this.#pumpAfter(Math.ceil(restMs));
    return restMs <= 0;
  }

  #pumpAfter(delayMs: number): void {
    if (this.#pauseTimer !== undefined) return;
    this.#pauseTimer = this.#clock.setTimeout(() => {
      this.#pauseTimer = undefined;
      this.#pump();
    }, delayMs);
  }

  #inFlightMax(): number {
    const { batchesInFlightMax, fullBatchesInFlightMax = batchesInFlightMax } = this.#limits;
    return this.#isFull() ? Math.max(batchesInFlightMax, fullBatchesInFlightMax) : batchesInFlightMax;
  }

  /** Returns whether a whole batch waits. An estimate: the size of an item may change while it waits. */
  #isFull(): boolean {
    const { batchRegistersMax, batchBytesMax } = this.#limits;
    return this.#waiting.length >= batchRegistersMax || this.#waitingBytes >= batchBytesMax;
  }

  #gatherAfter(last: number): void {
    if (
      this.#gatherDelayMs === 0 ||
      last < GATHER_ITEMS_MIN ||
      this.#distance.nextBatchAfterMs(this.#tookMs) !== undefined
    )
      return;
    this.#stopGathering();
    // Count the items that wait already. Otherwise the clients would split into two groups that take turns,
    // each with batches half as large.
    this.#gatherTarget = this.#waiting.length + GATHER_SHARE * last;
    this.#gatherTimer = this.#clock.setTimeout(() => {
      this.#gatherTarget = 0;
      this.#pump();
    }, this.#gatherDelayMs);
  }

  #stopGathering(): void {
    if (this.#gatherTarget === 0) return;
    this.#clock.clearTimeout(this.#gatherTimer);
    this.#gatherTarget = 0;
  }

  #nextBatch(): Item[] {
    const { batchRegistersMax, batchBytesMax } = this.#limits;
    let bytes = 0;
    let count = 0;
    for (const item of this.#waiting) {
      const more = this.#bytesOf(item);
      if (count > 0 && (count >= batchRegistersMax || bytes + more > batchBytesMax)) break;
      bytes += more;
      count += 1;
    }
    const batch = this.#waiting.splice(0, count);
    this.#waitingBytes = this.#waiting.length === 0 ? 0 : Math.max(0, this.#waitingBytes - bytes);
    return batch;
  }
}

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

  constructor(context: MemberContext, worker: Pick<Worker<unknown>, 'notify' | 'release'>) {
    this.context = context;
    this.#worker = worker;
    this.phaseTimeoutMs = context.settings.phaseTimeoutMs;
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
