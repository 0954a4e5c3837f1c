import type { Registers } from '../../index.ts';
import { assertId } from '../arguments.ts';
import { tracked } from '../in-progress.ts';
import { call } from './call.ts';
import { fingerprintOf } from './fingerprint.ts';
import {
  badOption,
  type IdempotencyOptions,
  type IdempotentOutcome,
  type IdempotentRun,
  parseSettings,
} from './options.ts';

/**
 * Runs a handler for an idempotency key, in one of all calls with that key. The others get its result. If the runner
 * dies or throws, a later call runs the handler again once the lease has ended.
 *
 * A running handler keeps its key, for `leaseMsMax` at most. One that is cut off or paused for `leaseMs` can lose it, and
 * then its `signal` aborts. So fence its effects with `attempt`, or deduplicate them by `id`.
 * @param handler Its result is JSON, bytes or undefined, a little under 64 KiB at most. Every call gets the
 * stored form, in which a `Date` is text.
 * @throws InProgressError if there is no result after `waitMs`.
 * @throws KeyReusedError if the key was used with another payload.
 * @throws ResultNotKeptError if another call ran the handler, and no register can hold its result.
 * @throws RetiredError if the key has expired, or its scope is retired. An earlier call may have run the handler.
 * @throws UnknownOutcomeError if the handler ran, and an outage outlasted another `leaseMs`. This process keeps
 * trying to store the result.
 * @throws ValueError if another program has written a register of the key.
 * @throws the errors of the handler, and of `Registers.write`. Calling again is safe.
 * @example
 * const { result } = await runIdempotent(registers, { scope: 'payments', caller, key, payload }, ({ id }) => pay(id));
 */
export async function runIdempotent<Result>(
  registers: Registers,
  options: IdempotencyOptions,
  handler: (run: IdempotentRun) => Result | Promise<Result>,
): Promise<IdempotentOutcome<Result>> {
  const settings = parseSettings(options);
  const { caller, key, payload } = options;
  if (typeof caller !== 'string') throw badOption('caller', 'a string that identifies the caller');
  if (typeof key !== 'string' || key === '') throw badOption('key', 'a string that is not empty');
  if (typeof handler !== 'function') throw badOption('handler', 'a function');
  assertId('The option caller', caller);
  return await tracked(registers, runIdempotent, settings.waitMs + settings.patienceMs, async () => {
    const fingerprint = await fingerprintOf(payload);
    return await call(registers, settings, { caller, key, fingerprint, handler: (run) => handler(run) });
  });
}
