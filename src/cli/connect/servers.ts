import { isIPv6 } from 'node:net';
import { nameOfCharacter } from '../../common/contract/characters.ts';
import { BadInputError } from '../../common/contract/errors.ts';

/** The credentials in the URL of a server. */
export type Login = { readonly user: string; readonly pass: string } | { readonly token: string };

/** A NATS server of `--nats`. Messages show only its address, so they need not mask secrets. */
export interface Server {
  /** The host as before a port: an IPv6 address has its brackets. */
  readonly host: string;
  readonly port: number;
  /** Whether its URL requires TLS. */
  readonly isTls: boolean;
  readonly login?: Login;
}

const SCHEME = /^([a-z][a-z0-9+.-]*):\/\//i;
/** Matches a wrong separator of servers, or a character that cannot be seen. */
const STRAY = /[;\p{C}\p{Z}]/u;
const ADDRESS = /^(\[[0-9a-f:.]+\]|[\p{L}\p{N}._-]+)(?::(\d{1,5}))?\/?$/iu;

/**
 * Parses the servers of `--nats`.
 * @throws BadInputError without any part of the text, which may have a password.
 */
export function parseServers(list: string): readonly Server[] {
  const urls = list.split(',').map((url) => url.trim());
  // A comma in a password would split the URL, and the first half could pass for a server.
  if (urls.length > 1 && list.includes('@') && !urls.every((url) => SCHEME.test(url))) {
    throw badUrl('in a list with user names every server needs its scheme');
  }
  if (urls.length > 1 && urls.includes('')) throw badUrl('it has a comma with no host name beside it');
  // Characters before an @ may be part of a secret.
  const stray = urls.map((url) => STRAY.exec(url.slice(url.lastIndexOf('@') + 1))?.[0]).find(Boolean);
  if (stray !== undefined) throw badUrl(`it has ${nameOfCharacter(stray)}`);
  const servers = urls.map(parseServer);
  for (const server of servers) {
    const first = servers.find((other) => addressOf(other) === addressOf(server));
    if (!isSameLogin(first?.login, server.login)) {
      throw badUrl(`${addressOf(server)} is listed twice, with different users`);
    }
  }
  return servers;
}

/** Formats the address like the NATS library: `127.0.0.1:4222`. */
export function addressOf({ host, port }: Server): string {
  return `${host}:${port}`;
}

/** Shows servers without their credentials. */
export function showServers(servers: readonly Server[]): string {
  return servers.map((server) => `${server.isTls ? 'tls' : 'nats'}://${addressOf(server)}`).join(',');
}

export function isSameLogin(a: Login | undefined, b: Login | undefined): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

function parseServer(url: string): Server {
  const [start = '', scheme = 'nats'] = SCHEME.exec(url) ?? [];
  if (!/^(nats|tls)$/i.test(scheme)) throw badUrl('its scheme is neither nats:// nor tls://');
  const rest = url.slice(start.length);
  // A password may have an @ too, so the last one ends it.
  const at = rest.lastIndexOf('@');
  const login = at === -1 ? {} : { login: parseLogin(rest.slice(0, at)) };
  return { ...parseAddress(rest.slice(at + 1)), isTls: /^tls$/i.test(scheme), ...login };
}

function parseAddress(text: string): { host: string; port: number } {
  const [, host, port = '4222'] = ADDRESS.exec(isIPv6(text) ? `[${text}]` : text) ?? [];
  if (host === undefined || /^\d+$/.test(host)) throw badUrl('it has no host name, or more than a port after it');
  if (Number(port) < 1 || Number(port) > 65_535) throw badUrl('its port is not a number from 1 to 65535');
  try {
    return { host: new URL(`http://${host}`).hostname, port: Number(port) };
  } catch {
    throw badUrl('its host name is ill-formed');
  }
}

function parseLogin(text: string): Login {
  const [, user = '', pass] = /^([^:]*)(?::(.*))?$/s.exec(text) ?? [];
  if (user === '') throw badUrl('there is nothing before its @, or no user name before its password');
  return pass === undefined ? { token: decode(user) } : { user: decode(user), pass: decode(pass) };
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw badUrl('a % in its user name or password is not followed by the two digits of a byte: write % itself as %25');
  }
}

function badUrl(problem: string): BadInputError {
  return new BadInputError(
    `The value of --nats (STELE_NATS) is not the URL of a NATS server: ${problem}. Use one such as nats://127.0.0.1:4222 or tls://user:password@nats-1:4222, or several separated by commas. In a user name or password write % as %25 and a comma as %2C, and a : in a user name as %3A.`,
  );
}
