/** Work that ends soon after its signal aborts. */
type Task<Result> = (signal: AbortSignal) => Promise<Result>;

/** A wait looks at the clock this often, so it follows one that jumps, as that of `stele/testing` does. */
const STEP_MS = 100;

/** Runs tasks until the first one settles or a signal aborts, and then aborts them all. */
export async function race<Result>(signal: AbortSignal | undefined, ...tasks: Task<Result>[]): Promise<Result> {
  const ending = new AbortController();
  const unlink = link(ending, signal);
  try {
    return await Promise.race(tasks.map((task) => task(ending.signal)));
  } finally {
    unlink();
    ending.abort();
  }
}

/**
 * Makes a controller abort when a signal does. `AbortSignal.any` would leak memory in some versions of Node.
 * @returns a function that undoes this.
 */
export function link(controller: AbortController, signal: AbortSignal | undefined): () => void {
  const abort = () => controller.abort(signal?.reason);
  if (signal?.aborted) abort();
  signal?.addEventListener('abort', abort);
  return () => signal?.removeEventListener('abort', abort);
}

/** Waits for a time on the monotonic clock. Throws the reason of an aborted signal. */
export async function sleep(durationMs: number, signal: AbortSignal | undefined): Promise<void> {
  const endMs = performance.now() + durationMs;
  while (!signal?.aborted && performance.now() < endMs) {
    await new Promise<void>((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.min(STEP_MS, Math.ceil(endMs - performance.now())));
      signal?.addEventListener('abort', wake);
    });
  }
  signal?.throwIfAborted();
}

/** Waits until the signal aborts, and throws its reason. */
export function never(signal: AbortSignal): Promise<never> {
  return sleep(Number.POSITIVE_INFINITY, signal) as Promise<never>;
}
