/*
 * Everything that stele publishes or answers is sent here, except requests, whose promises reject. The NATS library
 * throws for a message that is larger than the server accepts, and for a closed connection. A tracing agent may throw
 * anything, or reject. The limits of a message are here too.
 */

import { asError } from '../thrown.ts';

/** The default `max_payload` of a NATS server. */
export const PAYLOAD_BYTES_DEFAULT = 1_048_576;

/**
 * An upper bound for the bytes around the value in a message about one register, including the
 * numbers of 256 chosen fast accepts.
 */
export const VALUE_AROUND_BYTES = 4_096;

/** Returns the `max_payload` that the server reported at the last connect. */
export function payloadBytesMaxOf(connection: {
  readonly info?: { readonly max_payload?: number } | undefined;
}): number {
  return connection.info?.max_payload ?? PAYLOAD_BYTES_DEFAULT;
}

/** Returns the largest value that fits into one payload between members. */
export function largestValueBytes(payloadBytesMax: number): number {
  return Math.max(0, payloadBytesMax - VALUE_AROUND_BYTES);
}

type PublishArguments<Options> = readonly [payload?: Uint8Array | string, options?: Options];

/**
 * Publishes a message.
 * @returns the reason why it was not sent. Undefined if it was.
 */
export function send<Options>(
  connection: { publish(subject: string, ...sent: PublishArguments<Options>): unknown },
  subject: string,
  ...sent: PublishArguments<Options>
): Error | undefined {
  try {
    return ignoreRejection(connection.publish(subject, ...sent));
  } catch (error) {
    return asError(error);
  }
}

/** Answers a message, otherwise like `send`. */
export function respond<Options>(
  message: { respond(...sent: PublishArguments<Options>): unknown },
  ...sent: PublishArguments<Options>
): Error | undefined {
  try {
    return ignoreRejection(message.respond(...sent));
  } catch (error) {
    return asError(error);
  }
}

function ignoreRejection(outcome: unknown): undefined {
  if (outcome instanceof Promise) outcome.catch(() => undefined);
}
