import type { Msg } from 'nats';
import type { Amount, MemberApi, WriteResult } from '../../../common/contract/outcomes.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../../common/settings.ts';
import { after, attempt, type OnFailure } from '../../../common/timing/timers.ts';
import { type Handler, WAIT_MAX_MS } from './intake.ts';

/*
 * Bounds the single writes that are under way. A member that begins all of a flood finishes few of them in time. So it
 * begins a window of them, which keeps its batches full, and the others wait here as the messages that they came in.
 *
 * A burst may wait long, since it ends. A queue that outlasts that time and still loses writes is a flood. Until it is
 * empty, writes then wait only briefly, so that their clients are still there when they win.
 *
 * Batches and published writes do not wait here: the library and `PublishedWrites` bound their own. Single writes may
 * always have as much under way as those.
 */

/** The window in writes, unless the settings ask for larger batches. Twice as many outlast their time on a slow CPU. */
const WINDOW_WRITES = 4_096;
/** The interval at which waiting writes are looked at while no write ends. */
const LOOK_MS = 50;

export interface HeldWritesOptions {
  readonly member: Pick<MemberApi, 'write' | 'knows' | 'windowScale' | 'begun'>;
  readonly settings: Partial<Settings>;
  readonly onFailure: OnFailure;
  /** The clock of the intake. */
  readonly now?: () => number;
}

interface Held {
  readonly handler: Handler;
  readonly message: Msg;
  readonly name: string;
  readonly receivedMs: number;
  next: Held | undefined;
  /** False once it has been begun or refused. */
  isWaiting: boolean;
}

/** Makes single writes wait, in the order of their arrival, while enough of them are under way. */
export class HeldWrites {
  /** The writes that wait, and the size of their messages. */
  readonly waiting = { count: 0, bytes: 0 };
  readonly #begun = { count: 0, bytes: 0 };
  readonly #member: HeldWritesOptions['member'];
  readonly #settings: Settings;
  readonly #onFailure: OnFailure;
  readonly #now: () => number;
  readonly #window: { readonly batches: number; readonly count: number; readonly bytes: number };
  #first: Held | undefined;
  #last: Held | undefined;
  /** The first write that waits for each register. */
  readonly #byName = new Map<string, Held>();
  /** The write that is being begun in an outage. */
  #inOutage: Held | undefined;
  /** When the queue was last empty. */
  #sinceMs = 0;
  #isFlood = false;
  #isWaking = false;
  #isLooking = false;

  constructor({ member, settings, onFailure, now = () => performance.now() }: HeldWritesOptions) {
    this.#now = now;
    this.#member = member;
    this.#settings = { ...DEFAULT_SETTINGS, ...settings };
    this.#onFailure = onFailure;
    const { fullBatchesInFlightMax, batchesInFlightMax, openingsInFlightMax, batchRegistersMax, batchBytesMax } =
      this.#settings;
    const batches = Math.max(fullBatchesInFlightMax, batchesInFlightMax, openingsInFlightMax + 1);
    const count = Math.max(WINDOW_WRITES, (batches / 2) * batchRegistersMax);
    this.#window = { batches, count, bytes: batches * Math.max(batchBytesMax, DEFAULT_SETTINGS.batchBytesMax) };
  }

