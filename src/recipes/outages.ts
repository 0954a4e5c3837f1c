import { RefusedError, SteleError, UnknownOutcomeError } from '../index.ts';

/* Work that has run cannot be taken back, so the write of its result must outlast an outage. */

const RETRY_PAUSE_MS = 250;
/** The tries of a write that a call of `withIdempotencyKey` waits for. They are few, because calling again is safe. */
export const TRIES_MAX = 3;

/** Returns whether a call that failed with this error may succeed later. */
export function mayPass(error: unknown): error is SteleError {
  return SteleError.is(error) && error.isRetryable;
}

/**
 * Repeats a write while its error is retryable. Each try of a result must have a new operation id: under an id that is
 * in doubt, the client reports even a value that is too large as unknown.
 * @param isWanted returns whether to try again, after a number of tries and the error of the last.
 * @param isAwaited returns whether a caller still waits. Otherwise the pauses keep no process alive.
 */
export async function repeated<Outcome>(
  write: () => Promise<Outcome>,
  isWanted: (tries: number, error: SteleError) => boolean,
  isAwaited = () => true,
): Promise<Outcome> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await write();
    } catch (error) {
      if (!(mayPass(error) && isWanted(tries, error))) throw error;
    }
    // The first retry needs no timer, which a test may have faked.
    if (tries === 1) continue;
    await new Promise((resolve) => {
      const timer = setTimeout(resolve, RETRY_PAUSE_MS);
      if (!isAwaited()) timer.unref?.();
    });
  }
}

/**
 * Returns the error for a call that failed after it had an effect, in place of a refusal that says that it started
 * nothing. After an outage the outcome is unknown. A lasting refusal stays one, because callers repeat what is unknown.
 * @param sentence says what has happened.
 */
export function afterEffect(error: unknown, sentence: string): unknown {
  if (!RefusedError.is(error)) return error;
  const message = `${sentence} ${reasonOf(error)}`;
  // A closed connection leaves a plain write unknown and retryable too.
  const isOutage = error.isRetryable || error.status === 503;
  return isOutage ? new UnknownOutcomeError('', message, error) : new RefusedError(error.status, message, error.cause);
}

/** Returns the message of a refusal without its first clause, which says that nothing was started. */
export function reasonOf({ message }: RefusedError): string {
  return message.replace(/^.*?: /, '');
}
