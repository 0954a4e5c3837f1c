import { RefusedError, type SteleError } from '../../common/contract/errors.ts';
import { RETIRED_CODE } from '../../common/contract/retirement.ts';
import { backoffMs } from '../../common/timing/pauses.ts';
import { type Answer, type Attempt, CancelToken, type Failure, type TryTime } from './attempt.ts';
import { EarlierAttempts } from './earlier-attempts.ts';

export interface SettleOptions {
  readonly timeoutMs: number;
  readonly tryTimeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Whether an attempt without an answer may have changed something. */
  readonly hasEffects: boolean;
  /** Returns whether another call may have started the same operation. */
  readonly isStartedElsewhere?: () => boolean;
  /** Returns whether a call that has ended may have started it. */
  readonly wasStartedBefore?: () => boolean;
  /** Called with the answer before the caller gets it. Cheaper than another promise for each operation. */
  readonly onAnswer?: (answer: Answer) => void;
  /** Called if the operation fails for lack of time. */
  readonly onTimeUp?: ((timeoutMs: number) => void) | undefined;
  /** The beginning of the sentence for an operation that was not started. */
  readonly notStarted: string;
  /** Creates the error for an operation without a certain answer. */
  readonly inDoubt: (reason: string, cause: unknown) => SteleError;
  /**
   * Creates the error for a retired name. Only writes and reads have it.
   * @param isInDoubt whether an attempt of this call may have started the operation.
   */
  readonly retired?: (isInDoubt: boolean) => SteleError;
}

const PAUSE_MIN_MS = 25;
const PAUSE_MAX_MS = 500;
/** The least time for an attempt. With less, it would only turn a known "not started" into an unknown outcome. */
const TRY_MIN_MS = 100;
/** Lets a request time out by itself at the deadline, so that the caller gets the error of NATS as the cause. */
const GRACE_MS = 10;

/**
 * Repeats an operation until it is settled, the time is up, or another attempt cannot help. Every attempt must be the
 * same operation. One that is overdue stays open, so the answer to any of them settles it.
 * @throws RefusedError if no attempt started it, and the error of `inDoubt` if one may have.
 * @throws the reason of an aborted signal, unless the operation has effects and may have started.
 */
export async function settle(tryOnce: (time: TryTime) => Promise<Attempt>, options: SettleOptions): Promise<Answer> {
  const { timeoutMs, tryTimeoutMs, signal, hasEffects } = options;
  const begunMs = performance.now();
  const deadlineMs = begunMs + timeoutMs;
  let earlier: EarlierAttempts | undefined;
  for (let tries = 1; ; tries += 1) {
    const cancelToken = new CancelToken(deadlineMs);
    const tryMs = Math.min(tryTimeoutMs, Math.max(1, deadlineMs - performance.now()));
    const unstartedTimeoutMs = hasEffects && earlier?.isHeldBack !== false ? timeoutMs : undefined;
    const time = { tryMs, cancelToken, begunMs, isRetry: tries > 1, doubts: earlier?.doubts ?? 0, unstartedTimeoutMs };
    const tried = signal?.aborted ? NOT_BEGUN : tryOnce(time);
    const attempt = await (earlier?.race(tried) ?? tried);
    let answer: Answer | undefined;
    if (attempt.type === 'answered') answer = attempt;
    else {
      earlier ??= new EarlierAttempts((result) => inLightOfEarlierCalls(result, options));
      earlier.add(attempt, cancelToken);
      answer = await afterFailure(earlier, jitteredPauseMs(tries), deadlineMs, options);
      if (answer === undefined) continue;
    }
    cancelToken.end();
    earlier?.close();
    options.onAnswer?.(answer);
    return answer;
  }
}

/**
 * Pauses before the next attempt, or waits for the overdue ones if there will be none.
 * @returns the answer, if one arrives meanwhile.
 * @throws the errors of `settle`.
 */
async function afterFailure(earlier: EarlierAttempts, pauseMs: number, deadlineMs: number, options: SettleOptions) {
  const { signal, hasEffects, tryTimeoutMs } = options;
  if (!earlier.isFinal && performance.now() + pauseMs + TRY_MIN_MS < deadlineMs) {
    await earlier.wait(pauseMs, signal, () => earlier.isFinal);
    if (!earlier.isFinal) return earlier.answer;
  }
  const leftMs = Math.max(0, deadlineMs - performance.now()) + GRACE_MS;
  const isOutOfTime = !earlier.isFinal || earlier.isOverloaded;
  // After a permanent failure only a write has more to learn, and a lost message must not hold it for all its time.
  const waitMs = isOutOfTime ? leftMs : Math.min(leftMs, 2 * tryTimeoutMs);
  if (earlier.hasOverdue && (isOutOfTime || hasEffects)) {
    await earlier.wait(waitMs, signal, () => !earlier.hasOverdue);
  }
  if (earlier.answer !== undefined) return earlier.answer;
  if (isOutOfTime) options.onTimeUp?.(options.timeoutMs);
  const attempt = signal?.aborted && earlier.hasOverdue ? ({ type: 'aborted', isSent: true } as const) : earlier.last;
  earlier.close();
  throw errorIfRetired(attempt, earlier.doubt, options) ?? errorOf(attempt, earlier.doubt, options);
}

const NOT_BEGUN = Promise.resolve<Attempt>({ type: 'aborted', isSent: false });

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
  return PAUSE_MIN_MS + Math.random() * (backoffMs(tries, PAUSE_MIN_MS, PAUSE_MAX_MS) - PAUSE_MIN_MS);
}
