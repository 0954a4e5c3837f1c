import type { Refusal } from '../../protocol/membership.ts';
import { isError } from '../thrown.ts';
import { runbookOf, runbookOfCode } from './runbook.ts';

/**
 * An error of stele. Its message says what happened, what that means for your data, and what to do. `code` is stable.
 */
export abstract class SteleError extends Error {
  /** The `code` of all errors of this class; undefined for `SteleError`. */
  static readonly code: string | undefined = undefined;
  abstract readonly code: string;
  /** Whether a retry may succeed without any intervention. */
  readonly isRetryable: boolean = false;

  /** The entry of the runbook for operators, as a path in this package. */
  get runbook(): string | undefined {
    return runbookOfCode(this.code);
  }

  /**
   * Returns whether a value is an error of this class, also one of another copy of stele, which `instanceof` does not
   * recognize.
   * @example
   * if (RefusedError.is(error)) console.log(error.status);
   */
  static is<Kind extends SteleError>(
    this: { readonly prototype: Kind; readonly code: string | undefined },
    error: unknown,
  ): error is Kind {
    const code = typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : '';
    // biome-ignore lint/complexity/noThisInStatic: it asks for the errors of the class that it is called on.
    const { code: own } = this;
    return own === undefined ? code.startsWith('STELE_') : code === own;
  }

  constructor(message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = new.target.name;
  }
}

/** A request, name, value, flag or setting is invalid. Nothing was started. */
export class BadInputError extends SteleError {
  static override readonly code = 'STELE_BAD_INPUT';
  readonly code = BadInputError.code;
  /** The issues that a schema found. */
  readonly issues: readonly ValueIssue[];

  constructor(message: string, cause?: unknown, issues: readonly ValueIssue[] = []) {
    super(message, cause);
    this.issues = issues;
  }
}

/** An issue that a schema found in a value, as in Standard Schema. */
export interface ValueIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** The value of a register does not match the schema. */
export class ValueError extends SteleError {
  static override readonly code = 'STELE_VALUE';
  readonly code = ValueError.code;
  readonly register: string;
  /** The bytes that were written. */
  readonly bytes: Uint8Array;
  readonly issues: readonly ValueIssue[];

  constructor(register: string, bytes: Uint8Array, issues: readonly ValueIssue[], message: string) {
    super(message);
    this.register = register;
    this.bytes = bytes;
    this.issues = issues;
  }
}

/**
 * The service or NATS refused a request, which had no effect. **A recipe can throw this after its work has run**, if
 * the write of the result is refused; the message then says so. `isRetryable` says whether to try again later. A write
 * with the same `opId` that another call has sent may still take effect.
 */
export class RefusedError extends SteleError {
  static override readonly code = 'STELE_REFUSED';
  readonly code = RefusedError.code;
  /**
   * As in HTTP: 400, 403 (NATS permissions), 404 (no stream of decisions), 413, 429 (overload) or 503 (no member
   * serves, or the connection is closed).
   */
  readonly status: number;
  override readonly isRetryable: boolean;

  constructor(status: number, message: string, cause?: unknown, isRetryable = false) {
    super(message, cause);
    this.status = status;
    this.isRetryable = isRetryable;
  }
}

/**
 * The name is retired: it can never be written or read again, and any value that it had is gone.
 *
 * This is not a `RefusedError`, because it does not say that the register was never written.
 */
export class RetiredError extends SteleError {
  static override readonly code = 'STELE_RETIRED';
  readonly code = RetiredError.code;
  readonly register: string;

  constructor(register: string) {
    super(`Register ${register} is retired: it can never be written or read again, and any value that it had is gone.`);
    this.register = register;
  }
}

/**
 * No quorum answered a write in time. It may or may not take effect. Repeat it with `opId` to settle it, unless
 * `isRetryable` is false: then the name was retired meanwhile, and `cause` is a `RetiredError`.
 */
export class UnknownOutcomeError extends SteleError {
  static override readonly code = 'STELE_UNKNOWN';
  readonly code = UnknownOutcomeError.code;
  override readonly isRetryable: boolean;
  /** The id of the write. Empty for `retire`, and after the work of a recipe: repeat those calls as they were. */
  readonly opId: string;

  constructor(opId: string, message: string, cause?: unknown, isRetryable = true) {
    super(message, cause);
    this.opId = opId;
    this.isRetryable = isRetryable;
  }
}

