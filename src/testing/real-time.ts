import { performance } from 'node:perf_hooks';
import * as timers from 'node:timers';
import type { Clock } from '../common/ports.ts';

// Taken at the import, so that the fake timers of a test do not stop the member.
const { setImmediate, setTimeout, clearTimeout } = timers;
const monotonicMs = performance.now.bind(performance);

/** Calls back in a later turn of the event loop, as a message from a socket would. */
export function inLaterTurn(callback: () => void): void {
  setImmediate(callback);
}

/** Returns the time since 1970, whatever a test has done to `Date`. */
export function realTimeMs(): number {
  return performance.timeOrigin + monotonicMs();
}

/** Waits for a real time. */
export function sleep(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}

interface Timer {
  readonly callback: () => void;
  readonly dueMs: number;
}

/** The clock of this process, with timers that can all be cancelled at once. It can skip ahead. */
export class StoppableClock implements Clock {
  readonly #keepsAlive: boolean;
  readonly #timers = new Map<Timer, NodeJS.Timeout>();
  #skippedMs = 0;
  #isStopped = false;

  /** @param keepsAlive whether a timer keeps the process alive. */
  constructor({ keepsAlive }: { readonly keepsAlive: boolean }) {
    this.#keepsAlive = keepsAlive;
  }

  now(): number {
    return monotonicMs() + this.#skippedMs;
  }

  setTimeout(callback: () => void, delayMs: number): unknown {
    if (this.#isStopped) return undefined;
    const timer = { callback, dueMs: this.now() + delayMs };
    this.#start(timer, delayMs);
    return timer;
  }

  clearTimeout(timer: unknown): void {
    clearTimeout(this.#timers.get(timer as Timer));
    this.#timers.delete(timer as Timer);
  }

  /** Moves the clock ahead. The timers that this makes due fire soon, in their order. */
  skip(durationMs: number): void {
    this.#skippedMs += durationMs;
    for (const timer of [...this.#timers.keys()].sort((a, b) => a.dueMs - b.dueMs)) {
      this.clearTimeout(timer);
      this.#start(timer, Math.max(0, timer.dueMs - this.now()));
    }
  }

  /** Cancels all timers, and ignores later ones. */
  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers.keys()) this.clearTimeout(timer);
  }

  #start(timer: Timer, delayMs: number): void {
    const real = setTimeout(() => {
      this.#timers.delete(timer);
      timer.callback();
    }, delayMs);
    this.#timers.set(timer, this.#keepsAlive ? real : real.unref());
  }
}
