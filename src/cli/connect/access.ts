import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext, type PeerCertificate } from 'node:tls';
import {
  type Authenticator,
  credsAuthenticator,
  nkeyAuthenticator,
  type TlsOptions,
  tokenAuthenticator,
  usernamePasswordAuthenticator,
} from 'nats';
import { BadInputError } from '../../common/contract/errors.ts';
import { systemReason } from '../admin/files/system-reason.ts';
import type { NatsFlags } from '../options.ts';
import { NotReadyError } from '../patience.ts';
import { isSameLogin, type Login, parseServers, type Server } from './servers.ts';

/**
 * Reads the file of a flag.
 * @param check throws if the content cannot be used.
 * @param problem describes such a file, as the rest of a sentence that begins with it.
 * @throws NotReadyError without the path, because it may be a key that was given in place of its path.
 */
function readNamedFile(flag: string, path: string, check: (content: Buffer) => unknown, problem: string): Buffer {
  let content: Buffer;
  try {
    content = readFileSync(path);
  } catch (error) {
    const user = process.getuid?.();
    throw new NotReadyError(
      `The file of ${flag} cannot be read: ${systemReason(error)}. Nothing was sent. Use a file that this user${user === undefined ? '' : ` (id ${user})`} can read.`,
    );
  }
  try {
    check(content);
  } catch {
    const what = content.length === 0 ? 'is empty' : problem;
    throw new NotReadyError(`The file of ${flag} ${what}. Nothing was sent.`);
  }
  return content;
}

/**
 * Reads a file again each time, so that a member uses new credentials when it reconnects.
 * @returns a function that reads the file. While the file is missing or half written, it returns the last valid
 * content.
 * @throws NotReadyError if the file is not valid at first.
 */
function followFile(...file: Parameters<typeof readNamedFile>): () => Buffer {
  let good = readNamedFile(...file);
  return () => {
    try {
      good = readNamedFile(...file);
    } catch {
      // The last valid content still counts.
    }
    return good;
  };
}

/** The options that the NATS library passes on to Node, with one that its type lacks. */
export interface Tls extends TlsOptions {
  readonly checkServerIdentity: typeof checkServerIdentity;
}

/**
 * Returns the options for TLS. Undefined if nothing requires it. One `tls://` among the servers requires TLS for all,
 * because the NATS library may switch to any of them.
 * @throws BadInputError for a file that cannot be used.
 */
function tlsOf({ tlsCa, tlsCert, tlsKey, tlsFirst = false }: NatsFlags, servers: readonly Server[]): Tls | undefined {
  if ((tlsCert === undefined) !== (tlsKey === undefined)) {
    throw new BadInputError('--tls-cert and --tls-key go together, but one of them is missing.');
  }
  if (tlsFirst) requireTlsFirst();
  if (tlsCa !== undefined) readCertificate('--tls-ca (STELE_TLS_CA)', tlsCa);
  // The library gets the paths, not the contents, so that a member uses new certificates when it reconnects.
  const files = { ...(tlsCa === undefined ? {} : { caFile: tlsCa }) };
  if (tlsCert !== undefined && tlsKey !== undefined) {
    const cert = readCertificate('--tls-cert (STELE_TLS_CERT)', tlsCert);
    const check = (key: Buffer) => createSecureContext({ cert, key });
    const problem = 'is not the key of that certificate, in PEM and without a passphrase';
    readNamedFile('--tls-key (STELE_TLS_KEY)', tlsKey, check, problem);
    Object.assign(files, { certFile: tlsCert, keyFile: tlsKey });
  }
  const isDemanded = tlsFirst || servers.some(({ isTls }) => isTls) || Object.keys(files).length > 0;
  const first = tlsFirst ? { handshakeFirst: true } : {};
  return isDemanded ? { ...files, ...first, checkServerIdentity: identityCheck(servers) } : undefined;
}

/** @throws BadInputError if the package `nats` is too old for `--tls-first`, which it would ignore. */
function requireTlsFirst(): void {
  const { version }: { version: string } = createRequire(import.meta.url)('nats/package.json');
  if (Number(version.split('.')[1]) >= 22) return;
  throw new BadInputError(
    `--tls-first (STELE_TLS_FIRST) needs the package nats 2.22 or later, and ${version} is installed. Nothing was sent. Upgrade it: "npm install nats@2.29".`,
  );
}

/** Returns the day on which the certificate of this client expired. Undefined if it is valid. */
export function expiredOn({ certFile }: TlsOptions): string | undefined {
  try {
    const { validTo } = new X509Certificate(readFileSync(certFile ?? ''));
    return Date.parse(validTo) < Date.now() ? validTo : undefined;
  } catch {
    return undefined;
  }
}

