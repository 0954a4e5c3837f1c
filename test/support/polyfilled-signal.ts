import { EventEmitter } from 'node:events';

/**
 * Creates a controller whose signal has only what all common polyfills have. Like that of `abort-controller`, it lacks
 * `reason` and `throwIfAborted`. Like that of `node-abort-controller`, it is not the `this` of its listeners.
 */
export function polyfilledController() {
  const emitter = new EventEmitter();
  const signal = {
    aborted: false,
    addEventListener: emitter.on.bind(emitter),
    removeEventListener: emitter.off.bind(emitter),
  };
  return {
    signal: signal as unknown as AbortSignal,
    abort(): void {
      signal.aborted = true;
      emitter.emit('abort', { type: 'abort' });
    },
    listeners: () => emitter.listenerCount('abort'),
  };
}
