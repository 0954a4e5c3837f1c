/* The real timers of this process. Their callbacks are guarded, because an exception in a timer ends the process. */

/** Receives errors that a callback threw. It must not throw. */
export type OnFailure = (error: unknown) => void;

/**
 * Calls back once, after a delay. The timer keeps no process alive.
 * @returns a function that cancels it.
 */
export function after(delayMs: number, callback: () => unknown, onFailure: OnFailure): () => void {
  const timer = setTimeout(attempt, delayMs, callback, onFailure);
  // In browsers, timers are numbers.
  timer.unref?.();
  return () => clearTimeout(timer);
}

/** Calls back at an interval; otherwise like `after`. */
export function every(delayMs: number, callback: () => unknown, onFailure: OnFailure): () => void {
  const timer = setInterval(attempt, delayMs, callback, onFailure);
  timer.unref?.();
  return () => clearInterval(timer);
}

/** Waits on the global timer, which a simulation can replace. It keeps the process alive. */
export function sleep(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}

/** Waits until a promise settles, or `waitMs` have passed. Never rejects. */
export async function within(promise: Promise<unknown>, waitMs: number): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const timeUp = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, waitMs);
  });
  await Promise.race([promise.catch(() => undefined), timeUp]);
  clearTimeout(timer);
}

/**
 * Returns the monotonic clock of this process: a change of the wall clock does not affect its timers.
 * @param onBroken receives the errors of timers, which would otherwise end the process that embeds the member.
 */
export function clockOf(onBroken: OnFailure) {
  return {
    now: () => performance.now(),
    // Handles are opaque: the library's declarations must compile without the types of Node.
    setTimeout: (callback: () => void, delayMs: number): unknown => setTimeout(attempt, delayMs, callback, onBroken),
    clearTimeout: (handle: unknown) => clearTimeout(handle as ReturnType<typeof setTimeout>),
  };
}

/** Returns a clock like `clockOf`, whose timers keep no process alive. */
export function backgroundClockOf(onFailure: OnFailure) {
  return {
    now: () => performance.now(),
    setTimeout: (callback: () => void, delayMs: number) => after(delayMs, callback, onFailure),
    clearTimeout: (cancel: () => void) => cancel(),
  };
}

/** Calls back now, for callers with their own timers. */
export function attempt(callback: () => unknown, onFailure: OnFailure): void {
  try {
    const outcome = callback();
    if (outcome instanceof Promise) outcome.catch(onFailure);
  } catch (error) {
    onFailure(error);
  }
}
