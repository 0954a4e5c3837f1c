import { after } from '../../common/timing/timers.ts';

/*
 * Limits the memory that overdue requests take during an outage. Each takes several kilobytes in the NATS library, and a
 * call with a long timeout adds one every second. Members that are only slow send late answers, so the limit counts the
 * requests that have become overdue since the last of those.
 *
 * A request beyond the limit is given up, and its call depends on a retry. Old requests make room for new ones, so that
 * the first late answer after the outage is heard.
 *
 * On a slow link, all first requests of a burst are overdue before any answer can show that. So those beyond the limit
 * stay open for a while, and their retries are put off, which takes no more memory. The retries of the other calls go on,
 * and the first answer in time ends the wait.
 */

const REQUESTS_MAX = 500;
/** The calls in a message that take as much memory as a request. */
const CALLS_PER_REQUEST = 4;
/** A request gives way after this time. One that ends sooner anyway is exempt, as are all with the default timeout. */
const BRIEF_MS = 5_000;
/** The longest time for which a retry is put off. */
export const PUT_OFF_MS = 4_000;

export interface OverdueRequest {
  /** The time for which the connection waits for the reply. */
  readonly listenMs: number;
  /** The number of calls in the message. */
  readonly calls: number;
  /** Ends the request, and calls `noteEnd`. */
  readonly giveUp: () => void;
}

/** Decides which requests stay open once they are overdue. */
export class OverdueRequests {
  /** The time at which each became overdue, the oldest first. */
  readonly #counted = new Map<OverdueRequest, number>();
  #size = 0;
  /** The requests beyond the limit whose retries are put off, each with the function that stops its timer. */
  readonly #putOff = new Map<OverdueRequest, () => void>();

  /** Returns whether a request would stay open, without another one giving way. */
  hasRoom(listenMs: number): boolean {
    return listenMs <= BRIEF_MS || this.#size < REQUESTS_MAX;
  }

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
   * Returns whether a first request that was not admitted stays open even so, in place of its retry.
   * @param deadlineMs the soonest deadline of its calls.
   */
  putOff(request: OverdueRequest, sentMs: number, deadlineMs: number): boolean {
    const [sinceMs = 0] = this.#counted.values();
    // One that was sent after the first was overdue is no part of that burst, and its retry may well be answered.
    if (sentMs > sinceMs || deadlineMs - performance.now() <= BRIEF_MS) return false;
    this.#putOff.set(
      request,
      after(PUT_OFF_MS, request.giveUp, () => undefined),
    );
    return true;
  }

  /** Gives up the requests whose retries are put off. After an answer in time, they are probably lost. */
  #endWaits(): void {
    if (this.#putOff.size > 0) for (const { giveUp } of [...this.#putOff.keys()]) giveUp();
  }

  /**
   * Records that a request has ended.
   * @param request undefined if it was not overdue.
   */
  noteEnd(request: OverdueRequest | undefined, isAnswered: boolean): void {
    if (request === undefined) {
      if (isAnswered) this.#endWaits();
      return;
    }
    this.#putOff.get(request)?.();
    this.#putOff.delete(request);
    if (isAnswered) {
      this.#counted.clear();
      this.#size = 0;
    } else if (this.#counted.delete(request)) {
      this.#size -= sizeOf(request);
      // No other call is left whose retries could bring an answer.
      if (this.#size === 0) this.#endWaits();
    }
  }
}

function sizeOf({ calls }: OverdueRequest): number {
  return Math.ceil(calls / CALLS_PER_REQUEST);
}
