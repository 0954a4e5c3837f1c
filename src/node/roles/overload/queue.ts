import type { MemberContext } from '../context.ts';
import { RateWindow, type WindowContext } from './rate-window.ts';

/** The time that a burst may wait beyond `operationTimeoutMs`. */
const BURST_MS = 1_000;
/** The time that a flood may wait, as a share of `operationTimeoutMs`. */
const FLOOD_SHARE = 1 / 4;
/** The interval at which the queue is looked at while nothing ends. */
const LOOK_MS = 50;

/** Ends the wait of an operation. Unless it is late, it may begin. */
type OnTurn = (isLate: boolean) => void;

interface Waiting {
  readonly sinceMs: number;
  readonly onTurn: OnTurn;
  next: Waiting | undefined;
}

type QueueContext = WindowContext & Pick<MemberContext, 'fail'>;

/** Lets operations of one kind wait while enough of them are under way. `admission.ts` has the model. */
export class OperationQueue {
  readonly #context: QueueContext;
  readonly #window: RateWindow;
  #first: Waiting | undefined;
  #last: Waiting | undefined;
  #isFlood = false;
  #isWaking = false;
  #isLooking = false;

  constructor(context: QueueContext) {
    this.#context = context;
    this.#window = new RateWindow(context);
  }

  /** Whether a new operation may begin without waiting. */
  get hasRoom(): boolean {
    return this.#first === undefined && this.#window.hasRoom;
  }

  /** Whether operations have been shed since the queue was last empty. */
  get isFlood(): boolean {
    return this.#isFlood;
  }

  /** Whether an operation has finished lately. */
  get isMoving(): boolean {
    const { clock, settings } = this.#context;
    return clock.now() - this.#window.finishedMs < settings.operationTimeoutMs;
  }

  /**
   * Counts an operation towards the window.
   * @returns a function to call once it is no work any more, with whether it was finished.
   */
  begin(bytes: number): (isFinished: boolean) => void {
    const begun = this.#window.begin(bytes);
    return (isFinished) => {
      const backlog = this.#isFlood ? 'flood' : 'burst';
      this.#window.end(begun, isFinished, this.#first === undefined ? 'none' : backlog);
      this.#wake();
    };
  }

  wait(onTurn: OnTurn): void {
    const waiting = { sinceMs: this.#context.clock.now(), onTurn, next: undefined };
    if (this.#last === undefined) this.#first = waiting;
    else this.#last.next = waiting;
    this.#last = waiting;
    this.#look();
  }

  /** Goes on once the member has ended its step, in which it may finish a whole batch. */
  #wake(): void {
    if (this.#first === undefined || this.#isWaking) return;
    this.#isWaking = true;
    const goOn = () => {
      this.#isWaking = false;
      this.#goOn();
    };
    Promise.resolve().then(goOn).catch(this.#context.fail);
  }

  #look(): void {
    if (this.#first === undefined || this.#isLooking) return;
    this.#isLooking = true;
    this.#context.clock.setTimeout(() => {
      this.#isLooking = false;
      this.#goOn();
      this.#look();
    }, LOOK_MS);
  }

  #goOn(): void {
    const nowMs = this.#context.clock.now();
    for (let waiting = this.#first; waiting !== undefined; waiting = this.#first) {
      const isLate = nowMs - waiting.sinceMs > this.#waitMs;
      if (!isLate && !this.#window.hasRoom) return;
      this.#isFlood ||= isLate;
      this.#first = waiting.next;
      // A dead entry in the old generation would keep its young successors alive.
      waiting.next = undefined;
      if (this.#first === undefined) this.#last = undefined;
      waiting.onTurn(isLate);
    }
    this.#isFlood = false;
  }

  get #waitMs(): number {
    const { operationTimeoutMs } = this.#context.settings;
    return this.#isFlood ? FLOOD_SHARE * operationTimeoutMs : operationTimeoutMs + BURST_MS;
  }
}