function readCertificate(flag: string, path: string): Buffer {
  return readNamedFile(flag, path, (content) => new X509Certificate(content), 'holds no certificate in PEM');
}

/**
 * Checks a certificate against the address of a server that was named by its address. The NATS library does not pass
 * an address on, and Node then expects the name `localhost`.
 */
function identityCheck(servers: readonly Server[]): typeof checkServerIdentity {
  const hosts = servers.map(({ host }) => host.replace(/^\[|\]$/g, ''));
  const addresses = hosts.filter((host) => isIP(host) !== 0);
  return (name: string, certificate: PeerCertificate) => {
    const problem = checkServerIdentity(name, certificate);
    if (problem === undefined || hosts.includes(name)) return problem;
    const problems = addresses.map((address) => checkServerIdentity(address, certificate));
    return problems.includes(undefined) ? undefined : (problems[0] ?? problem);
  };
}

/** The NATS servers, and the credentials for each. */
export interface Access {
  readonly servers: readonly Server[];
  /** Undefined if TLS is not required: then the server decides. */
  readonly tls: Tls | undefined;
  /** Undefined for the default, `_INBOX`. */
  readonly inboxPrefix: string | undefined;
  /** Whether all servers get the same credentials. */
  readonly isUniform: boolean;
  /** Returns the credentials for a server, and nothing that is meant for another one. */
  authenticatorOf(server: Server): Authenticator;
}

/**
 * Parses the flags and variables for the connection to NATS.
 * @throws BadInputError for a URL, a file or a combination of them that cannot be used. Nothing was sent.
 */
export function parseAccess(flags: NatsFlags, environment: NodeJS.ProcessEnv = process.env): Access {
  const servers = parseServers(flags.nats);
  const usualLogin = loginIn(flags, environment);
  const logins = servers.map(({ login }) => login ?? usualLogin);
  const shared = sharedAuthenticator(flags);
  if (shared !== undefined && logins.some((login) => login !== undefined)) {
    throw tooMany('--creds or --nkey, and a user or token in --nats, --user or STELE_NATS_TOKEN');
  }
  return {
    servers,
    tls: tlsOf(flags, servers),
    inboxPrefix: flags.inboxPrefix,
    isUniform: logins.every((login) => isSameLogin(login, logins[0])),
    authenticatorOf: ({ login = usualLogin }) => shared ?? authenticatorFor(login),
  };
}

function sharedAuthenticator({ creds, nkey }: NatsFlags): Authenticator | undefined {
  if (creds !== undefined && nkey !== undefined) throw tooMany('--creds and --nkey');
  if (creds !== undefined) {
    const check = (content: Buffer) => credsAuthenticator(content)('nonce');
    const problem = 'is not a credentials file, such as nsc makes, with a JWT and a seed';
    return credsAuthenticator(followFile('--creds (STELE_CREDS)', creds, check, problem));
  }
  if (nkey === undefined) return undefined;
  const check = (content: Buffer) => nkeyAuthenticator(trimmed(content))('nonce');
  const read = followFile('--nkey (STELE_NKEY)', nkey, check, 'is not the seed of a user, which begins with SU');
  return nkeyAuthenticator(() => trimmed(read()));
}

function trimmed(content: Buffer): Buffer {
  return Buffer.from(content.toString().trim());
}

function authenticatorFor(login: Login | undefined): Authenticator {
  if (login === undefined) return () => undefined;
  if ('token' in login) return tokenAuthenticator(login.token);
  return usernamePasswordAuthenticator(login.user, login.pass);
}

/** Returns the login for servers without one in their URL. */
function loginIn({ user }: NatsFlags, environment: NodeJS.ProcessEnv): Login | undefined {
  const { STELE_NATS_PASSWORD: pass, STELE_NATS_TOKEN: token } = environment;
  const hasUser = user !== undefined || pass !== undefined;
  if (token !== undefined && hasUser) throw tooMany('STELE_NATS_TOKEN, and a user or password');
  if (token !== undefined) return { token };
  if (!hasUser) return undefined;
  if (user !== undefined && pass !== undefined) return { user, pass };
  throw new BadInputError('--user (STELE_NATS_USER) and STELE_NATS_PASSWORD go together, but one of them is not set.');
}

function tooMany(ways: string): BadInputError {
  return new BadInputError(`NATS accepts one kind of credentials, but several were given: ${ways}. Choose one.`);
}
