import { within } from '../../common/timing/timers.ts';
import { onAbort } from '../abort.ts';
import { type Answer, type Attempt, type CancelToken, type Failure, NO_ANSWER, type Unanswered } from './attempt.ts';

/** The most attempts of one operation that stay open. Beyond that, its first and its latest ones do. */
const OVERDUE_MAX = 16;

/** The attempts of one operation that brought no answer in their time. Those that are overdue may still bring one. */
export class EarlierAttempts {
  /** Set once an overdue attempt has been answered. */
  answer: Answer | undefined;
  /** The latest result, or the first one that is final. */
  last!: Unanswered<Answer>;
  /** Whether a result has shown that another attempt cannot help. */
  isFinal = false;
  /** The failure of an attempt that has ended, and may have started the operation. A late refusal leaves no doubt. */
  doubt: Failure | undefined;
  #endedInDoubt = 0;
  readonly #overdue: { readonly cancelToken: CancelToken; readonly failure: Failure }[] = [];
  readonly #review: (result: Attempt) => Attempt;
  #onLate: () => void = () => undefined;

  /** @param review may correct each result. */
  constructor(review: (result: Attempt) => Attempt) {
    this.#review = review;
  }

  /** The number of attempts that may have started the operation. */
  get doubts(): number {
    return this.#endedInDoubt + this.#overdue.length;
  }

  /** Whether the latest result is a refusal for overload, by a member or by this client. */
  get isOverloaded(): boolean {
    return this.last.type === 'not-started' && this.last.status === 429;
  }

  /** Whether overload has kept the operation from starting. */
  get isHeldBack(): boolean {
    return this.isOverloaded && this.doubts === 0;
  }

  get hasOverdue(): boolean {
    return this.#overdue.length > 0;
  }

  add(result: Attempt, cancelToken: CancelToken): void {
    const attempt = this.#review(result);
    if (attempt.type === 'answered') this.answer ??= attempt;
    else if (!this.isFinal || attempt.type === 'aborted') {
      this.last = attempt;
      this.isFinal = attempt.type === 'aborted' || !attempt.failure.isTransient;
    }
    if (attempt.type !== 'in-doubt') cancelToken.end();
    else if (attempt.late === undefined) this.#endInDoubt(cancelToken, attempt.failure);
    else this.#listen(cancelToken, attempt.failure, attempt.late);
  }

  /** Waits for a further attempt, or for the answer to one of these. */
  race(attempt: Promise<Attempt>): Promise<Attempt> {
    return new Promise((resolve, reject) => {
      this.#onLate = () => this.answer && resolve(this.answer);
      this.#onLate();
      attempt.then(resolve, reject);
    });
  }

  /** Waits for a time, unless an answer arrives, the signal is aborted, or `isDone` becomes true. */
  async wait(durationMs: number, signal: AbortSignal | undefined, isDone: () => boolean): Promise<void> {
    const woken = new Promise<void>((wake) => {
      this.#onLate = () => (this.answer !== undefined || signal?.aborted || isDone()) && wake();
    });
    const letGo = onAbort(signal, this.#onLate);
    this.#onLate();
    await within(woken, durationMs);
    letGo();
  }

  /** Gives up the overdue attempts. */
  close(): void {
    this.#giveUp(0, OVERDUE_MAX);
  }

  #listen(cancelToken: CancelToken, failure: Failure, late: Promise<Attempt>): void {
    if (this.#overdue.length === OVERDUE_MAX) this.#giveUp(OVERDUE_MAX / 2, 1);
    const overdue = { cancelToken, failure };
    this.#overdue.push(overdue);
    void late.then((result) => {
      if (cancelToken.hasEnded) return;
      this.#overdue.splice(this.#overdue.indexOf(overdue), 1);
      const { last } = this;
      this.add(result, cancelToken);
      // The timeout of an old attempt must not hide why the latest one failed.
      if (result.type === 'in-doubt' && !this.isFinal) this.last = last;
      this.#onLate();
    });
  }

  #giveUp(from: number, count: number): void {
    for (const { cancelToken, failure } of this.#overdue.splice(from, count)) this.#endInDoubt(cancelToken, failure);
  }

  #endInDoubt(cancelToken: CancelToken, failure: Failure): void {
    cancelToken.end();
    this.#endedInDoubt += 1;
    // Any reply tells more about the cause than silence does.
    if (this.doubt === undefined || failure.reason !== NO_ANSWER) this.doubt = failure;
  }
}
