import type { Registers } from '../../index.ts';
import { TIMER_MS_MAX } from './attempt.ts';

/** The requests in progress on each client, with the middleware that serves each. */
const inProgress = new WeakMap<Registers, Map<Promise<void>, object>>();

/**
 * Waits until the handlers behind the idempotency middleware of these registers have responded, and their responses are
 * stored. A server that closes does not wait for a handler whose client has left. This waits for each request until
 * `waitMs` and `leaseMsMax` have passed at most. Fastify's `close` does so by itself.
 * @example
 * await new Promise((resolve) => server.close(resolve));
 * await drainIdempotency(registers);
 * await nats.drain();
 */
export function drainIdempotency(registers: Registers): Promise<void> {
  return drain(registers);
}

/** Waits for the requests of one middleware, or of all. */
export async function drain(registers: Registers, middleware?: object): Promise<void> {
  const requests = [...(inProgress.get(registers) ?? [])];
  await Promise.all(requests.map(([ended, owner]) => (owner === (middleware ?? owner) ? ended : undefined)));
}

/** Counts a request as in progress until the returned function is called, and for `limitMs` at most. */
export function track(registers: Registers, middleware: object, limitMs: number): () => void {
  const requests = inProgress.get(registers) ?? new Map<Promise<void>, object>();
  let resolve: () => void;
  const ended = new Promise<void>((given) => {
    resolve = given;
  });
  const end = () => {
    clearTimeout(timer);
    requests.delete(ended);
    resolve();
  };
  const timer = setTimeout(end, Math.min(limitMs, TIMER_MS_MAX));
  timer.unref?.();
  inProgress.set(registers, requests.set(ended, middleware));
  return end;
}
