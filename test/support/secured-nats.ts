import { execFileSync } from 'node:child_process';
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { connectClient } from '../../src/cli/connect/connection.ts';
import type { NatsFlags } from '../../src/cli/options.ts';
import type { Gateways, Region } from './gateways.ts';
import { freePort } from './host.ts';
import { type NatsServer, startNatsServer } from './nats-server.ts';
import { need } from './programs.ts';
import { Undo } from './undo.ts';

export const DEPLOYED = join(import.meta.dirname, '../../deploy/nats');

/** Runs the script of `deploy/nats` in a directory that has it. */
export function makeCertificates(cwd: string, ...users: readonly string[]): void {
  need('openssl');
  execFileSync('sh', ['certificates.sh', ...users], { cwd, stdio: 'pipe' });
}

/** NATS servers that run on the very files of `deploy/nats`, with certificates that its script made. */
export class SecuredNats {
  readonly servers: readonly NatsServer[];
  /** The port for other servers, of each. */
  readonly routePorts: readonly number[];
  readonly #directory: string;
  readonly #undo: Undo;

  private constructor(servers: NatsServer[], routePorts: number[], directory: string, undo: Undo) {
    this.servers = servers;
    this.routePorts = routePorts;
    this.#directory = directory;
    this.#undo = undo;
  }

  static async start(size = 1): Promise<SecuredNats> {
    const undo = new Undo();
    const cwd = await copyDeployed(undo);
    const routePorts = await Promise.all(Array.from({ length: size }, freePort));
    const config = await readFile(join(cwd, 'server.conf'), 'utf8');
    const servers: NatsServer[] = [];
    for (const [index, port] of routePorts.entries()) {
      const name = `nats-${index + 1}`;
      // In production each has a directory of its own.
      const own = addressesHere(config, port, routePorts).replace('store_dir: "data"', `store_dir: "${name}"`);
      await writeFile(join(cwd, `${name}.conf`), own);
      const server = await startNatsServer({ cwd, args: ['--config', `${name}.conf`], env: { NATS_NAME: name } });
      undo.add(() => server.stop());
      servers.push(server);
    }
    return new SecuredNats(servers, routePorts, cwd, undo);
  }

  /** Starts the servers of `deploy/nats/regions`, each in a directory of its own. Only their addresses are changed. */
  static async startRegions(gateways: Gateways): Promise<SecuredNats> {
    const undo = new Undo();
    const directory = await copyDeployed(undo);
    const routePorts = await Promise.all(gateways.serversIn('east').map(freePort));
    const files = await readdir(directory);
    const servers: NatsServer[] = [];
    for (const [index, region] of gateways.layout.entries()) {
      const name = `nats-${index + 1}`;
      const cwd = join(directory, name);
      for (const file of files) await cp(join(directory, file), join(cwd, file), { recursive: true });
      await edit(join(cwd, 'regions/east.conf'), (text) => addressesHere(text, routePorts[index] ?? 0, routePorts));
      await edit(join(cwd, 'regions/gateways.conf'), (text) => gatewaysHere(text, gateways, index));
      const args = ['--config', `regions/${region}.conf`, '--log', 'nats.log'];
      const server = await startNatsServer({ cwd, args, env: { NATS_NAME: name } });
      gateways.admit(index, server.pid);
      undo.add(() => server.stop());
      servers.push(server);
    }
    return new SecuredNats(servers, routePorts, directory, undo);
  }

  /** Returns what the servers of regions have logged. */
  async logs(): Promise<string> {
    const files = this.servers.map((_, index) => join(this.#directory, `nats-${index + 1}`, 'nats.log'));
    return (await Promise.all(files.map((file) => readFile(file, 'utf8')))).join('');
  }

  /** Gives the path of a certificate or key. */
  path(file: string): string {
    return join(this.#directory, 'certificates', file);
  }

  /** Makes a certificate for another user of the same authority. */
  issue(user: string): void {
    makeCertificates(this.#directory, user);
  }

  /** Takes the role of a user away while the servers run. */
  async revoke(user: string): Promise<void> {
    const file = join(this.#directory, 'roles.conf');
    const roles = await readFile(file, 'utf8');
    const without = roles.replace(new RegExp(`^    \\{\\n      user: "CN=${user}"\\n.*?^    \\}\\n`, 'ms'), '');
    if (without === roles) throw new Error(`${user} has no role`);
    await writeFile(file, without);
    for (const { pid } of this.servers) process.kill(pid, 'SIGHUP');
  }

  /** Gives the flags with which a user connects to one of the servers. */
  flagsOf(user: string, server = 0): NatsFlags {
    return {
      nats: `tls://localhost:${this.servers[server]?.port}`,
      tlsCa: this.path('servers.pem'),
      tlsCert: this.path(`${user}.pem`),
      tlsKey: this.path(`${user}.key`),
      inboxPrefix: `_INBOX.${user}`,
    };
  }

  async connect(user: string, server = 0): Promise<NatsConnection> {
    const connection = await connectClient(this.flagsOf(user, server), user);
    this.#undo.add(() => connection.close());
    return connection;
  }

  stop(): Promise<void> {
    return this.#undo.all();
  }
}

/** Copies `deploy/nats` to a temporary directory, and makes certificates there. */
async function copyDeployed(undo: Undo): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'stele-secured-'));
  undo.add(() => rm(directory, { recursive: true, force: true }));
  await cp(DEPLOYED, directory, { recursive: true, filter: (path) => !/(certificates|data)$/.test(path) });
  makeCertificates(directory);
  return directory;
}

async function edit(file: string, change: (text: string) => string): Promise<void> {
  await writeFile(file, change(await readFile(file, 'utf8')));
}

/** Puts the wires between regions in place of the addresses of five machines. */
function gatewaysHere(config: string, gateways: Gateways, server: number): string {
  const changed = config
    .replace('listen: "0.0.0.0:7222"', gateways.listenerOf(server))
    .replace(/(?<=name: (\w+), urls: )\[.*\]/g, (_, region: Region) => gateways.urlsOf(region, 'tls'));
  if (/:7222"/.test(changed)) throw new Error('gateways.conf has addresses that this test does not know');
  return changed;
}

/** Puts the ports of this machine in place of the addresses of three machines. */
function addressesHere(config: string, port: number, routePorts: readonly number[]): string {
  const routes = routePorts.map((routePort) => `"tls://localhost:${routePort}"`).join();
  const changed = config.replace('0.0.0.0:6222', `localhost:${port}`).replace(/(?<=routes: \[).*(?=\])/, routes);
  if (changed.includes('6222')) throw new Error('server.conf has addresses that this test does not know');
  return changed;
}
