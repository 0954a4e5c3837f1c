import type { Clock } from '../ports.ts';

/** Takes back what was scheduled. It does nothing once that has happened. */
export type Cancel = () => void;

/**
 * The time in which some background work may run. Its end cancels the timers, wakes the sleepers and ends the children,
 * so their owner needs no flag and no `stop` of its own.
 */
export class Lifetime {
  readonly #clock: Clock;
  readonly #fail: (cause: unknown) => void;
  readonly #atEnd = new Set<() => void>();
  #hasEnded = false;

  /** @param fail gets the failures of `run`. */
  constructor(clock: Clock, fail: (cause: unknown) => void) {
    this.#clock = clock;
    this.#fail = fail;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Runs an action after a delay, unless the end comes first. */
  after(delayMs: number, action: () => void): Cancel {
    if (this.#hasEnded) return () => undefined;
    const cancel = () => {
      this.#atEnd.delete(cancel);
      this.#clock.clearTimeout(timer);
    };
    const timer = this.#clock.setTimeout(() => {
      this.#atEnd.delete(cancel);
      action();
    }, delayMs);
    this.#atEnd.add(cancel);
    return cancel;
  }

  /** Waits for a time, or until the end. After the end it does not wait, so a loop must check `hasEnded`. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const forget = this.onEnd(resolve);
      this.after(delayMs, () => {
        forget();
        resolve();
      });
    });
  }

  /** Reports a failure of some work, unless it comes after the end: work then fails because its store is closed. */
  run(work: Promise<unknown>): void {
    work.catch((cause: unknown) => {
      if (!this.#hasEnded) this.#fail(cause);
    });
  }

  /** Runs an action at the end, or at once if that has come. Actions run in the order in which they were added. */
  onEnd(action: () => void): Cancel {
    const once = () => action();
    if (this.#hasEnded) once();
    else this.#atEnd.add(once);
    return () => void this.#atEnd.delete(once);
  }

  /** Returns a lifetime that ends with this one, or earlier. */
  child(): Lifetime {
    const child = new Lifetime(this.#clock, this.#fail);
    child.onEnd(this.onEnd(() => child.end()));
    return child;
  }

  end(): void {
    this.#hasEnded = true;
    for (const action of this.#atEnd) {
      this.#atEnd.delete(action);
      action();
    }
  }
}
