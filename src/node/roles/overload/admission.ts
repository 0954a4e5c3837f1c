import { type Refused, refused } from '../../../common/contract/outcomes.ts';
import type { MemberContext } from '../context.ts';
import type { Messenger } from '../messenger.ts';
import { OperationQueue } from './queue.ts';

/*
 * The model of overload. A member that begins all of a flood finishes little of it in time. So it has one queue for
 * writes, in whatever form they came, and one for reads:
 *
 * - A window says how much is begun: what the member finishes in a short time, at the rate that it has measured.
 * - The rest waits in the order of its arrival. What adds no work does not wait: a known decision, and a retry.
 * - One rule sheds: what has waited for too long is refused, and nothing of it was started. A burst may wait long,
 *   because it ends. A queue that has had to shed is a flood. Until it is empty, the wait is short, so that clients
 *   are still there when they win. That is CoDel, as servers use it.
 *
 * A window that is too small wastes capacity. One that is too large makes writes time out. The settings bound the
 * memory besides, and the service paces the parsing of messages.
 */

/** Where an operation stands: it has just arrived, its turn has come, or it has waited for too long. */
export type Turn = 'new' | 'due' | 'late';

/** A retry adds no work, but holds its value in memory. So it may exceed the limits on pending requests by this factor. */
const RETRY_ALLOWANCE = 2;

/** Holds the requests of a member until it has room for them, and words its refusals. */
export class Admission {
  /** The requests that wait or are under way, and the size of their values. */
  readonly pending = { count: 0, bytes: 0 };
  readonly writes: OperationQueue;
  readonly reads: OperationQueue;
  readonly overloaded: Refused;
  readonly #context: MemberContext;
  readonly #peers: Pick<Messenger, 'hearsMajority' | 'isStalled'>;

  constructor(context: MemberContext, peers: Pick<Messenger, 'hearsMajority' | 'isStalled'>) {
    this.#context = context;
    this.#peers = peers;
    this.writes = new OperationQueue(context);
    this.reads = new OperationQueue(context);
    this.overloaded = refused(
      429,
      `Member ${context.self} is overloaded. Nothing was started: send it again after a pause.`,
    );
  }

  /** Returns whether the pending requests leave no memory for another. */
  isFull(isRetry = false): boolean {
    const { pendingOperationsMax, pendingBytesMax } = this.#context.settings;
    const allowance = isRetry ? RETRY_ALLOWANCE : 1;
    return this.pending.count >= allowance * pendingOperationsMax || this.pending.bytes >= allowance * pendingBytesMax;
  }

  /** Lets a request wait for its turn. It is pending meanwhile. */
  wait(queue: OperationQueue, bytes: number, goOn: (turn: Turn) => void): void {
    this.hold(bytes);
    queue.wait((isLate) => {
      goOn(isLate ? 'late' : 'due');
      this.release(bytes);
    });
  }

  hold(bytes: number): void {
    this.pending.count += 1;
    this.pending.bytes += bytes;
  }

  release(bytes: number): void {
    this.pending.count -= 1;
    this.pending.bytes -= bytes;
    this.endIfDrained();
  }

  endIfDrained(): void {
    const { life } = this.#context;
    if (life.state === 'draining' && this.pending.count === 0) life.send({ type: 'DRAINED' });
  }

  /** Returns whether a queue stands still for lack of a majority. That is no overload. */
  isOutage(queue: OperationQueue): boolean {
    const { hearsMajority, isStalled } = this.#peers;
    // Slow disks delay sentinels too, but operations still finish.
    return !hearsMajority || (isStalled && !queue.isMoving);
  }

  /** Returns the refusal of a write whose time is up before anything was sent for it. */
  tooLate(): Refused {
    if (!this.isOutage(this.writes)) return this.overloaded;
    return refused(
      503,
      `Member ${this.#context.self} could not begin this in time, because no majority answers. Nothing was started: send it again after a pause.`,
    );
  }
}
