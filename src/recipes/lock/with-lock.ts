import type { Registers } from '../../index.ts';
import { assertFunction } from '../arguments.ts';
import { delayDisposal } from '../doubles.ts';
import { fingerprintOfTexts } from '../idempotent/fingerprint.ts';
import { type HeldLock, Hold } from './hold.ts';
import { Lines } from './line.ts';
import { type LockOptions, parseSettings } from './options.ts';
import { Taking } from './take.ts';

export type { HeldLock, LockOptions };

/**
 * Waits for a lock, runs the work once, and releases the lock. Callers get it in the order of their arrival. The lease
 * is renewed for as long as the work runs. A call inside the work for the same lock waits for itself.
 *
 * A paused process, or work that ignores its signal, can outlast its lease. So each system that the work changes must
 * store the highest token that it has seen, in the same transaction as the change, and refuse lower ones.
 * @throws LockHeldError if the lock is not free within `waitMs`.
 * @throws LockLostError after the work has ended, in place of its result or error, if the lease has ended before it.
 * @throws the errors of the work, or the reason of `options.signal` if that aborts before the work begins.
 * @throws BadInputError for an invalid argument, or if the scope has another `keep`.
 * @throws UnavailableError or RefusedError if an outage outlasts `waitMs`, a permission is missing, or the client is closed.
 * @example
 * await withLock(registers, { scope: 'accounts', key: email }, ({ token, signal }) => migrate(email, token, signal));
 */
export async function withLock<Result>(
  registers: Registers,
  options: LockOptions,
  work: (lock: HeldLock) => Result | Promise<Result>,
): Promise<Result> {
  const settings = parseSettings(registers, options);
  assertFunction('The work', work);
  settings.signal?.throwIfAborted();
  const { promise: over, resolve: onOver } = Promise.withResolvers<void>();
  delayDisposal(registers, over);
  try {
    const line = Lines.of(registers).lineOf(settings, await fingerprintOfTexts([settings.scope, settings.key]));
    await line.enter(settings);
    void over.then(() => line.leave());
    const ticket = await new Taking(line, settings).ticket();
    const hold = new Hold(line, ticket, settings, onOver);
    try {
      settings.signal?.throwIfAborted();
      return await work(heldLock(ticket.token, hold));
    } finally {
      const loss = hold.end();
      await ticket.end();
      // biome-ignore lint/correctness/noUnsafeFinally: the loss replaces the outcome of the work.
      if (loss !== undefined) throw loss;
    }
  } finally {
    onOver();
  }
}

/** Returns the argument of the work. Its signal is only made if it is used, and is an own property, which a spread copies. */
function heldLock(token: number, hold: Hold): HeldLock {
  return {
    token,
    get signal() {
      return hold.signal;
    },
  };
}
