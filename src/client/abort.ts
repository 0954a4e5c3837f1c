import type { Attempt, Call } from './requests/attempt.ts';

/** The only listener on a signal, and the callbacks that it calls. */
interface SharedListener {
  readonly callbacks: Set<() => void>;
  readonly callAll: () => void;
}

const listenerOf = new WeakMap<AbortSignal, SharedListener>();

/**
 * Calls back once a signal is aborted. All calls on one signal share a listener, because adding and removing
 * thousands of listeners takes quadratic time.
 * @returns a function that removes the callback. After the last one, no listener is left on the signal.
 */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => undefined;
  const listener = listenerOf.get(signal) ?? listenTo(signal);
  listener.callbacks.add(callback);
  return () => {
    listener.callbacks.delete(callback);
    if (listener.callbacks.size > 0 || listenerOf.get(signal) !== listener) return;
    listenerOf.delete(signal);
    signal.removeEventListener('abort', listener.callAll);
  };
}

function listenTo(signal: AbortSignal): SharedListener {
  const callbacks = new Set<() => void>();
  const callAll = () => {
    for (const callback of [...callbacks]) callback();
  };
  const listener = { callbacks, callAll };
  listenerOf.set(signal, listener);
  signal.addEventListener('abort', callAll);
  return listener;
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
