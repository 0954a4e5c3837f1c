import { RefusedError, UnavailableError, UnknownOutcomeError } from '../../common/contract/errors.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import type { Connection } from '../connection.ts';
import { LARGE_BYTES } from '../requests/reply-signs.ts';

/*
 * Tells an outage from slowness, by the time for which a loop has had no answer. It counts in timeouts.
 *
 * For reads of large values, silence is in doubt: a thin link may be full of late answers, and frozen members answer all
 * that they were sent once they go on. So such a loop waits longer. An outage that is seen too soon floods the link. One
 * that is seen too late makes the loop end later.
 */

/** Slow members still answer other operations while one runs out of time. */
const USUAL_TIMEOUTS = 0.5;
/** By default, that is longer than NATS keeps a frozen member, with the pings of `deploy/nats`. */
const FREEZE_TIMEOUTS = 2.5;
const BACKLOG_TIMEOUTS = 16;
const NEVER = Number.NEGATIVE_INFINITY;

export class OutageDetector {
  /** Whether operations fail, and none is answered. */
  isOutage = false;
  /** Whether the latest operation has failed in a silence that is in doubt. */
  isInDoubt = false;
  readonly #connection: Connection | undefined;
  #answer = { atMs: NEVER, tookMs: 0, isAmongFailures: false };
  /** An answer before this time comes within one timeout of a failure. */
  #failingUntilMs = NEVER;
  /** The bytes that the connection had received at the first failure since the last answer. */
  #receivedBytes: number | undefined;

  /** @param connection undefined unless the operations are reads. */
  constructor(connection: Connection | undefined) {
    this.#connection = connection;
  }

  noteAnswer(tookMs: number): void {
    const atMs = performance.now();
    this.#answer = { atMs, tookMs, isAmongFailures: atMs < this.#failingUntilMs };
    this.#receivedBytes = undefined;
    this.isOutage = false;
    this.isInDoubt = false;
  }

  /** @param bytes the size of recent values; 0 if the loop has seen none. */
  noteFailure(error: unknown, tookMs: number, bytes: number): void {
    this.isInDoubt = false;
    if (!isUnavailable(error)) return;
    const fault = natsFaultOf(Object(error).cause);
    const nowMs = performance.now();
    // Registers in memory have no link that could be full, and count no bytes.
    this.isInDoubt = this.#connection?.stats !== undefined && bytes > LARGE_BYTES && fault === 'timeout';
    const timeouts = this.isInDoubt ? this.#timeoutsInDoubt(tookMs, bytes) : USUAL_TIMEOUTS;
    this.isOutage ||= nowMs - this.#answer.atMs > timeouts * tookMs;
    this.#failingUntilMs = nowMs + tookMs;
  }

  #timeoutsInDoubt(timeoutMs: number, bytes: number): number {
    const received = this.#connection?.stats?.().inBytes ?? 0;
    this.#receivedBytes ??= received;
    const wasSlow = this.#answer.tookMs > timeoutMs / 2;
    // The last answer was nearly too late, and values keep arriving that nobody waits for.
    if (wasSlow && received - this.#receivedBytes > bytes) return BACKLOG_TIMEOUTS;
    // Members without a majority still answer for the values that they know. They are not frozen.
    return this.#answer.isAmongFailures && !wasSlow ? USUAL_TIMEOUTS : FREEZE_TIMEOUTS;
  }
}

/** Returns whether an operation failed for lack of members or of NATS. A refusal for overload shows that both are there. */
function isUnavailable(error: unknown): boolean {
  if (RefusedError.is(error)) return error.isRetryable && error.status !== 429;
  return UnknownOutcomeError.is(error) || UnavailableError.is(error);
}
