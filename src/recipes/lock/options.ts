import type { Registers } from '../../index.ts';
import { assertOptions, assertText, refuse } from '../arguments.ts';
import { clientOf } from '../doubles.ts';
import { keepMsOf, SCOPE } from '../idempotent/options.ts';
import { assertLeaseMs, LEASE_MS } from '../lead/lead.ts';

export interface LockOptions {
  /** The name below which the registers are, such as `accounts`. Up to 128 characters. */
  readonly scope: string;
  /** Any text. Each key of a scope is a lock of its own. Only its hash is stored. */
  readonly key: string;
  /** How long the call waits for other calls, and for the end of an outage. No limit by default; 0 only tries. */
  readonly waitMs?: number | undefined;
  /**
   * How long a holder may work without reaching the members, and so how long its lock is blocked after a crash: 100 to
   * 60,000 ms. 15,000 ms by default, or `keep` if that is shorter. Callers may differ in it.
   */
  readonly leaseMs?: number | undefined;
  /**
   * The least time for which the registers of a lock stay, such as `'1h'` (units: s, m, h, d). For ever by default. It
   * does not limit how long a lock is held. All clocks must differ by less, and all callers of a scope must agree on it.
   */
  readonly keep?: string | undefined;
  /** Ends the wait. Once the work runs, it aborts the signal of the work. */
  readonly signal?: AbortSignal | undefined;
}

/** Leaves room in the 255 bytes of a name for a period, a hash, two numbers of any size and a question. */
const SCOPE_LENGTH_MAX = 128;
const KEY_LENGTH_SHOWN = 80;

/** The options of one call, checked and with their defaults. */
export type Settings = ReturnType<typeof parseSettings>;

/** @throws BadInputError for an invalid argument. */
export function parseSettings(registers: Registers, options: LockOptions) {
  if (Object(registers) !== registers || clientOf(registers) === undefined) {
    refuse('The argument registers', registers, 'from createRegisters or stele/testing');
  }
  if (Object(options) !== options) refuse('The argument options', options, 'an object such as { scope, key }');
  assertOptions(options);
  const { scope, key, keep, waitMs = Number.POSITIVE_INFINITY, signal } = options;
  if (typeof scope !== 'string' || scope.length > SCOPE_LENGTH_MAX || !SCOPE.test(scope)) {
    refuse(
      'The option scope',
      scope,
      `the name of a register of up to ${SCOPE_LENGTH_MAX} characters, such as "accounts"`,
    );
  }
  assertText('The option key', key);
  if (!((Number.isInteger(waitMs) && waitMs >= 0) || waitMs === Number.POSITIVE_INFINITY)) {
    refuse('The option waitMs', waitMs, 'a whole number of milliseconds from 0, or Infinity');
  }
  const keepMs = keep === undefined ? Number.POSITIVE_INFINITY : keepMsOf(keep);
  if (keepMs === 0) refuse('The option keep', keep, 'a whole number from 1 with the unit s, m, h or d, such as "1h"');
  const { leaseMs = Math.min(LEASE_MS, keepMs) } = options;
  assertLeaseMs(leaseMs);
  if (leaseMs > keepMs) refuse('The option keep', keep, `at least as long as leaseMs, ${leaseMs} ms`);
  /** The end of `waitMs`, by `performance.now()`. */
  const untilMs = performance.now() + waitMs;
  return { scope, key, keep, keepMs, leaseMs, waitMs, untilMs, signal };
}

/** Names a lock in the message of an error. */
export function lockIn({ scope, key }: Settings): string {
  return `The lock ${JSON.stringify(key.slice(0, KEY_LENGTH_SHOWN))} of ${scope}`;
}
