import { streamAddressOf } from '../common/contract/decisions-stream.ts';
import { BadInputError } from '../common/contract/errors.ts';
import { createOpIds } from '../common/contract/op-ids.ts';
import { Retirements } from '../common/contract/retirement.ts';
import { subjectsOf } from '../common/contract/subjects.ts';
import { Client } from './client.ts';
import type { Connection } from './connection.ts';
import { DecidedCache } from './decisions/mirror.ts';
import { ClientOperations } from './operations.ts';
import { assertBytes, assertDuration, assertOptions, type RegistersOptions } from './options.ts';
import type { RegisterClient } from './registers.ts';
import { firstToken } from './requests/attempt.ts';
import { Requester } from './requests/requester.ts';
import { EXACT_JSON } from './values.ts';

export type { Connection } from './connection.ts';
export type * from './options.ts';
export type * from './outcomes.ts';
export type { ClientMethods, Many, PingMethods, RegisterClient, Registers } from './registers.ts';
export type { InputOf, OutputOf, StandardSchema } from './schemas.ts';
export type * from './subscriptions.ts';

/*
 * The client uses private parts of the NATS library, tested with `nats` 2.29 and nats-core 3.3, and two uses affect
 * the caller's own traffic. It wraps the handler of replies, so that a reply with unreadable headers cannot stop all
 * further messages. And it destroys the socket, to force a reconnect, if the server stays silent for five seconds (up
 * to 35 after a burst of publishes), or if the library has stopped reading because a callback has thrown.
 */

const TIMEOUT_MS = 5_000;
const TRY_TIMEOUT_MS = 1_000;

/**
 * Creates a client over a connection of `nats` 2 or `@nats-io/nats-core` 3, which the caller closes.
 * @throws BadInputError for an invalid prefix, timeout or connection.
 * @example
 * const registers = createRegisters(await connect({ servers: 'nats://127.0.0.1:4222', maxReconnectAttempts: -1, timeout: 5_000 }));
 * const { outcome } = await registers.write('orders.17', { owner: 'alice' });
 */
export function createRegisters(connection: Connection, options: RegistersOptions = {}): RegisterClient {
  return createClient(connection, options, () => new Requester(connection));
}

/**
 * Creates a client with any requester. That of `stele/testing` injects faults.
 * @param awaitsHandlers whether its disposal waits for the handlers of recipes.
 */
export function createClient(
  connection: Connection,
  options: RegistersOptions,
  newRequester: () => Requester,
  { awaitsHandlers = true } = {},
): RegisterClient {
  assertOptions(options);
  const {
    prefix,
    timeoutMs = TIMEOUT_MS,
    tryTimeoutMs = TRY_TIMEOUT_MS,
    codec = EXACT_JSON,
    scopeOf = firstToken,
  } = options;
  const { cacheBytesMax } = options;
  const subjects = subjectsOf(prefix);
  assertConnection(connection);
  assertDuration('tryTimeoutMs', tryTimeoutMs);
  assertBytes('cacheBytesMax', cacheBytesMax);
  const cache = cacheBytesMax === undefined ? undefined : new DecidedCache(cacheBytesMax);
  const requester = newRequester();
  const retired = new Retirements();
  return new Client({
    connection,
    subjects,
    stream: streamAddressOf(subjects, options.jetstreamDomain),
    operations: new ClientOperations({
      requester,
      subjects,
      timeoutMs,
      tryTimeoutMs,
      mayRepeatSooner: options.tryTimeoutMs === undefined,
      scopeOf,
      cache,
      retired,
    }),
    codec,
    newOpId: createOpIds(),
    subscriptions: new Set(),
    calls: awaitsHandlers ? [new Set()] : [],
    startingReaders: new Set(),
  });
}

function assertConnection(connection: Partial<Connection> | undefined): void {
  if (typeof connection?.request === 'function') return;
  throw new BadInputError(
    'createRegisters needs a connection to NATS: pass the result of connect() of the package nats.',
  );
}