/** No quorum answered a read in time. Reading again is safe. */
export class UnavailableError extends SteleError {
  static override readonly code = 'STELE_UNAVAILABLE';
  readonly code = UnavailableError.code;
  override readonly isRetryable = true;
}

/** The value is too large for a NATS message. To read it, raise `max_payload` of the NATS servers. */
export class AnswerTooLargeError extends SteleError {
  static override readonly code = 'STELE_ANSWER_TOO_LARGE';
  readonly code = AnswerTooLargeError.code;
  /** `lost` for a write, `decided` for a read. */
  readonly outcome: 'lost' | 'decided';
  /** The id of the operation that won. Empty if unknown. */
  readonly winner: string;

  constructor(outcome: 'lost' | 'decided', winner: string, message: string) {
    super(message);
    this.outcome = outcome;
    this.winner = winner;
  }
}

/** The register was not decided in time. Waiting again is safe. */
export class WaitTimeoutError extends SteleError {
  static override readonly code = 'STELE_WAIT_TIMEOUT';
  readonly code = WaitTimeoutError.code;
  override readonly isRetryable = true;

  /**
   * Creates the error.
   * @param cause the error of the last failed read, if any.
   */
  constructor(name: string, timeoutMs: number, cause?: unknown) {
    const why = isError(cause) ? ` The last failed read: ${cause.message}` : '';
    super(`No decision of register ${name} was found within ${timeoutMs} ms. Waiting again is safe.${why}`, cause);
  }
}

/** The directory has no store: it was never created, or the disk is lost. */
export class NoStoreError extends SteleError {
  static override readonly code = 'STELE_NO_STORE';
  readonly code = NoStoreError.code;
}

/** The directory already has a store. */
export class StoreExistsError extends SteleError {
  static override readonly code = 'STELE_STORE_EXISTS';
  readonly code = StoreExistsError.code;
}

/** Another process has the store open. */
export class StoreLockedError extends SteleError {
  static override readonly code = 'STELE_STORE_LOCKED';
  readonly code = StoreLockedError.code;
}

/** The store was written by a version of stele that this one cannot read. */
export class StoreVersionError extends SteleError {
  static override readonly code = 'STELE_STORE_VERSION';
  readonly code = StoreVersionError.code;
}

/** The store is damaged. */
export class StoreCorruptError extends SteleError {
  static override readonly code = 'STELE_STORE_CORRUPT';
  readonly code = StoreCorruptError.code;
}

/** The store could not be read or written. */
export class StoreFailedError extends SteleError {
  static override readonly code = 'STELE_STORE_FAILED';
  readonly code = StoreFailedError.code;
}

/** An invariant of the protocol was violated, by a bug in stele or by a change to its store. */
export class ProtocolBrokenError extends SteleError {
  static override readonly code = 'STELE_INVARIANT';
  readonly code = ProtocolBrokenError.code;
}

/** The NATS server lacks a feature that stele needs, such as headers. Nothing was started. */
export class NatsUnfitError extends SteleError {
  static override readonly code = 'STELE_NATS_UNFIT';
  readonly code = NatsUnfitError.code;
}

/**
 * A native package that a store needs is missing, was not built, or does not support this system. Nothing was
 * changed.
 */
export class DriverMissingError extends SteleError {
  static override readonly code = 'STELE_DRIVER_MISSING';
  readonly code = DriverMissingError.code;
}

/** The other members ignore this one, for instance because its disk is not the one that they know. */
export class NotAdmittedError extends SteleError {
  static override readonly code = 'STELE_NOT_ADMITTED';
  readonly code = NotAdmittedError.code;
  /** The reason, such as `old-copy`. */
  readonly refusal: Refusal | 'removed';

  constructor(refusal: Refusal | 'removed', message: string) {
    super(message);
    this.refusal = refusal;
  }

  override get runbook(): string {
    return runbookOf(this.refusal);
  }
}

/** The member's connection to NATS is closed or draining. */
export class ConnectionClosedError extends SteleError {
  static override readonly code = 'STELE_CONNECTION_CLOSED';
  readonly code = ConnectionClosedError.code;
}

/** Another cluster uses the prefix, or another process uses this store. Nothing was written. */
export class PrefixTakenError extends SteleError {
  static override readonly code = 'STELE_PREFIX_TAKEN';
  readonly code = PrefixTakenError.code;
}

/**
 * NATS ended the service of the member, for instance because a permission is missing. Clients can no longer reach it.
 */
export class ServiceStoppedError extends SteleError {
  static override readonly code = 'STELE_SERVICE_STOPPED';
  readonly code = ServiceStoppedError.code;
}
