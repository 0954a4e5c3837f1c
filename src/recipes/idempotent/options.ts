import { BadInputError } from '../../index.ts';

/** The options that `runIdempotent` and the middleware share. */
export interface IdempotencySettings {
  /** The name below which the registers are, such as `payments`. Up to 160 characters. */
  readonly scope: string;
  /** The time after which another call may take over from one that has died or thrown. 30,000 ms by default. */
  readonly leaseMs?: number | undefined;
  /** The longest time for which a running handler keeps its key. An hour by default, or `leaseMs` if that is longer. */
  readonly leaseMsMax?: number | undefined;
  /** The time that a call waits for the result of another. 5,000 ms by default; 0 does not wait. */
  readonly waitMs?: number | undefined;
  /** Whether a handler that throws frees its key at once, for any payload. `false` by default. */
  readonly releaseOnError?: boolean | undefined;
  /**
   * The least time for which a key is remembered, such as `'7d'` (units: s, m, h, d). Then its registers are retired.
   * For ever by default. A second `keep` in one scope is refused: to change it, use `earlier`.
   */
  readonly keep?: string | undefined;
  /** The scope and the `keep` that this service had before. Their keys are still recognized. */
  readonly earlier?: { readonly scope: string; readonly keep?: string | undefined } | undefined;
}

export interface IdempotencyOptions extends IdempotencySettings {
  /** The identity of the caller, such as the id of an account. Each caller has its own keys. */
  readonly caller: string;
  /** Any text that is not empty. */
  readonly key: string;
  /** The request, as JSON, a FormData or bytes. All calls with the key must have the same. */
  readonly payload: unknown;
}

/** One run of a handler. */
export interface IdempotentRun {
  /** The fencing token: 1, and one more for each takeover. */
  readonly attempt: number;
  /** A hash of scope, caller and key, the same in all attempts: an idempotency key for other systems. */
  readonly id: string;
  /**
   * Aborts when the handler loses its key, so that another call may run: after `leaseMsMax`, or after `leaseMs` without
   * a renewal, as in an outage. It is not enumerable, so a run can be logged or stored as JSON.
   */
  readonly signal: AbortSignal;
}

const SIGNAL_OF = Symbol('stele.signalOf');
/** All runs share one getter. V8 allocates accessors in its old generation, where they would keep each call alive. */
const SIGNAL: PropertyDescriptor = {
  get(this: { [SIGNAL_OF](): AbortSignal }) {
    return this[SIGNAL_OF]();
  },
};

/** Returns a run, whose signal is only made if it is used. */
export function runOf(attempt: number, id: string, source: { readonly signal: AbortSignal }): IdempotentRun {
  const run = Object.defineProperty({ attempt, id }, SIGNAL_OF, { configurable: true, value: () => source.signal });
  return Object.defineProperty(run, 'signal', SIGNAL) as IdempotentRun;
}

/** The result of a key, and the attempt that produced it. */
export interface IdempotentOutcome<Result> extends Pick<IdempotentRun, 'attempt' | 'id'> {
  readonly result: Result;
  /** Whether another call produced it. */
  readonly isReplay: boolean;
}

/** Leaves room in the 255 bytes of a name for a time, a hash and a step. */
export const SCOPE = /^(?!_)(?=.{1,160}$)[\w=/-]+(\.[\w=/-]+)*$/;
const DURATION_MS_MAX = 2_147_483_647;

/** The defaults of `leaseMs` and `leaseMsMax`. */
export const LEASE = { leaseMs: 30_000, leaseMsMax: 3_600_000 } as const;

/**
 * Fills in the defaults.
 * @throws BadInputError for an invalid setting.
 */
export function parseSettings({
  scope,
  leaseMs = LEASE.leaseMs,
  leaseMsMax,
  waitMs = 5_000,
  releaseOnError = false,
  keep,
  earlier,
}: IdempotencySettings) {
  assertScope('', { scope, keep });
  if (earlier !== undefined) assertScope('earlier.', Object(earlier));
  if (earlier?.scope === scope) throw badOption('earlier.scope', 'another name than scope');
  assertDuration('leaseMs', leaseMs, 1);
  if (leaseMsMax !== undefined) assertDuration('leaseMsMax', leaseMsMax, leaseMs);
  assertDuration('waitMs', waitMs, 0);
  if (typeof releaseOnError !== 'boolean') throw badOption('releaseOnError', 'true or false');
  return {
    scope,
    leaseMs,
    leaseMsMax: leaseMsMax ?? Math.max(leaseMs, LEASE.leaseMsMax),
    /** The time that a handler is expected to take at most. Whatever waits for a handler gives up after it. */
    patienceMs: leaseMsMax ?? leaseMs,
    waitMs,
    releaseOnError,
    keep,
    earlier,
  };
}

export type Settings = ReturnType<typeof parseSettings>;

/** The settings that determine the names of a key's registers. */
export type Scope = Pick<IdempotencySettings, 'scope' | 'keep'>;

function assertScope(prefix: string, { scope, keep }: Scope): void {
  if (typeof scope !== 'string' || !SCOPE.test(scope)) {
    throw badOption(`${prefix}scope`, 'the name of a register of up to 160 characters, such as "payments"');
  }
  if (keep !== undefined && !(keepMsOf(keep) > 0)) {
    throw badOption(`${prefix}keep`, 'a whole number from 1 with the unit s, m, h or d, such as "7d", or left out');
  }
}

const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Reads a duration such as `7d`. Returns 0 for anything else. */
export function keepMsOf(keep: string): number {
  const [, count = '', unit = ''] = (typeof keep === 'string' && /^(\d{1,6})([smhd])$/.exec(keep)) || [];
  return Number(count) * (UNIT_MS[unit] ?? 0);
}

function assertDuration(option: string, durationMs: number, leastMs: number): void {
  if (Number.isInteger(durationMs) && durationMs >= leastMs && durationMs <= DURATION_MS_MAX) return;
  throw badOption(option, `a whole number of milliseconds from ${leastMs} to ${DURATION_MS_MAX}`);
}

export function badOption(option: string, rule: string): BadInputError {
  return new BadInputError(`The option ${option} must be ${rule}. The handler did not run.`);
}
