import { RefusedError, type SteleError } from '../../contract/errors.ts';
import { RETIRED_CODE } from '../../contract/retirement.ts';
import { onAbort } from '../abort.ts';
import { type Answer, type Attempt, type Failure, NO_ANSWER } from './attempt.ts';
import type { FirstTry } from './first-try.ts';

export interface SettleOptions {
  readonly timeoutMs: number;
  readonly tryTimeoutMs: number;
  readonly firstTry?: FirstTry | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Whether an attempt without an answer may have changed something. */
  readonly hasEffects: boolean;
  /** Returns whether another call may have started the same operation. */
  readonly isStartedElsewhere?: () => boolean;
  /** Returns whether a call that has ended may have started it. */
  readonly wasStartedBefore?: () => boolean;
  /** Called with the answer before the caller gets it. Cheaper than another promise for each operation. */
  readonly onAnswer?: (answer: Answer) => void;
  /** The beginning of the sentence for an operation that was not started. */
  readonly notStarted: string;
  /** Creates the error for an operation without a certain answer. */
  readonly inDoubt: (reason: string, cause: unknown) => SteleError;
  /**
   * Creates the error for a retired name. Only writes and reads have it: for a list, the same status means that its
   * cursor is too old.
   * @param isInDoubt whether an attempt of this call may have started the operation.
   */
  readonly retired?: (isInDoubt: boolean) => SteleError;
}

/** The time limits of an attempt. */
export interface TryTime {
  /** The time between sending it and giving it up. */
  readonly tryMs: number;
  /** The time left for the operation. An attempt may wait in the client as long as this allows. */
  readonly leftMs: number;
  /** The earlier attempts that may have started the operation. */
  readonly doubts?: number;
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
  const { timeoutMs, firstTry, signal } = options;
  const deadlineMs = performance.now() + timeoutMs;
  let doubt: Failure | undefined;
  let doubts = 0;
  for (let tries = 1; ; tries += 1) {
    const startedMs = performance.now();
    const leftMs = Math.max(1, deadlineMs - startedMs);
    const result = signal?.aborted
      ? NOT_BEGUN
      : await tryOnce({ tryMs: Math.min(tryMsOf(tries, options), leftMs), leftMs, doubts });
    firstTry?.note(performance.now() - startedMs);
    const attempt = inLightOfEarlierCalls(result, options);
    if (attempt.type === 'answered') {
      options.onAnswer?.(attempt);
      return attempt;
    }
    // The last attempt often times out only because it had little time. An earlier answer tells more about the cause.
    if (attempt.type === 'in-doubt' && (doubt === undefined || attempt.failure.reason !== NO_ANSWER))
      doubt = attempt.failure;
    doubts += Number(attempt.type === 'in-doubt');
    const pauseMs = jitteredPauseMs(tries);
    const isTransient = attempt.type !== 'aborted' && attempt.failure.isTransient;
    if (!isTransient || performance.now() + pauseMs + TRY_MIN_MS >= deadlineMs)
      throw errorIfRetired(attempt, doubt, options) ?? errorOf(attempt, doubt, options);
    await pause(pauseMs, signal);
  }
}

function tryMsOf(tries: number, { firstTry, tryTimeoutMs, timeoutMs }: SettleOptions): number {
  return tries === 1 && firstTry !== undefined ? firstTry.timeoutMs(tryTimeoutMs, timeoutMs) : tryTimeoutMs;
}

const NOT_BEGUN: Attempt = { type: 'aborted', isSent: false };

/** Permissions and the largest payload can change, and differ between servers. Other refusals depend on the request. */
const CHANGEABLE_STATUSES: ReadonlySet<number> = new Set([403, 413]);

/** Treats a 403 or 413 as temporary if an earlier call may still take effect. */
function inLightOfEarlierCalls(attempt: Attempt, { wasStartedBefore }: SettleOptions): Attempt {
  if (attempt.type !== 'not-started' || !CHANGEABLE_STATUSES.has(attempt.status) || !wasStartedBefore?.())
    return attempt;
  return { ...attempt, failure: { ...attempt.failure, isTransient: true } };
}

function errorIfRetired(attempt: Attempt, doubt: Failure | undefined, { retired }: SettleOptions): unknown {
  return attempt.type === 'not-started' && attempt.status === RETIRED_CODE ? retired?.(doubt !== undefined) : undefined;
}

/**
 * Chooses the error to throw.
 * @param doubt the failure of an attempt that may have started the operation, if there was one.
 */
function errorOf(
  attempt: Exclude<Attempt, Answer>,
  doubt: Failure | undefined,
  { signal, hasEffects, isStartedElsewhere, notStarted, inDoubt }: SettleOptions,
): unknown {
  if (attempt.type === 'aborted') {
    const mayHaveStarted = hasEffects && (doubt !== undefined || attempt.isSent);
    return mayHaveStarted ? inDoubt('The caller stopped waiting.', signal?.reason) : signal?.reason;
  }
  const { reason, isTransient, cause } = attempt.type === 'in-doubt' ? (doubt ?? attempt.failure) : attempt.failure;
  // A permanent refusal settles a read. It says nothing about an earlier attempt of a write.
  if (attempt.type === 'in-doubt' || (doubt !== undefined && (hasEffects || isTransient)))
    return inDoubt(reason, cause);
  const isRetryable = isTransient || attempt.status === 429;
  // Callers repeat a write for as long as its outcome is unknown, so a closed connection or a bad request must reach them.
  if (isRetryable && isStartedElsewhere?.()) return inDoubt(reason, cause);
  return new RefusedError(attempt.status, `${notStarted}: ${reason}`, cause, isRetryable);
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
