import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { createRegisters, type RegisterClient } from '../../client/index.ts';
import { SteleError } from '../../common/contract/errors.ts';
import { Keepalive } from '../../common/nats-libraries/keepalive.ts';
import type { NatsFlags, ServiceFlags } from '../options.ts';
import { type Access, parseAccess } from './access.ts';
import { diagnose, dial, RECONNECT_PAUSE_MS, showFailures } from './dial.ts';
import { showServers } from './servers.ts';

/**
 * The number of attempts that a clock step makes due at once: one for each server of a NATS cluster, and some to
 * spare.
 */
const TRIES = 8;

/**
 * Creates the function for the pause before each attempt to reconnect. The NATS library compares the pause with the
 * time since the last attempt on the wall clock. So after the clock was set back by an hour, it would not try for an
 * hour. After such a step, this makes the next attempts due at once.
 * @param now the wall clock, in milliseconds.
 */
export function reconnectPause(pauseMs: number, now: () => number = Date.now): () => number {
  let lastMs = now();
  let stepBackMs = 0;
  let triesLeft = 0;
  return () => {
    const nowMs = now();
    if (nowMs < lastMs) {
      stepBackMs = Math.max(stepBackMs, lastMs - nowMs);
      triesLeft = TRIES;
    }
    lastMs = nowMs;
    if (triesLeft > 0) {
      triesLeft -= 1;
      return -stepBackMs;
    }
    stepBackMs = 0;
    return pauseMs;
  };
}

/** The time for a client command to connect, over all its servers, unless there are many. */
const CONNECT_TIMEOUT_MS = 3_000;
/** The least time for each server: TLS takes a second if a round trip takes 300 ms. */
const SERVER_TIMEOUT_MS = 2_000;
/** The time for each server in the diagnosis after a failure. */
const DIAGNOSIS_TIMEOUT_MS = 1_000;
/** The time after which a member tries the next server. */
const MEMBER_DIAL_TIMEOUT_MS = 5_000;

/** The error if no NATS server could be reached. Nothing was started. */
export class NatsUnreachableError extends SteleError {
  readonly code = 'STELE_NATS_UNREACHABLE';
}

/** The error if a NATS server answered, but rejected this user or could not be trusted. Nothing was started. */
export class NatsTurnedAwayError extends SteleError {
  readonly code = 'STELE_NATS_TURNED_AWAY';
}

/** Runs a client command with the registers of one prefix, like `withConnection`. */
export async function withRegisters(
  flags: ServiceFlags & { readonly timeout?: number },
  command: (registers: RegisterClient, connection: NatsConnection) => Promise<number>,
): Promise<number> {
  const { prefix, jetstreamDomain, timeout: timeoutMs } = flags;
  return await withConnection(flags, async (connection) => {
    const registers = createRegisters(connection, {
      prefix,
      jetstreamDomain,
      ...(timeoutMs === undefined ? {} : { timeoutMs }),
    });
    return await command(registers, connection);
  });
}

/** Runs a client command over its own connection, and closes that. */
export async function withConnection(
  flags: NatsFlags,
  command: (connection: NatsConnection) => Promise<number>,
): Promise<number> {
  const connection = await connectClient(flags, 'stele');
  try {
    return await command(connection);
  } finally {
    await connection.close();
  }
}

/**
 * Connects for a client command: soon, or not at all.
 * @throws BadInputError for URLs and credentials that cannot be parsed.
 * @throws NatsUnreachableError if no server answers within three seconds, or two for each.
 * @throws NatsTurnedAwayError if a server answers, but rejects this user.
 */
export async function connectClient(flags: NatsFlags, name: string): Promise<NatsConnection> {
  const access = parseAccess(flags);
  const timeout = Math.max(SERVER_TIMEOUT_MS, CONNECT_TIMEOUT_MS / access.servers.length);
  // Every operation has its own timeout, so a lost connection may take any time to return.
  const connecting = dial(access, { name, maxReconnectAttempts: -1, timeout });
  const timedOut = sleep(timeout * access.servers.length).then(() => Promise.reject(new Error('no answer in time')));
  try {
    const connection = await Promise.race([connecting, timedOut]);
    Keepalive.of(connection).watch();
    return connection;
  } catch (error) {
    connecting.then((late) => late.close()).catch(() => undefined);
    throw await failureOf(access, error);
  }
}

/**
 * Connects for a member. It tries until it succeeds or `signal` is aborted, even if NATS rejects the credentials,
 * because they can be corrected meanwhile.
 */
export async function connectMember(access: Access, name: string, signal: AbortSignal): Promise<NatsConnection> {
  const lasting = { maxReconnectAttempts: -1, ignoreAuthErrorAbort: true, timeout: MEMBER_DIAL_TIMEOUT_MS };
  const reconnectDelayHandler = reconnectPause(RECONNECT_PAUSE_MS);
  for (;;) {
    try {
      return await dial(access, { name, ...lasting, reconnectDelayHandler });
    } catch {
      await sleep(RECONNECT_PAUSE_MS, undefined, { signal });
    }
  }
}

/** Describes the problem with each server. The NATS library reports only the last one. */
async function failureOf(access: Access, cause: unknown): Promise<SteleError> {
  const failures = await diagnose(access, DIAGNOSIS_TIMEOUT_MS);
  const shown = failures.length === 0 ? `${showServers(access.servers)}: no answer in time` : showFailures(failures);
  if (failures.some(({ isThere }) => isThere)) {
    return new NatsTurnedAwayError(`NATS cannot be used, so nothing was started. ${shown}.`, cause);
  }
  const isHeard = failures.some((failure) => failure.isHeard);
  const advice = isHeard
    ? ''
    : ' Is one running there? `stele dev` starts one with a whole cluster. To use another, set --nats or STELE_NATS.';
  return new NatsUnreachableError(`No NATS server can be reached, so nothing was started. ${shown}.${advice}`, cause);
}
