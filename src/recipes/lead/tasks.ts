/** Work that ends soon after its signal aborts. */
type Task<Result> = (signal: AbortSignal) => Promise<Result>;

/** A wait looks at the clock this often, so it follows one that jumps, as that of `stele/testing` does. */
const STEP_MS = 100;

/** The only listener on a signal, and the callbacks that it calls. */
interface SharedListener {
  readonly callbacks: Set<() => void>;
  readonly callAll: () => void;
}

const listenerOf = new WeakMap<AbortSignal, SharedListener>();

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

/** Runs a task, and lets it go on for a time after a signal has aborted. If it fails then, this throws the reason. */
export function withGrace<Result>(graceMs: number, stop: AbortSignal | undefined, task: Task<Result>): Promise<Result> {
  const giveUp = async (signal: AbortSignal) => {
    await race(stop, never, () => never(signal)).catch(() => sleep(graceMs, signal));
    throw stop?.reason;
  };
  return race(undefined, task, giveUp).catch((error: unknown) => {
    throw stop?.aborted ? stop.reason : error;
  });
}

/**
 * Makes a controller abort when a signal does. `AbortSignal.any` would leak memory in some versions of Node.
 * @returns a function that undoes this.
 */
export function link(controller: AbortController, signal: AbortSignal | undefined): () => void {
  const abort = () => controller.abort(signal?.reason);
  if (signal?.aborted) abort();
  return onAbort(signal, abort);
}

/** Calls back when a signal aborts. All callbacks share one listener, because Node warns of more than ten. */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => undefined;
  const { callbacks, callAll } = listenerOf.get(signal) ?? createListener(signal);
  if (callbacks.size === 0) signal.addEventListener('abort', callAll);
  callbacks.add(callback);
  return () => {
    callbacks.delete(callback);
    if (callbacks.size === 0) signal.removeEventListener('abort', callAll);
  };
}

function createListener(signal: AbortSignal): SharedListener {
  const callbacks = new Set<() => void>();
  const callAll = () => {
    for (const callback of callbacks) callback();
  };
  const listener = { callbacks, callAll };
  listenerOf.set(signal, listener);
  return listener;
}

/** Waits for a time on the monotonic clock. Throws the reason of an aborted signal. */
export async function sleep(durationMs: number, signal: AbortSignal | undefined): Promise<void> {
  const endMs = performance.now() + durationMs;
  while (!signal?.aborted && performance.now() < endMs) {
    await new Promise<void>((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        letGo();
        resolve();
      };
      const timer = setTimeout(wake, Math.min(STEP_MS, Math.ceil(endMs - performance.now())));
      const letGo = onAbort(signal, wake);
    });
  }
  signal?.throwIfAborted();
}

/** Waits until the signal aborts, and throws its reason. */
export function never(signal: AbortSignal): Promise<never> {
  return sleep(Number.POSITIVE_INFINITY, signal) as Promise<never>;
}
