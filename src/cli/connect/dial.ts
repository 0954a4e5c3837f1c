import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import { type Authenticator, type ConnectionOptions, connect, type NatsConnection } from 'nats';
import { Keepalive } from '../../common/nats-libraries/keepalive.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { systemReason } from '../admin/files/system-reason.ts';
import { strayAround } from '../environment.ts';
import { type Access, expiredOn, type Tls } from './access.ts';
import { addressOf, type Server, showServers } from './servers.ts';

/** The time for the greeting of a NATS server, which it sends at once. */
const GREETING_MS = 500;

/**
 * Finds the reason why a server cannot be used if the NATS library does not report it, from the first data that the
 * server sends.
 * @returns undefined if that explains nothing.
 */
async function faultInGreeting(server: Server, tls: Tls | undefined): Promise<Fault | undefined> {
  const greeting = await greetingOf(server);
  if (greeting === '') {
    const orTls = ', or it is a NATS server that starts with TLS (handshake_first) and needs --tls-first';
    const reason = `no answer in time, but something listens there: it hangs${tls?.handshakeFirst ? '' : orTls}`;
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

export const RECONNECT_PAUSE_MS = 1_000;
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
      const isSilent = connection !== undefined && Keepalive.of(connection).isSilent;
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
        return { server, ...((fault.isThere ? undefined : await faultInGreeting(server, access.tls)) ?? fault) };
      }
    }),
  );
  return failures.includes(undefined) ? [] : failures.filter((failure) => failure !== undefined);
}

/** Formats failures, such as `nats://127.0.0.1:4222: nothing listens there; nats://…`. */
export function showFailures(failures: readonly FailedServer[]): string {
  return failures.map(({ server, reason }) => `${showServers([server])}: ${reason}`).join('; ');
}

/** The reason why a server cannot be used. */
export interface Fault {
  /** Whether a NATS server exists there, but rejects this user or cannot be trusted. */
  readonly isThere: boolean;
  /** Whether something listens there, although it cannot be used now. */
  readonly isHeard?: boolean;
  /** The rest of a sentence that begins with the server. */
  readonly reason: string;
}

/** Descriptions that say more than the system does. */
const ABSENT: ReadonlyMap<string, string> = new Map([
  ['ECONNREFUSED', 'nothing listens there'],
  ['ENOTFOUND', 'its host name is unknown: check the spelling and the DNS of this machine'],
  ['EAI_AGAIN', 'its host name could not be looked up: the DNS of this machine does not answer'],
  ['ETIMEDOUT', 'no answer in time: check for a firewall'],
  ['TIMEOUT', 'no answer in time'],
  ['CONNECTION_TIMEOUT', 'no answer in time'],
  ['ECONNRESET', 'it closed the connection at once: it may require a client certificate (--tls-cert, --tls-key)'],
]);

const CERTIFICATE_PROBLEM = /^(UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_|CERT_|INVALID_CA|INVALID_PURPOSE)/;

/**
 * Describes why connecting to a server failed, and what to do.
 * @param tls the options of the attempt.
 */
function faultOf(error: unknown, tls: Tls | undefined): Fault {
  const { code, message } = causeOf(error);
  if (natsFaultOf(error) === 'authentication') return { isThere: true, reason: refusal(code) };
  const unsafe = whyNotOwn(code, tls) ?? whyUnsafe(code, message);
  if (unsafe !== undefined) return { isThere: true, reason: unsafe };
  return { isThere: false, reason: ABSENT.get(code) ?? systemReason({ code }) ?? whatAnswers(code, message) };
}

function refusal(code: string): string {
  const isExpired = code.endsWith('EXPIRED');
  const why = isExpired
    ? 'they have expired'
    : 'a wrong user, password, token or key, or a missing one (see --help, Access to NATS)';
  const secret = ['STELE_NATS_PASSWORD', 'STELE_NATS_TOKEN'].find((name) => strayAround(process.env[name]));
  const hint = secret === undefined ? '' : `; the value of ${secret} ${strayAround(process.env[secret])}`;
  return `it does not accept the credentials (${code}): ${why}${hint}`;
}

/** Describes the problem with the certificate, the key or the flags of this client. */
function whyNotOwn(code: string, tls: Tls | undefined): string | undefined {
  if (tls === undefined) return undefined;
  // A member reads the files again at each attempt.
  if (code === 'ERR_OSSL_X509_KEY_VALUES_MISMATCH') {
    return 'the key of --tls-key does not match the certificate of --tls-cert: one may have been renewed without the other';
  }
  if (code.startsWith('ERR_OSSL_')) {
    return 'a file of --tls-ca, --tls-cert or --tls-key holds no certificate or key in PEM any more';
  }
  if (tls.handshakeFirst === true && /WRONG_VERSION_NUMBER|PACKET_LENGTH/.test(code)) {
    return 'it does not start with TLS, as --tls-first (STELE_TLS_FIRST) requires: connect without it';
  }
  const expired = /^ECONNRESET$|^EPIPE$|^ERR_SSL_.*CERTIFICATE/.test(code) ? expiredOn(tls) : undefined;
  return expired === undefined
    ? undefined
    : `it does not accept the certificate of this client (--tls-cert), which expired on ${expired}: renew it`;
}

function whyUnsafe(code: string, message: string): string | undefined {
  if (code === 'CERT_HAS_EXPIRED') {
    return 'its certificate has expired, or the clock of this machine is wrong; nothing was sent to it';
  }
  if (CERTIFICATE_PROBLEM.test(code)) {
    return `its certificate cannot be verified (${message}). Check --tls-ca, the CA certificate of the server, and the clock of this machine; nothing was sent to it`;
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return 'its certificate is for another host name: use the name in the certificate; nothing was sent to it';
  }
  if (/^ERR_SSL_.*(CERTIFICATE|UNKNOWN_CA)/.test(code)) {
    return 'it requires a client certificate, and does not accept the one it got, if any: set --tls-cert and --tls-key';
  }
  if (code === 'SERVER_OPT_NA') {
    return 'it does not offer TLS, which tls:// and --tls-… require, so nothing was sent to it';
  }
  return /^ERR_(SSL|TLS)|^EPROTO$|^TLS$/.test(code) ? `TLS with it failed (${message})` : undefined;
}

function whatAnswers(code: string, message: string): string {
  if (message === 'unexpected response from server') return 'the program that answers there is not a NATS server';
  return ['CONNECTION_REFUSED', ''].includes(code) ? 'it closed the connection at once' : message;
}

/** Returns the error of the system, which the NATS library wraps if a connection was refused. */
function causeOf(error: unknown): { readonly code: string; readonly message: string } {
  const { chainedError } = Object(error) as { chainedError?: unknown };
  const { code = '', message = String(error) } = Object(chainedError ?? error) as { code?: unknown; message?: string };
  return { code: String(code), message };
}
