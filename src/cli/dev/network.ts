import { readFile, writeFile } from 'node:fs/promises';
import { delimiter, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SteleError } from '../../common/contract/errors.ts';
import { install, mayInstall, runs } from './apt.ts';

/** Directories with installed servers that the PATH of a user may lack. */
const MORE_PLACES = ['/usr/sbin', '/usr/local/sbin', '/usr/local/bin', '/opt/homebrew/bin'];

const HOW_TO_GET_IT =
  'There is no nats-server on this machine. Install it with `sudo apt-get install nats-server` (Debian, Ubuntu), `brew install nats-server` (macOS) or `choco install nats-server` (Windows), or get it from https://github.com/nats-io/nats-server/releases. Or run one with `docker run -p 4222:4222 nats`, and start the members with `stele node`.';

/** The package starts its own server, on the port of `stele dev`. */
const DISABLE_SERVICE = 'if [ -d /run/systemd/system ]; then systemctl disable --now nats-server; fi';

/** The error if `nats-server` is missing and could not be installed. */
class NatsServerMissingError extends SteleError {
  readonly code = 'STELE_NATS_SERVER_MISSING';
}

/**
 * Checks that this process can run `nats-server`. Installs a missing one with `apt-get` if `mayInstall` allows it.
 * @param tell receives a sentence before the installation.
 * @param signal ends the wait for the user's answer.
 * @throws NatsServerMissingError with instructions.
 */
export async function ensureNatsServer(tell: (sentence: string) => void, signal?: AbortSignal): Promise<void> {
  process.env.PATH = [process.env.PATH ?? '/usr/bin', ...MORE_PLACES].join(delimiter);
  if (runs('nats-server', '--version')) return;
  if (!(await mayInstall(['nats-server'], signal))) throw new NatsServerMissingError(HOW_TO_GET_IT);
  tell('There is no nats-server on this machine yet. Installing it with apt-get, without the service of its package.');
  install(['nats-server'], DISABLE_SERVICE);
  if (runs('nats-server', '--version')) return;
  throw new NatsServerMissingError(`apt-get could not install nats-server. ${HOW_TO_GET_IT}`);
}

const SHARED = fileURLToPath(new URL('../../../nats-server.conf', import.meta.url));
/** The user of clients without a name. No member can have this id. */
const ANYONE = '+anyone';

/**
 * The users of the NATS server: one for each member, so that a member can be cut off. The server then closes its
 * connection, and accepts it again later. The passwords are not secret, because anybody on this machine may connect
 * without one.
 */
export class Network {
  readonly #directory: string;
  readonly #members = new Set<string>();
  readonly #cutOff = new Set<string>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  get cutOff(): readonly string[] {
    return [...this.#cutOff];
  }

  /** The flags of the NATS server. */
  get flags(): readonly string[] {
    return ['--config', join(this.#directory, 'nats-server.conf'), '--pid', join(this.#directory, 'nats-server.pid')];
  }

  /** Returns the URL for the connection of a member. */
  urlFor(member: string, url: string): string {
    return url.replace('://', `://${member}:${member}@`);
  }

  /** Admits members. The first ones are admitted before the server starts; later ones cause a reload. */
  async admit(members: readonly string[]): Promise<void> {
    const isFirst = this.#members.size === 0;
    const isKnown = members.every((member) => this.#members.has(member));
    for (const member of members) this.#members.add(member);
    if (isFirst) await this.#write();
    else if (!isKnown) await this.#apply();
  }

  async cut(member: string): Promise<void> {
    this.#cutOff.add(member);
    await this.#apply();
  }

  async heal(member: string): Promise<void> {
    this.#cutOff.delete(member);
    await this.#apply();
  }

  /** Makes the server reload its configuration. A stopped one reads it when it starts. */
  async #apply(): Promise<void> {
    await this.#write();
    try {
      tellToReload(Number(await readFile(join(this.#directory, 'nats-server.pid'), 'utf8')));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOENT' && code !== 'ESRCH') throw error;
    }
  }

  async #write(): Promise<void> {
    const users = [ANYONE, ...this.#members].filter((user) => !this.#cutOff.has(user));
    const lines = users.map((user) => `    { user: "${user}", password: "${user}" }`);
    const config = `# Written by "stele dev".
include "${relative(this.#directory, SHARED)}"
no_auth_user: "${ANYONE}"
authorization {
  users: [
${lines.join('\n')}
  ]
}
`;
    await writeFile(join(this.#directory, 'nats-server.conf'), config, { mode: 0o600 });
  }
}

function tellToReload(pid: number): void {
  try {
    process.kill(pid, 'SIGHUP');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSYS') throw error;
    // Windows cannot send the signal for a reload. A server that ends is started again.
    process.kill(pid, 'SIGTERM');
  }
}
