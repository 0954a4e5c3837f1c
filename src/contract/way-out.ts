/*
 * Everything that stele publishes or answers is sent here, except requests, whose promises reject. The NATS library
 * throws for a message that is larger than the server accepts, and for a closed connection. A tracing agent may throw
 * anything, or reject.
 */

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
  return failureOf(() => connection.publish(subject, ...sent));
}

/** Answers a message, otherwise like `send`. */
export function respond<Options>(
  message: { respond(...sent: PublishArguments<Options>): unknown },
  ...sent: PublishArguments<Options>
): Error | undefined {
  return failureOf(() => message.respond(...sent));
}

function failureOf(leave: () => unknown): Error | undefined {
  try {
    const outcome = leave();
    if (outcome instanceof Promise) outcome.catch(() => undefined);
    return undefined;
  } catch (error) {
    return asError(error);
  }
}

/** Returns a thrown value as an error. */
export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
