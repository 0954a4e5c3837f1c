import type { Msg, NatsConnection, Subscription } from 'nats';
import { BadInputError, ConnectionClosedError } from '../../common/contract/errors.ts';
import { followClosed, followStatus } from '../../common/nats-libraries/connection-status.ts';
import { listen } from '../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import {
  largestValueBytes,
  PAYLOAD_BYTES_DEFAULT,
  payloadBytesMaxOf,
  VALUE_AROUND_BYTES,
} from '../../common/nats-libraries/sending.ts';
import { asError } from '../../common/thrown.ts';
import type { OnFailure } from '../../common/timing/timers.ts';
import type { GivenConnection } from './given-connection.ts';

/** The options of a connection. The library keeps them, but its types do not show them. */
interface WithOptions {
  readonly options?: {
    readonly reconnect?: unknown;
    readonly maxReconnectAttempts?: unknown;
    readonly ignoreAuthErrorAbort?: unknown;
    readonly noEcho?: unknown;
  };
}

const REGION_LENGTH_MAX = 128;
const LASTING = '{ maxReconnectAttempts: -1, ignoreAuthErrorAbort: true }';

/**
 * Checks a connection before anything is opened for it. From here on it has the type of `nats` 2, whichever library
 * made it: `common/nats-libraries/` handles the differences.
 * @throws BadInputError for a value that is no connection.
 * @throws ConnectionClosedError for a connection that is closed or draining.
 */
export function assertUsable(connection: GivenConnection): asserts connection is NatsConnection {
  if (typeof connection?.subscribe !== 'function' || typeof connection.isClosed !== 'function') {
    throw new BadInputError(
      'The option nats is not a connection of the package nats or @nats-io/transport-node. Pass the result of its connect().',
    );
  }
  if (!connection.isClosed() && !connection.isDraining()) return;
  const state = connection.isClosed() ? 'closed' : 'draining, and closes soon';
  throw new ConnectionClosedError(
    `The connection to NATS is ${state}. Nothing was opened or changed. Pass createNode an open connection.`,
  );
}

/**
 * Describes how a connection may give up on NATS, which that of a member never should. Returns undefined if it does
 * not, or if its options are hidden.
 */
export function problemWithLasting(connection: NatsConnection): string | undefined {
  const { options } = connection as WithOptions;
  if (options === undefined) return undefined;
  const { reconnect, maxReconnectAttempts: tries, ignoreAuthErrorAbort } = options;
  const problems: string[] = [];
  if (reconnect === false) problems.push('does not reconnect (reconnect: false)');
  else if (tries !== -1) problems.push(`is given up after ${tries} failed tries to reconnect (maxReconnectAttempts)`);
  if (ignoreAuthErrorAbort !== true)
    problems.push('is given up at the second authentication error (ignoreAuthErrorAbort)');
  if (problems.length === 0) return undefined;
  return `The connection to NATS of this member ${problems.join(', and ')}. The member then stops, and its promise "done" rejects. To prevent both, connect with ${LASTING}.`;
}

/** Describes the effect of `noEcho` on the connection of a member; undefined if it is off, or the options are hidden. */
export function problemWithEcho(connection: NatsConnection): string | undefined {
  if (!(connection as WithOptions).options?.noEcho) return undefined;
  return 'The connection to NATS of this member has noEcho: true, so NATS gives it none of its own messages. A client on the same connection cannot write while this member takes the writes, and misses the decisions that it announces. Connect without noEcho.';
}

/** The libraries have no `info` between two attempts to connect. */
const lastClusters = new WeakMap<object, string | undefined>();

/**
 * Returns the name of the NATS cluster that a connection leads to, or last led to, in printable ASCII; undefined if it has none. A name
 * that the servers made up does not count, because each reports its own until they have met.
 */
export function regionOf(connection: { readonly info?: { readonly cluster?: string } }): string | undefined {
  if (connection.info !== undefined) lastClusters.set(connection, connection.info.cluster);
  const cluster = lastClusters.get(connection);
  return cluster && !isMadeUp(cluster) ? encodeURI(cluster).slice(0, REGION_LENGTH_MAX) : undefined;
}

/**
 * Servers do not tell clients that a name is made up, but its form does: 22 random letters and digits. A chosen name of
 * that length is in one case, or its capitals begin words. A wrong guess costs round trips only.
 */
function isMadeUp(name: string): boolean {
  return /^[A-Za-z\d]{22}$/.test(name) && /[a-z]/.test(name) && /[A-Z](?![a-z]{2})/.test(name);
}

/**
 * Builds the error of a member whose connection was closed.
 * @param reason the error that the connection was closed with, if any.
 */
