import { TIMER_MS_MAX } from '../in-progress.ts';
import type { Answer } from './responses.ts';

/*
 * One rule holds in doubt: never run a handler twice, and never replay a success that did not happen.
 *
 * - The handler's own response or error is the outcome. Async context tells whose a response is (layers.ts).
 * - A response of unknown origin goes to the client at once. It is the outcome, unless the handler gives its own.
 * - A key is freed only once the handler has ended, as far as its promises tell.
 */

/** A response of unknown origin is stored this long before an attempt is over, when a drain may stop waiting. */
const MARGIN_MS_MAX = 2_000;

/** One run of a handler. Its lease is renewed until it has an outcome, also after it is `over`. */
export class Attempt {
  readonly outcome: Promise<Answer>;
  /** Resolves with the outcome or after `patienceMs`, whichever comes first. */
  readonly over: Promise<unknown>;
  /** Resolves shortly before `patienceMs` has passed, unless there is an outcome by then. */
  readonly nearlyOver: Promise<void>;
  readonly #isKept: (response: Answer) => boolean;
  readonly #onEnd: (() => void)[] = [];
  #resolve!: (response: Answer | Promise<Answer>) => void;
  #hasOutcome = false;
  #isCutShort = false;
  #isDestroyed = false;
  #fallback: Promise<Answer> | undefined;
  #confirmed: Promise<Answer> | undefined;
  #freeing: Promise<Answer> | undefined;
  #pending = 0;

  /** @param isKept returns whether a response would be stored, and not free its key. */
  constructor(patienceMs: number, isKept: (response: Answer) => boolean) {
    this.#isKept = isKept;
    this.outcome = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    const marginMs = Math.min(patienceMs / 4, MARGIN_MS_MAX);
    let timer: ReturnType<typeof setTimeout>;
    let end!: () => void;
    this.over = new Promise<void>((resolve) => {
      end = () => resolve(clearTimeout(timer));
    });
    this.nearlyOver = new Promise((resolve) => {
      timer = after(patienceMs - marginMs, () => {
        timer = after(marginMs, end);
        resolve();
      });
    });
    this.outcome.then(end, end);
  }

  get hasOutcome(): boolean {
    return this.#hasOutcome;
  }

  /** Whether the handler learnt of its client's disconnect before it responded, so that the body may lack its end. */
  get isCutShort(): boolean {
    return this.#isCutShort;
  }

  /**
   * Whether no promise of the handler is pending, and it has destroyed its response, or the last response is of unknown
   * origin and would free the key.
   */
  get seemsGivenUp(): boolean {
    if (this.#hasOutcome || this.#pending > 0) return false;
    return this.#isDestroyed || (this.#freeing !== undefined && this.#freeing === this.#fallback);
  }

  /** Notes that the handler has destroyed its response. */
  noteDestroyed(): void {
    this.#isDestroyed = true;
  }

  noteDisconnect(): void {
    this.#isCutShort ||= !this.#hasOutcome;
  }

  /** Sets the outcome, unless there is one. */
  respond(response: Answer | Promise<Answer>): void {
    this.#hasOutcome = true;
    this.#resolve(response);
  }

  fail(error: unknown): void {
    if (!this.#hasOutcome) this.respond(Promise.reject(error));
  }

  /** Returns whether a response of unknown origin is the outcome at once, because nothing of the handler is awaited. */
  takesAtOnce(mayBeTimeout: boolean): boolean {
    return !mayBeTimeout && this.#pending === 0;
  }

  /**
   * Notes a response of unknown origin, in place of any earlier one.
   * @param mayBeTimeout whether to wait for the handler's own until the attempt is nearly over, and not only while it is running.
   */
  fallBackOn(response: Answer | Promise<Answer>, mayBeTimeout: boolean): void {
    const fallback = Promise.resolve(response);
    const take = () => this.#fallback === fallback && this.takeFallback();
    this.#fallback = fallback;
    if (!this.#hasOutcome) this.#confirmed = undefined;
    const decide = async (given: Answer) => {
      if (this.#isKept(given)) await this.nearlyOver.then(take);
      // The end of the lease frees the key, and until then the handler may give a response that is kept.
      else if (this.#fallback === fallback) this.#freeing = fallback;
    };
    fallback.then(decide).catch(() => undefined);
    if (!mayBeTimeout) void this.ended().then(take);
  }

  /** Makes the response of unknown origin the outcome. */
  takeFallback(): void {
    if (this.#fallback !== undefined) this.respond(this.#fallback);
  }

  /** Notes that the response of unknown origin seems to be the handler's, and that the handler knows it was sent. */
  confirmFallback(): void {
    if (!this.#hasOutcome) this.#confirmed = this.#fallback;
  }

  /** Returns the response to store. Cleanup or a failure after a confirmed response does not replace it. */
  async toStore(outcome: Promise<Answer>): Promise<Answer> {
    const own = await outcome.catch((error: unknown) => this.#confirmed ?? Promise.reject(error));
    return own.body.length === 0 || own.status >= 500 ? (this.#confirmed ?? own) : own;
  }

  /** Counts the handler as running until this promise settles. A handler with callbacks has no such promise. */
  watch(work: PromiseLike<unknown>): void {
    const settle = () => {
      this.#pending -= 1;
      if (this.#pending === 0) for (const resolve of this.#onEnd.splice(0)) resolve();
    };
    this.#pending += 1;
    work.then(settle, settle);
  }

  async ended(): Promise<void> {
    if (this.#pending > 0) await new Promise<void>((resolve) => this.#onEnd.push(resolve));
  }
}

function after(delayMs: number, act: () => void): ReturnType<typeof setTimeout> {
  const timer = setTimeout(act, Math.min(Math.max(delayMs, 0), TIMER_MS_MAX));
  timer.unref?.();
  return timer;
}

/** Returns whether timeouts answer with this status. It decides when a response is stored, and never whether. */
export const isTimeoutStatus = (status: number) => status === 408 || status >= 500;
