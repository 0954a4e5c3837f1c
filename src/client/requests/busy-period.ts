import type { Connection } from '../connection.ts';

/**
 * Finds out which requests NATS denied. Its error has a subject but no message id, and the NATS libraries reject the
 * oldest request on that subject, which may have been delivered. So a denial is certain only if all requests that
 * were in flight together were denied: then there were as many errors as requests.
 *
 * A busy period is the requests on one subject, from the first one in flight until there are none.
 */
export class BusyPeriod {
  readonly #onOver: () => void;
  #out = 0;
  #areAllDenied = true;
  #waiting: ((areAllDenied: boolean) => void)[] = [];

  constructor(onOver: () => void) {
    this.#onOver = onOver;
  }

  /** Records that a request is sent. */
  begin(): void {
    this.#out += 1;
  }

  /** Records that a request has ended. */
  end(isDenied: boolean): void {
    this.#out -= 1;
    this.#areAllDenied &&= isDenied;
    if (this.#out > 0) return;
    this.#onOver();
    for (const tell of this.#waiting) tell(this.#areAllDenied);
  }

  /** Resolves with whether all were denied. With false after `waitMs`. */
  areAllDenied(waitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, waitMs, false);
      this.#waiting.push((areAllDenied) => {
        clearTimeout(timer);
        resolve(areAllDenied);
      });
    });
  }
}

/** The busy periods of each connection by their subjects. All registers over a connection share them. */
export const busyPeriodsOf = new WeakMap<Connection, Map<string, BusyPeriod>>();
