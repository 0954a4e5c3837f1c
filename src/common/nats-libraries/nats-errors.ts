/*
 * This is the only file that knows the errors of the NATS libraries: `nats` 2 has one class with many codes,
 * `nats-core` 3 a class for each. Errors are identified by `name` and `code`, never by `instanceof`, because an
 * application may have another copy of the library, with other classes.
 */

import { isError } from '../thrown.ts';

/** A kind of error of NATS. */
export type NatsFault =
  /** Nobody listens on the subject, so nothing was started. */
  | 'no-responders'
  | 'timeout'
  /** The user may not publish or subscribe there: see `deniedBy`. */
  | 'permissions'
  /** The server rejected the user. */
  | 'authentication'
  /** The message is larger than the server accepts. */
  | 'payload-too-large'
  /** The connection is closed, or about to be. */
  | 'closed'
  /** Another error of NATS. */
  | 'other'
  /** Not an error of NATS. */
  | 'foreign';

/** An operation that NATS did not permit. */
export interface Denied {
  readonly operation: 'publish' | 'subscribe';
  readonly subject: string;
}

const FAULTS: ReadonlyMap<string, NatsFault> = new Map([
  ['503', 'no-responders'],
  ['TIMEOUT', 'timeout'],
  ['PERMISSIONS_VIOLATION', 'permissions'],
  ['AUTHORIZATION_VIOLATION', 'authentication'],
  ['AUTHENTICATION_EXPIRED', 'authentication'],
  ['AUTHENTICATION_TIMEOUT', 'authentication'],
  ['ACCOUNT_EXPIRED', 'authentication'],
  ['BAD_AUTHENTICATION', 'authentication'],
  ['BAD_CREDS', 'authentication'],
  ['MAX_PAYLOAD_EXCEEDED', 'payload-too-large'],
  ['CONNECTION_CLOSED', 'closed'],
  ['CONNECTION_DRAINING', 'closed'],
]);

/** The faults by the name of their class in `nats-core` 3. */
const FAULTS_BY_NAME: ReadonlyMap<string, NatsFault> = new Map([
  ['NoResponders', 'no-responders'],
  ['TimeoutError', 'timeout'],
  ['PermissionViolationError', 'permissions'],
  ['AuthorizationError', 'authentication'],
  ['UserAuthenticationExpiredError', 'authentication'],
  ['ClosedConnectionError', 'closed'],
  ['DrainingConnectionError', 'closed'],
  ['ConnectionError', 'other'],
  ['ProtocolError', 'other'],
  ['RequestError', 'other'],
  ['InvalidArgumentError', 'other'],
]);

/** Returns the kind of an error of any copy of a NATS library. */
export function natsFaultOf(error: unknown): NatsFault {
  const cause = causeOf(error);
  if (typeof cause !== 'object' || cause === null || !('name' in cause)) return 'foreign';
  if (cause.name === 'NatsError') return natsFaultOfCode('code' in cause ? cause.code : '');
  // A DOMException may have the name TimeoutError too, and has a numeric code. The client's own timeout has that of `nats` 2.
  if ('code' in cause && cause.code !== 'TIMEOUT') return 'foreign';
  if (String(cause).includes('max_payload')) return 'payload-too-large';
  return FAULTS_BY_NAME.get(String(cause.name)) ?? 'foreign';
}

/** Returns the reason of a failed request, which `nats-core` wraps. */
function causeOf(error: unknown): unknown {
  return isError(error) && error.name === 'RequestError' && isError(error.cause) ? error.cause : error;
}

/** Returns the kind of an error from its code, which the status of a connection has. */
export function natsFaultOfCode(code: unknown): NatsFault {
  return FAULTS.get(String(code)) ?? 'other';
}

/** Returns the operation and the subject that NATS denied. Undefined for any other error. */
export function deniedBy(error: unknown): Denied | undefined {
  return natsFaultOf(error) === 'permissions' ? deniedIn(causeOf(error) as object) : undefined;
}

/** Returns the denied operation in an error or in the status of a connection. Undefined if there is none. */
export function deniedIn(told: { readonly permissionContext?: unknown; readonly error?: unknown }): Denied | undefined {
  // `nats-core` has them on the error itself, and a status of it has that error.
  const context = told.permissionContext ?? told.error ?? told;
  const { operation, subject } = context as { operation?: unknown; subject?: unknown };
  const known = OPERATIONS.get(String(operation));
  return known === undefined ? undefined : { operation: known, subject: String(subject) };
}

/** The library's types say `subscribe`, but its values say `subscription`. */
const OPERATIONS: ReadonlyMap<string, Denied['operation']> = new Map([
  ['publish', 'publish'],
  ['subscribe', 'subscribe'],
  ['subscription', 'subscribe'],
]);

/** Returns the server's words for an error in the status of a connection. Undefined if the library has not kept them. */
export function serverReasonIn(
  status: { readonly data?: unknown; readonly error?: unknown },
  connection: object,
): string | undefined {
  // A status of `nats` 2 has only the code, and the connection keeps the last error.
  const last = (connection as { protocol?: { lastError?: { code?: unknown } } }).protocol?.lastError;
  const error = status.error ?? (last?.code === status.data ? last : undefined);
  return isError(error) ? error.message.replace(/^'|'$/g, '') : undefined;
}

/** Returns whether an error in the status of a connection says that the server has refused a subscription for its limit. */
export function isSubscriptionLimit(status: Parameters<typeof serverReasonIn>[0], connection: object): boolean {
  return /maximum subscriptions/i.test(serverReasonIn(status, connection) ?? '');
}
