/*
 * Limits the memory that overdue requests take during an outage. Each takes several kilobytes in the NATS library, and a
 * call with a long timeout adds one every second. Members that are only slow send late answers, so the limit counts the
 * requests that have become overdue since the last of those.
 *
 * A request beyond the limit is given up, and its call depends on a retry. Old requests make room for new ones, so that
 * the first late answer after the outage is heard.
 */

const REQUESTS_MAX = 500;
/** The calls in a message that take as much memory as a request. */
const CALLS_PER_REQUEST = 4;
/** A request gives way after this time. One that ends sooner anyway is exempt, as are all with the default timeout. */
const BRIEF_MS = 5_000;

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

  /** Records that an overdue request has ended. */
  remove(request: OverdueRequest, isAnswered: boolean): void {
    if (isAnswered) {
      this.#counted.clear();
      this.#size = 0;
    } else if (this.#counted.delete(request)) this.#size -= sizeOf(request);
  }
}

function sizeOf({ calls }: OverdueRequest): number {
  return Math.ceil(calls / CALLS_PER_REQUEST);
}
