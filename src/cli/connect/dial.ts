import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import { type Authenticator, type ConnectionOptions, connect, type NatsConnection } from 'nats';
import { Pulse } from '../../contract/pulse.ts';
import type { Access } from './access.ts';
import { type Fault, faultOf } from './server-fault.ts';
import { addressOf, type Server, showServers } from './servers.ts';

/** The time for the greeting of a NATS server, which it sends at once. */
const GREETING_MS = 500;

/**
 * Finds the reason why a server cannot be used if the NATS library does not report it, from the first data that the
 * server sends.
 * @returns undefined if that explains nothing.
 */
export async function faultInGreeting(server: Server): Promise<Fault | undefined> {
  const greeting = await greetingOf(server);
  if (greeting === '') {
    const reason =
      'no answer in time, but something listens there: it hangs, or it is a NATS server that starts with TLS (handshake_first) and needs --tls-first';
    return { isThere: false, isHeard: true, reason };
  }
  if (greeting?.includes('maximum connections exceeded')) {
    const reason = 'it has no free connections: raise its max_connections, or close some';
    return { isThere: false, isHeard: true, reason };
  }
  return undefined;
}

/**
 * Reads the greeting of a server.
 * @returns an empty text for a silent server. Undefined if it does not exist, or closes the connection.
 */
async function greetingOf({ host, port }: Server): Promise<string | undefined> {
  const socket = connectTcp({ host: host.replace(/^\[|\]$/g, ''), port });
  let greeting = '';
  let hasEnded = false;
  socket.setEncoding('latin1').on('data', (text: string) => {
    greeting += text;
  });
  const ended = once(socket, 'close').then(
    () => undefined,
    () => undefined,
  );
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(GREETING_MS) });
    const late = new Promise((resolve) => setTimeout(resolve, GREETING_MS));
    await Promise.race([ended.then(() => (hasEnded = true)), late]);
    return greeting === '' && hasEnded ? undefined : greeting;
  } catch {
    return undefined;
  } finally {
    socket.destroy();
  }
}

const RECONNECT_PAUSE_MS = 1_000;
const DIAGNOSIS_TIMEOUT_MS = 2_000;
/** The pause before the next server, if the library skips one. */
const NEXT_SERVER_MS = 50;

/** Connects to any server that accepts this user. Throws the last error of the NATS library if none does. */
export async function dial(access: Access, options: ConnectionOptions): Promise<NatsConnection> {
  const { servers } = access;
  const start = Math.floor(Math.random() * servers.length);
  let failure: unknown;
  for (const first of [...servers.slice(start), ...servers.slice(0, start)]) {
    try {
      return await dialFirst(access, first, options);
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

/**
 * Connects to one server, and after its loss to the others, each with its own credentials.
 *
 * The NATS library asks for credentials without naming the server. After connecting, it reports the next server.
 * Before, only its first attempt is certain to use the first server in the list, so any other attempt gets no
 * credentials.
 */
async function dialFirst(access: Access, first: Server, options: ConnectionOptions): Promise<NatsConnection> {
  const { servers, tls, inboxPrefix, isUniform, authenticatorOf } = access;
  const authenticators = new Map([first, ...servers].map((server) => [addressOf(server), authenticatorOf(server)]));
  let connection: NatsConnection | undefined;
  let tries = 0;
  let triedMs = Date.now();
  const authenticator: Authenticator = (nonce) => {
    const address = connection?.getServer() ?? (tries === 1 ? addressOf(first) : '');
    const own = authenticators.get(address) ?? (connection && isUniform ? authenticatorOf(first) : undefined);
    if (own === undefined) throw new Error('There are no credentials for this server.');
    return own(nonce);
  };
  connection = await connect({
    ...options,
    ...(tls === undefined ? {} : { tls }),
    ...(inboxPrefix === undefined ? {} : { inboxPrefix }),
    servers: [...authenticators.keys()],
    noRandomize: true,
    // A server that only another server names may get the credentials that all share, and no others.
    ignoreClusterUpdates: !isUniform,
    authenticator,
    reconnectDelayHandler: () => {
      tries += 1;
      const pauseMs = options.reconnectDelayHandler?.() ?? RECONNECT_PAUSE_MS;
      const nowMs = Date.now();
      const sinceMs = nowMs - triedMs;
      triedMs = nowMs;
      const isSilent = connection !== undefined && Pulse.of(connection).isSilent;
      // The library first tries the server that it has just lost, and would wait for a silent one. It skips a server
      // whose last attempt is more recent than the pause.
      return isSilent && pauseMs > 0 ? Math.max(pauseMs, sinceMs + NEXT_SERVER_MS) : pauseMs;
    },
  });
  return connection;
}

/** A server that cannot be used, and the reason. */
export interface FailedServer extends Fault {
  readonly server: Server;
}

/** Tries each server once, and returns the reasons of the failures. Returns none if a server accepts this user. */
export async function diagnose(access: Access, timeoutMs = DIAGNOSIS_TIMEOUT_MS): Promise<readonly FailedServer[]> {
  const options = { name: 'stele looks for NATS', reconnect: false, timeout: timeoutMs };
  const failures = await Promise.all(
    access.servers.map(async (server) => {
      try {
        await (await dial({ ...access, servers: [server] }, options)).close();
        return undefined;
      } catch (error) {
        const fault = faultOf(error, access.tls);
        return { server, ...((fault.isThere ? undefined : await faultInGreeting(server)) ?? fault) };
      }
    }),
  );
  return failures.includes(undefined) ? [] : failures.filter((failure) => failure !== undefined);
}

/** Formats failures, such as `nats://127.0.0.1:4222: nothing listens there; nats://…`. */
export function showFailures(failures: readonly FailedServer[]): string {
  return failures.map(({ server, reason }) => `${showServers([server])}: ${reason}`).join('; ');
}
