import type { Attempt, Call } from './requests/attempt.ts';

/** The callbacks of each signal. */
const callbacksOf = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Calls back once a signal is aborted. All calls on one signal share a listener, because adding and removing
 * thousands of listeners takes quadratic time.
 * @returns a function that removes the callback. After the last one, no listener is left on the signal.
 */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => undefined;
  const callbacks = callbacksOf.get(signal) ?? listenTo(signal);
  callbacks.add(callback);
  return () => {
    callbacks.delete(callback);
    if (callbacks.size > 0 || callbacksOf.get(signal) !== callbacks) return;
    callbacksOf.delete(signal);
    signal.removeEventListener('abort', callAll);
  };
}

function listenTo(signal: AbortSignal): Set<() => void> {
  const callbacks = new Set<() => void>();
  callbacksOf.set(signal, callbacks);
  signal.addEventListener('abort', callAll);
  return callbacks;
}

function callAll(this: AbortSignal): void {
  for (const callback of [...(callbacksOf.get(this) ?? [])]) callback();
}

/**
 * Waits for an attempt until the signal is aborted. A request that was sent cannot be taken back.
 * @param call the attempt, if it may still wait in the client. Without it, the attempt was already sent.
 */
export function untilAborted(signal: AbortSignal, attempt: Promise<Attempt>, call?: Call): Promise<Attempt> {
  return new Promise((resolve, reject) => {
    const letGo = onAbort(signal, () => {
      letGo();
      resolve({ type: 'aborted', isSent: call?.abandon() ?? true });
    });
    attempt.then((result) => {
      letGo();
      resolve(result);
    }, reject);
  });
}
