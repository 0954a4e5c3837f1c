import { SteleError } from '../../index.ts';
import { sleep } from './tasks.ts';

const RETRY_MS = 50;

/**
 * Repeats a call until it succeeds, the signal aborts, or it fails in a way that another try cannot mend.
 * @param untilMs the time after which a failure is thrown, by `performance.now()`.
 */
export async function persist<Result>(
  call: () => Promise<Result>,
  signal: AbortSignal | undefined,
  untilMs = Number.POSITIVE_INFINITY,
): Promise<Result> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      signal?.throwIfAborted();
      if (!mayPass(error) || performance.now() >= untilMs) throw error;
    }
    await sleep(RETRY_MS, signal);
  }
}

export function mayPass(error: unknown): error is SteleError {
  // A client that may not subscribe to its inbox gets no answers, and its errors count as retryable.
  return SteleError.is(error) && error.isRetryable && !/Permissions Violation for Subscription/.test(`${error.cause}`);
}
