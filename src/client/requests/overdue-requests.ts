import { after } from '../../timing/timers.ts';

/*
 * Limits the memory that overdue requests take during an outage. Each takes several kilobytes in the NATS library, and a
 * call with a long timeout adds one every second. Members that are only slow send late answers, so the limit counts the
 * requests that have become overdue since the last of those.
 *
 * A request beyond the limit is given up, and its call depends on a retry. Old requests make room for new ones, so that
 * the first late answer after the outage is heard.
 *
 * On a slow link, all first requests are overdue before any answer can show that. So a first request beyond the limit
 * stays open, and its retry waits instead, which takes no more memory. The retries of the other calls go on, and the
 * first answer in time ends the wait.
 */

const REQUESTS_MAX = 500;
/** The calls in a message that take as much memory as a request. */
const CALLS_PER_REQUEST = 4;
/** A request gives way after this time. One that ends sooner anyway is exempt, as are all with the default timeout. */
const BRIEF_MS = 5_000;
/** The longest wait of a first request. It leaves each call time for a retry. */
const PUT_OFF_MS = 4_000;

export interface OverdueRequest {
  /** The time for which the connection waits for the reply. */
  readonly listenMs: number;
  /** The number of calls in the message. */
  readonly calls: number;
  /** Ends the request, and calls `remove`. */
  readonly giveUp: () => void;
}

/** Decides which requests stay open once they are overdue. */
export class OverdueRequests {
  /** The time at which each became overdue, the oldest first. */
  readonly #counted = new Map<OverdueRequest, number>();
  #size = 0;
  /** Each ends the wait of a first request. */
  readonly #waiting = new Set<() => void>();

  /** Returns whether a request may stay open. */
  admit(request: OverdueRequest): boolean {
    if (request.listenMs <= BRIEF_MS) return true;
    const nowMs = performance.now();
    for (const [oldest, sinceMs] of this.#counted) {
      if (this.#size < REQUESTS_MAX) break;
      if (nowMs - sinceMs < BRIEF_MS) return false;
      oldest.giveUp();
    }
    this.#counted.set(request, nowMs);
    this.#size += sizeOf(request);
    return true;
  }

  /**
   * Puts off the moment at which a first request is overdue, if there is no room for it.
   * @param waitMaxMs the time that its calls can spare.
   * @returns a function that cancels the wait; undefined if there is none.
   */
  putOff(waitMaxMs: number, onOverdue: () => void): (() => void) | undefined {
    if (this.#size < REQUESTS_MAX || waitMaxMs <= BRIEF_MS) return undefined;
    const cancel = () => {
      stopTimer();
      this.#waiting.delete(end);
    };
    const end = () => {
      cancel();
      onOverdue();
    };
    const stopTimer = after(PUT_OFF_MS, end, () => undefined);
    this.#waiting.add(end);
    return cancel;
  }

  /** Makes all requests overdue that were put off. After an answer in time, they are probably lost. */
  endWaits(): void {
    if (this.#waiting.size > 0) for (const end of [...this.#waiting]) end();
  }

  /** Records that an overdue request has ended. */
  remove(request: OverdueRequest, isAnswered: boolean): void {
    if (isAnswered) {
      this.#counted.clear();
      this.#size = 0;
    } else if (this.#counted.delete(request)) {
      this.#size -= sizeOf(request);
      // No other call is left whose retries could bring an answer.
      if (this.#size === 0) this.endWaits();
    }
  }
}

function sizeOf({ calls }: OverdueRequest): number {
  return Math.ceil(calls / CALLS_PER_REQUEST);
}
