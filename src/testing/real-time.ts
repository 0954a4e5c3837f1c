import { performance } from 'node:perf_hooks';
import * as timers from 'node:timers';
import type { Clock } from '../ports.ts';

// Taken at the import, so that the fake timers of a test do not stop the member.
const { setImmediate, setTimeout, clearTimeout } = timers;

/** Calls back in a later turn of the event loop, as a message from a socket would. */
export function inLaterTurn(callback: () => void): void {
  setImmediate(callback);
}

/** The clock of this process, with timers that can all be cancelled at once. */
export class StoppableClock implements Clock {
  readonly #keepsAlive: boolean;
  readonly #timers = new Set<NodeJS.Timeout>();
  #isStopped = false;

  /** @param keepsAlive whether a timer keeps the process alive. */
  constructor({ keepsAlive }: { readonly keepsAlive: boolean }) {
    this.#keepsAlive = keepsAlive;
  }

  now(): number {
    return performance.now();
  }

  setTimeout(callback: () => void, delayMs: number): unknown {
    if (this.#isStopped) return undefined;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      callback();
    }, delayMs);
    this.#timers.add(this.#keepsAlive ? timer : timer.unref());
    return timer;
  }

  clearTimeout(timer: unknown): void {
    if (this.#timers.delete(timer as NodeJS.Timeout)) clearTimeout(timer as NodeJS.Timeout);
  }

  /** Cancels all timers, and ignores later ones. */
  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) this.clearTimeout(timer);
  }
}
