import { RefusedError, UnavailableError, UnknownOutcomeError } from '../../contract/errors.ts';
import { natsFaultOf } from '../../nats-libraries/nats-errors.ts';

/*
 * Tells an outage from slowness, by the time for which a loop has had no answer. It counts in timeouts.
 *
 * Silence is in doubt if values are large: a thin link may be full of late answers, and frozen members answer all that
 * they were sent once they go on. So such a loop waits longer, unless NATS says that nobody serves. An outage that is
 * seen too soon floods the link. One that is seen too late makes the loop end later.
 */

/** Slow members still answer other operations while one runs out of time. */
const USUAL_TIMEOUTS = 0.5;
/** By default, that is longer than NATS keeps a frozen member, with the pings of `deploy/nats`. */
const LARGE_READ_TIMEOUTS = 2.5;
/** If the last answer was nearly too late, more are queued behind it. */
const BACKLOG_TIMEOUTS = 16;
const LARGE_BYTES = 2_048;

export class OutageDetector {
  /** Whether operations fail, and none is answered. */
  isOutage = false;
  readonly #areReads: boolean;
  #answer = { atMs: Number.NEGATIVE_INFINITY, tookMs: 0 };

  constructor(areReads: boolean) {
    this.#areReads = areReads;
  }

  noteAnswer(tookMs: number): void {
    this.#answer = { atMs: performance.now(), tookMs };
    this.isOutage = false;
  }

  /** @param bytes the size of recent values; 0 if the loop has seen none. */
  noteFailure(error: unknown, tookMs: number, bytes: number): void {
    if (!isUnavailable(error)) return;
    const timeouts = bytes > LARGE_BYTES && isSilence(error) ? this.#timeoutsInDoubt(tookMs) : USUAL_TIMEOUTS;
    this.isOutage ||= performance.now() - this.#answer.atMs > timeouts * tookMs;
  }

  #timeoutsInDoubt(timeoutMs: number): number {
    if (this.#answer.tookMs > timeoutMs / 2) return BACKLOG_TIMEOUTS;
    return this.#areReads ? LARGE_READ_TIMEOUTS : USUAL_TIMEOUTS;
  }
}

/** Returns whether an operation failed for lack of members or of NATS. A refusal for overload shows that both are there. */
function isUnavailable(error: unknown): boolean {
  if (RefusedError.is(error)) return error.isRetryable && error.status !== 429;
  return UnknownOutcomeError.is(error) || UnavailableError.is(error);
}

function isSilence(error: unknown): boolean {
  return natsFaultOf(Object(error).cause) === 'timeout';
}
