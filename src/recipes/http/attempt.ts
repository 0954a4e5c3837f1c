import type { Answer } from './responses.ts';

/**
 * One run of a handler. Three events are kept apart, because they come in any order:
 *
 * - The client is answered, by the handler or by other middleware such as a timeout. That decides nothing here.
 * - The handler responds or fails. That is the outcome, and only an outcome is stored.
 * - The handler ends, as far as its promises tell. Only then may its key be freed.
 *
 * An attempt without an outcome keeps its key until the lease is over.
 */
export class Attempt {
  readonly outcome: Promise<Answer>;
  #resolve!: (response: Answer | Promise<Answer>) => void;
  #reject!: (error: unknown) => void;
  #hasOutcome = false;
  #pending = 0;
  readonly #onEnd: (() => void)[] = [];

  constructor() {
    this.outcome = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  get hasOutcome(): boolean {
    return this.#hasOutcome;
  }

  /** Whether a promise of the handler is pending. A handler with callbacks has none. */
  get isRunning(): boolean {
    return this.#pending > 0;
  }

  respond(response: Answer | Promise<Answer>): void {
    this.#hasOutcome = true;
    this.#resolve(response);
  }

  fail(error: unknown): void {
    this.#hasOutcome = true;
    this.#reject(error);
  }

  /** Takes a response of unknown origin as the outcome, if the handler ends without one of its own. */
  fallBackOn(response: Answer | Promise<Answer>): void {
    void this.ended().then(() => this.respond(response));
  }

  /** Counts the handler as running until this promise settles. */
  watch(work: PromiseLike<unknown>): void {
    const settle = () => {
      this.#pending -= 1;
      if (this.#pending === 0) for (const resolve of this.#onEnd.splice(0)) resolve();
    };
    this.#pending += 1;
    work.then(settle, settle);
  }

  async ended(): Promise<void> {
    if (this.isRunning) await new Promise<void>((resolve) => this.#onEnd.push(resolve));
  }
}

/** Returns whether middleware answers with this status when it gives up. Such a response is kept only from the handler. */
export const isGivingUp = (status: number) => status === 408 || status >= 500;
