import { type Attempt, inDoubt, NO_ANSWER } from '../../client/requests/attempt.ts';
import { OVERDUE } from '../../client/requests/requester.ts';
import { after } from '../../common/timing/timers.ts';

/** The client does not retry it, and so begins no wait on a fake timer that nobody advances any more. */
const TIME_UP = inDoubt(NO_ANSWER, false, OVERDUE);

interface OpenAttempt {
  readonly deadlineMs: number;
  readonly timeOut: () => void;
  stopTimer?: (() => void) | undefined;
}

/**
 * Ends attempts at the deadline of their call, by the timers of the test. The requests themselves take real time, which
 * fake timers do not advance. It runs only while the majority is away, because members that are there always answer.
 */
export class Deadlines {
  readonly #open = new Set<OpenAttempt>();
  #isRunning = false;

  start(): void {
    this.#isRunning = true;
    for (const open of this.#open) this.#startTimer(open);
  }

  stop(): void {
    this.#isRunning = false;
    for (const open of this.#open) {
      open.stopTimer?.();
      open.stopTimer = undefined;
    }
  }

  /** Returns the result of an attempt, unless its deadline comes first. That holds for a late result too. */
  limit(attempt: Promise<Attempt>, deadlineMs: number): Promise<Attempt> {
    let timeOut = ignore;
    const timeUp = new Promise<Attempt>((resolve) => {
      timeOut = () => resolve(TIME_UP);
    });
    const open: OpenAttempt = { deadlineMs, timeOut };
    this.#open.add(open);
    if (this.#isRunning) this.#startTimer(open);
    const follow = async (awaited: Promise<Attempt>): Promise<Attempt> => {
      const result = await Promise.race([awaited, timeUp]);
      if (result.type === 'in-doubt' && result.late !== undefined) return { ...result, late: follow(result.late) };
      this.#open.delete(open);
      open.stopTimer?.();
      return result;
    };
    return follow(attempt);
  }

  #startTimer(open: OpenAttempt): void {
    // Unless `performance.now()` is fake too, the timers of a call's later attempts are late.
    const onDeadline = () => {
      for (const { deadlineMs, timeOut } of this.#open) if (deadlineMs <= open.deadlineMs) timeOut();
    };
    open.stopTimer ??= after(Math.max(0, open.deadlineMs - performance.now()), onDeadline, ignore);
  }
}

const ignore = (): void => undefined;
