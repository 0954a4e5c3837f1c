import type { Registers } from '../../index.ts';
import { drain } from '../in-progress.ts';

/**
 * Waits until the handlers of the idempotency middleware, `runIdempotent`, `withIdempotencyKey` and `runOnce` on these
 * registers have ended, and their results are stored.
 *
 * A server that closes does not wait for a handler whose client has left. This waits for each call until `waitMs` and
 * `leaseMs` have passed at most, or `leaseMsMax` if you have set it. Disposing of the registers and Fastify's `close`
 * do so by themselves.
 * @example
 * await new Promise((resolve) => server.close(resolve));
 * await drainIdempotency(registers);
 * await nats.drain();
 */
export function drainIdempotency(registers: Registers): Promise<void> {
  return drain(registers);
}