  /**
   * Returns a handler whose requests wait their turn. The given one must start its writes with `write`.
   * @param nameIn returns the register of a request with one write; undefined for any other, which does not wait.
   */
  before(handler: Handler, nameIn: (message: Msg) => string | undefined): Handler {
    const handle = (message: Msg, receivedMs: number) => {
      const name = this.#first === undefined && !this.#isFull ? undefined : nameIn(message);
      if (name === undefined || this.#member.knows?.(name)) return handler.handle(message, receivedMs);
      this.#hold({ handler, message, name, receivedMs, next: undefined, isWaiting: true });
      // Otherwise a burst would grow too old in the intake, while the member works on its window.
      return 'free';
    };
    return { ...handler, handle };
  }

  /** Like `MemberApi.write`, and counts the write towards the window. */
  readonly write: MemberApi['write'] = (name, proposal, done) => {
    let isOpen = true;
    const end = (result?: WriteResult) => {
      if (!isOpen) return;
      isOpen = false;
      this.#begun.count -= 1;
      this.#begun.bytes -= proposal.value.length;
      this.#wake();
      if (result !== undefined) done(result);
    };
    this.#begun.count += 1;
    this.#begun.bytes += proposal.value.length;
    if (this.#inOutage !== undefined) {
      // It ends when it would have without the wait.
      const leftMs = this.#inOutage.receivedMs + this.#settings.operationTimeoutMs - this.#now();
      after(Math.max(0, leftMs), () => end({ outcome: 'unknown' }), this.#onFailure);
    }
    try {
      this.#member.write(name, proposal, end);
    } catch (error) {
      end();
      throw error;
    }
  };

  /** Like `MemberApi.write`, for writes that never wait here. An earlier write of the same register is begun first. */
  readonly writePast: MemberApi['write'] = (name, proposal, done) => {
    const earlier = this.#first === undefined ? undefined : this.#byName.get(name);
    if (earlier !== undefined) this.#begin(earlier, false);
    this.#member.write(name, proposal, done);
  };

  get #isFull(): boolean {
    const share = this.#shareOf(this.#begun);
    // Values that are larger than a batch travel alone.
    if (share < 1 || this.#begun.count <= this.#window.batches) return false;
    const others = this.#shareOf(this.#member.begun?.() ?? this.#begun) - share;
    return share >= Math.max(others, this.#member.windowScale?.() ?? 1);
  }

  #shareOf({ count, bytes }: Amount): number {
    return Math.max(count / this.#window.count, bytes / this.#window.bytes);
  }

  /** A write may take as long to begin as the intake and an operation take together. */
  get #burstMs(): number {
    return WAIT_MAX_MS + this.#settings.operationTimeoutMs;
  }

  #hold(held: Held): void {
    const { pendingOperationsMax, pendingBytesMax } = this.#settings;
    const { waiting } = this;
    if (this.#first === undefined) [this.#sinceMs, this.#isFlood] = [held.receivedMs, false];
    if (
      waiting.count + this.#begun.count >= pendingOperationsMax ||
      waiting.bytes + this.#begun.bytes >= pendingBytesMax
    ) {
      this.#refuse(held, held.receivedMs);
      return;
    }
    if (this.#last === undefined) this.#first = held;
    else this.#last.next = held;
    this.#last = held;
    if (!this.#byName.has(held.name)) this.#byName.set(held.name, held);
    waiting.count += 1;
    waiting.bytes += held.message.data.length;
    this.#look();
  }

  #refuse({ handler, message, receivedMs }: Held, nowMs: number): void {
    this.#isFlood ||= nowMs - this.#sinceMs > this.#burstMs;
    handler.refuse(message, receivedMs);
  }

  /** Goes on once the member has ended its step, in which it may answer a whole batch. */
  #wake(): void {
    if (this.#first === undefined || this.#isWaking) return;
    this.#isWaking = true;
    void Promise.resolve().then(() => {
      this.#isWaking = false;
      attempt(() => this.#goOn(), this.#onFailure);
    });
  }

  #look(): void {
    if (this.#first === undefined || this.#isLooking) return;
    this.#isLooking = true;
    const look = () => {
      this.#isLooking = false;
      this.#look();
      this.#goOn();
    };
    after(LOOK_MS, look, this.#onFailure);
  }

  /** Refuses the writes that have waited for too long, and begins the next ones. */
  #goOn(): void {
    const nowMs = this.#now();
    const isOutage = this.#member.windowScale?.() === Number.POSITIVE_INFINITY;
    let begun = 0;
    for (let held = this.#first; held !== undefined; held = this.#first) {
      const waitMs = this.#isFlood ? this.#settings.operationTimeoutMs / 2 : this.#burstMs;
      const isLate = !isOutage && nowMs - held.receivedMs > waitMs;
      // The window has no end in an outage, but a turn of the event loop must.
      if (held.isWaiting && !isLate && (this.#isFull || begun++ >= this.#window.count)) return;
      this.#first = held.next;
      if (this.#first === undefined) this.#last = undefined;
      if (held.isWaiting) this.#end(held, isLate, isOutage);
    }
  }

  #end(held: Held, isLate: boolean, isOutage: boolean): void {
    // An earlier attempt of the same write may have begun meanwhile.
    if (!isLate || this.#member.knows?.(held.name)) return void this.#begin(held, isOutage);
    this.#leave(held);
    this.#refuse(held, this.#now());
  }

  #begin(held: Held, isOutage: boolean): void {
    this.#leave(held);
    this.#inOutage = isOutage ? held : undefined;
    try {
      held.handler.handle(held.message, held.receivedMs);
    } finally {
      this.#inOutage = undefined;
    }
  }

  #leave(held: Held): void {
    held.isWaiting = false;
    this.waiting.count -= 1;
    this.waiting.bytes -= held.message.data.length;
    if (this.#byName.get(held.name) === held) this.#byName.delete(held.name);
  }
}