export function connectionClosed(reason: unknown): ConnectionClosedError {
  return new ConnectionClosedError(
    `The connection to NATS of this member was closed: ${whyClosed(reason)}. The member stops, because it can no longer communicate. Nothing that was acknowledged is lost; the outcome of requests in progress is unknown to their clients. Run it again on a new connection, made with ${LASTING}. For an orderly stop, drain the member first, then the connection.`,
    reason,
  );
}

/** Describes the switch away from a server that had become silent. */
export function silentServer(connection: NatsConnection): string {
  return `${silenceOf(connection)}, so the member switches to another server. Nothing that was decided is lost.`;
}

/** Describes a silent server, for a connection that only its owner can replace. */
export function deadConnection(connection: NatsConnection): string {
  return `${silenceOf(connection)}, and the connection has no reconnect() to switch to another one. Until the server is back, this member is unreachable. Run it again on a new connection, of nats 2.19 or later.`;
}

/** Describes a connection that the NATS library had stopped reading. */
export const DEAF_CONNECTION =
  'The NATS library had stopped reading the connection of this member, so the member connects again. The library does that when the callback of any subscription on the connection throws, and prints the error as "reader closed". Catch the errors of your callbacks, or give the member a connection of its own. Nothing that was decided is lost.';

function silenceOf(connection: NatsConnection): string {
  return `The NATS server ${connection.getServer()} has been silent for some seconds, and does not answer pings`;
}

function whyClosed(reason: unknown): string {
  if (reason === undefined || reason === null) return 'this process closed or drained it';
  const text = asError(reason).message;
  if (natsFaultOf(reason) === 'authentication') {
    return `NATS does not accept its user, password or token, and the library gave up (${text})`;
  }
  return `the library gave up on reconnecting (${text})`;
}

/** Tracks whether a connection is up, until it is closed or `stop` is called. It must be up at first. */
export interface Connected {
  readonly isUp: boolean;
  readonly stop: () => void;
}

export function followConnected(connection: NatsConnection): Connected {
  const stopStatus = followStatus(connection, ({ type }) => {
    if (type === 'disconnect' || type === 'reconnect') connected.isUp = type === 'reconnect';
  });
  const stopClosed = followClosed(connection, () => {
    connected.isUp = false;
  });
  const stop = () => {
    stopStatus();
    stopClosed();
  };
  const connected = { isUp: !connection.isClosed(), stop };
  return connected;
}

/** The reserve for headers, which a tracing agent may add to each message. */
export const ADDED_BYTES_MAX = 2_048;

/** The size of values that fit wherever a member starts. */
export const VALUE_BYTES_MIN = 1_024;

/**
 * The smallest `max_payload` with which a member starts. It leaves room for messages between members with a
 * small value.
 */
export const PAYLOAD_BYTES_MIN = VALUE_BYTES_MIN + VALUE_AROUND_BYTES;

/** Describes the problem with a `max_payload` that is too small; undefined if it is large enough. */
export function problemWithPayloadLimit(bytesMax: number): string | undefined {
  if (bytesMax >= PAYLOAD_BYTES_MIN) return undefined;
  return `The NATS server carries messages of up to ${bytesMax} bytes (max_payload), but a member needs ${PAYLOAD_BYTES_MIN}: ${VALUE_BYTES_MIN} for a small value, and ${VALUE_AROUND_BYTES} around it. Raise max_payload in the configuration of every NATS server; it is ${PAYLOAD_BYTES_DEFAULT} unless set.`;
}

/**
 * Reports each reconnection to a server whose `max_payload` is too small. Decided registers
 * stay, but most requests fail.
 * @returns a function that stops it.
 */
export function watchPayloadLimit(connection: NatsConnection, tell: (problem: string) => void): () => void {
  return followStatus(connection, ({ type }) => {
    if (type !== 'reconnect') return;
    const bytesMax = payloadBytesMaxOf(connection);
    const problem = problemWithPayloadLimit(bytesMax);
    if (problem !== undefined) {
      tell(`${problem} Until then values above ${largestValueBytes(bytesMax)} bytes are refused.`);
    }
  });
}

/** Subscribes like `listen`, and ignores errors of the subscription itself. `Denials` reports a denied one. */
export function receiveOn(
  connection: NatsConnection,
  subject: string,
  receive: (message: Msg) => unknown,
  onFailure: OnFailure,
  queue?: string,
): Subscription {
  const callback = (error: Error | null, message: Msg) => (error === null ? receive(message) : undefined);
  return listen(connection, subject, { callback, ...(queue !== undefined && { queue }) }, onFailure);
}
