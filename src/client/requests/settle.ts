import { RefusedError, type SteleError } from '../../contract/errors.ts';
import { onAbort } from '../abort.ts';
import type { Answer, Attempt } from './attempt.ts';

export interface SettleOptions {
  readonly timeoutMs: number;
  readonly tryTimeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Whether an attempt without an answer may have changed something. */
  readonly hasEffects: boolean;
  /** The beginning of the sentence for an operation that was not started. */
  readonly notStarted: string;
  /** Creates the error for an operation without a certain answer. */
  readonly inDoubt: (reason: string, cause: unknown) => SteleError;
}

/** The time limits of an attempt. */
export interface TryTime {
  /** The time between sending it and giving it up. */
  readonly tryMs: number;
  /** The time left for the operation. An attempt may wait in the client as long as this allows. */
  readonly leftMs: number;
}

const PAUSE_MIN_MS = 25;
const PAUSE_MAX_MS = 500;
/** The least time for an attempt. With less, it would only turn a known "not started" into an unknown outcome. */
const TRY_MIN_MS = 100;

/**
 * Repeats an operation until it is settled, the time is up, or another attempt cannot help. Every attempt must be the
 * same operation.
 * @throws RefusedError if no attempt started it, and the error of `inDoubt` if one may have.
 * @throws the reason of an aborted signal, unless the operation has effects and may have started.
 */
export async function settle(tryOnce: (time: TryTime) => Promise<Attempt>, options: SettleOptions): Promise<Answer> {
  const { timeoutMs, tryTimeoutMs, signal } = options;
  const deadlineMs = performance.now() + timeoutMs;
  let doubtful = false;
  for (let tries = 1; ; tries += 1) {
    const leftMs = Math.max(1, deadlineMs - performance.now());
    const attempt = signal?.aborted ? NOT_BEGUN : await tryOnce({ tryMs: Math.min(tryTimeoutMs, leftMs), leftMs });
    if (attempt.type === 'answered') return attempt;
    doubtful ||= attempt.type === 'in-doubt';
    const pauseMs = jitteredPauseMs(tries);
    const isPassing = attempt.type !== 'aborted' && attempt.failure.passing;
    if (!isPassing || performance.now() + pauseMs + TRY_MIN_MS >= deadlineMs) throw errorOf(attempt, doubtful, options);
    await pause(pauseMs, signal);
  }
}

const NOT_BEGUN: Attempt = { type: 'aborted', hasLeft: false };

/**
 * Chooses the error to throw.
 * @param doubtful whether an attempt may have started the operation.
 */
function errorOf(
  attempt: Exclude<Attempt, Answer>,
  doubtful: boolean,
  { signal, hasEffects, notStarted, inDoubt }: SettleOptions,
): unknown {
  if (attempt.type === 'aborted') {
    const mayHaveStarted = hasEffects && (doubtful || attempt.hasLeft);
    return mayHaveStarted ? inDoubt('The caller stopped waiting.', signal?.reason) : signal?.reason;
  }
  const { reason, passing, cause } = attempt.failure;
  // A permanent refusal settles a read. It says nothing about an earlier attempt of a write.
  if (attempt.type === 'not-started' && !(doubtful && (hasEffects || passing))) {
    return new RefusedError(attempt.status, `${notStarted}: ${reason}`, cause, passing || attempt.status === 429);
  }
  return inDoubt(reason, cause);
}

/**
 * Returns the next pause. It doubles with each attempt, and is random, so that clients that failed together do not
 * return together.
 */
function jitteredPauseMs(tries: number): number {
  const longestMs = Math.min(PAUSE_MAX_MS, PAUSE_MIN_MS * 2 ** Math.min(tries, 10));
  return PAUSE_MIN_MS + Math.random() * (longestMs - PAUSE_MIN_MS);
}

/** Waits for a time, or until the signal is aborted. */
async function pause(durationMs: number, signal: AbortSignal | undefined): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let letGo: () => void = () => undefined;
  await new Promise<void>((resolve) => {
    timer = setTimeout(resolve, durationMs);
    letGo = onAbort(signal, resolve);
  });
  clearTimeout(timer);
  letGo();
}
