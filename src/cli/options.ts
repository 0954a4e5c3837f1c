import { type Command, InvalidArgumentError, Option } from 'commander';
import { firstNotAllowed } from '../common/contract/characters.ts';
import { problemWithDomain } from '../common/contract/decisions-stream.ts';
import { problemWithGroup } from '../common/contract/group.ts';
import { problemWithPrefix } from '../common/contract/names.ts';
import { DEFAULT_PREFIX } from '../common/contract/subjects.ts';
import { STATUS_PATIENCE_MS, STATUS_TIMEOUT_MS } from './admin/cluster/answers.ts';

export const DEFAULT_NATS_PORT = 4222;
/** The number of members of a new cluster of `stele dev`. */
export const DEFAULT_NODES = 3;
/** The time for a read or a write, with all its attempts. */
export const OPERATION_TIMEOUT_MS = 5_000;
/** The longest time that a client command may wait: an hour. */
const TIMEOUT_MS_MAX = 3_600_000;

/** The flags for the connection to NATS. */
export interface NatsFlags {
  readonly nats: string;
  readonly user?: string;
  readonly inboxPrefix?: string;
  readonly creds?: string;
  readonly nkey?: string;
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsFirst?: boolean;
}

/** The flags of every command that uses the service. */
export interface ServiceFlags extends NatsFlags {
  readonly prefix: string;
  /** Only the commands that use the stream of decisions have it. */
  readonly jetstreamDomain?: string;
  readonly json?: true;
}

/** The title of these flags. No flag takes a secret, because a list of processes shows its value. */
const ACCESS =
  'Access to NATS (for a password or token: STELE_NATS_PASSWORD, STELE_NATS_TOKEN, or the URL in STELE_NATS):';

const ONE_PREFIX = new Option('--prefix <prefix>', 'the first part of all subjects')
  .argParser(checked(problemWithPrefix))
  .default(DEFAULT_PREFIX);

export function addServiceFlags(command: Command, prefixOption = ONE_PREFIX): void {
  const accessFlag = (flag: string, description: string) => new Option(flag, description).helpGroup(ACCESS);
  command
    .option(
      '--nats <urls>',
      'the NATS servers, separated by commas; one tls:// URL requires TLS for all',
      `nats://127.0.0.1:${DEFAULT_NATS_PORT}`,
    )
    .addOption(prefixOption)
    .addOption(accessFlag('--user <name>', 'the user; the password is in STELE_NATS_PASSWORD').env('STELE_NATS_USER'))
    .addOption(accessFlag('--creds <file>', 'the credentials file, with a JWT and a seed'))
    .addOption(accessFlag('--nkey <file>', 'the file with the seed of an NKey'))
    .addOption(accessFlag('--tls-ca <file>', 'the CA certificate of the servers; requires TLS'))
    .addOption(accessFlag('--tls-cert <file>', 'the client certificate; requires TLS'))
    .addOption(accessFlag('--tls-key <file>', 'the private key of --tls-cert'))
    .addOption(
      accessFlag('--tls-first', 'start with the TLS handshake, for servers with handshake_first; requires TLS'),
    )
    .addOption(
      accessFlag('--inbox-prefix <subject>', 'the subject prefix for answers (default: _INBOX)').argParser(
        checked(problemWithInboxPrefix),
      ),
    );
}

function problemWithInboxPrefix(prefix: string): string | undefined {
  const isSubject = /^[^\s.*>]+(\.[^\s.*>]+)*$/.test(prefix);
  return isSubject ? undefined : 'It must be a subject without wildcards, such as _INBOX.orders.';
}

export function groupOption(): Option {
  const description = 'the share of the names if there are several groups, such as 2/3: see docs/SCALE.md';
  return new Option('--group <number/count>', description).argParser(checked(problemWithGroup));
}

export function domainOption(): Option {
  const description = 'the JetStream domain of the stream of decisions, if it is across a leaf node';
  return new Option('--jetstream-domain <name>', description).argParser(checked(problemWithDomain));
}

/** Creates the one flag by which an operator accepts that registers may be lost, and be won again. */
export function acceptLossOption(although: string): Option {
  return new Option('--accept-loss', `go on although ${although}`);
}

export function timeoutOption(awaited: string, defaultMs: number): Option {
  return new Option('--timeout <ms>', `the time to wait for ${awaited}, in milliseconds`)
    .default(defaultMs)
    .argParser(wholeNumber(1, TIMEOUT_MS_MAX));
}

/** Creates `--timeout` for a command that asks the members for their status. Without it, the wait adapts. */
export function statusTimeoutOption(): Option {
  const usually = `${STATUS_TIMEOUT_MS}, or up to ${STATUS_PATIENCE_MS} if they are slow`;
  const option = timeoutOption('members to answer', STATUS_TIMEOUT_MS).default(undefined);
  option.description += ` (by default ${usually})`;
  return option;
}

/** Creates a parser for a whole number between two bounds, inclusive. */
export function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const number = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
    if (number >= min && number <= max) return number;
    const wrong = firstNotAllowed(text, /\d/);
    const because = wrong === undefined ? '' : `, but has ${wrong}. Use only digits`;
    throw new InvalidArgumentError(`It must be a whole number from ${min} to ${max}${because}.`);
  };
}

/** Parses the name of a file that a command writes. It refuses `-`, which means standard output to many other tools. */
export function outputFile(path: string): string {
  if (path !== '-') return path;
  throw new InvalidArgumentError('"-" is not standard output here. Name a file; ./- is the one called "-".');
}

/** Like `checked`, for a name or a pattern. It refuses `-`: that is a valid name, but is typed for a standard stream. */
export function checkedName(problemWith: (text: string) => string | undefined): (text: string) => string {
  const dash =
    '"-" is not standard input or output here. Name the registers; only the library and an import take one called "-".';
  return checked((text) => (text === '-' ? dash : problemWith(text)));
}

/** Creates a parser for a text that must be valid. */
export function checked(problemWith: (text: string) => string | undefined): (text: string) => string {
  return (text) => {
    const problem = problemWith(text);
    if (problem !== undefined) throw new InvalidArgumentError(problem);
    return text;
  };
}
