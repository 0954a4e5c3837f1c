import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { Gateways } from '../../support/gateways.ts';
import { freePort } from '../../support/host.ts';
import { type NatsServer, startNatsServer } from '../../support/nats-server.ts';

/** Whom members log in as; everybody else needs nothing. */
export const MEMBER_USER = 'member';
export const RIGHT_PASSWORD = 'right';

function usersOf(memberPassword: string): string {
  const users = `{ user: anyone, password: anyone }, { user: ${MEMBER_USER}, password: ${memberPassword} }`;
  return `no_auth_user: anyone\nauthorization { users = [ ${users} ] }\n`;
}

/** One NATS server, a cluster of them, or several regions, each server of which can be killed, stopped and started. */
export class NatsServers {
  readonly ports: readonly number[];
  /** The links between the regions. Undefined if all servers are in one. */
  readonly gateways: Gateways | undefined;
  /** The number of times that a server was killed. */
  kills = 0;
  readonly #routes: readonly number[];
  readonly #directory: string;
  readonly #servers: (NatsServer | undefined)[];
  readonly #turns: Promise<void>[] = [];
  #memberPassword = RIGHT_PASSWORD;

  private constructor(ports: readonly number[], routes: readonly number[], directory: string, gateways?: Gateways) {
    this.ports = ports;
    this.gateways = gateways;
    this.#routes = routes;
    this.#directory = directory;
    this.#servers = ports.map(() => undefined);
  }

  /** @param directory where JetStream keeps what it stores, through all restarts. */
  static async start(count: number, directory: string, gateways?: Gateways): Promise<NatsServers> {
    const servers = new NatsServers(await freePorts(count), await freePorts(count), directory, gateways);
    for (let index = 0; index < count; index += 1) await servers.start(index);
    return servers;
  }

  get urls(): string[] {
    return this.ports.map((port) => `nats://127.0.0.1:${port}`);
  }

  /** The servers with JetStream: all, or those of the first region. */
  get withJetStream(): number[] {
    return this.gateways?.serversIn('east') ?? [...this.ports.keys()];
  }

  isUp(index: number): boolean {
    return this.#servers[index] !== undefined;
  }

  /** @param more lines of its configuration file, beside the users. */
  start(index: number, more = ''): Promise<void> {
    return this.#inTurn(index, () => this.#start(index, more));
  }

  /** Lets the faults that start, reload and kill one server take turns. */
  #inTurn(index: number, work: () => Promise<void>): Promise<void> {
    const turn = (this.#turns[index] ?? Promise.resolve()).then(work);
    this.#turns[index] = turn.catch(() => undefined);
    return turn;
  }

  async #start(index: number, more = ''): Promise<void> {
    const port = this.ports[index];
    if (port === undefined || this.isUp(index)) return;
    const server = await startNatsServer({ port, config: `${this.#configOf(index)}\n${more}` });
    this.#servers[index] = server;
    this.gateways?.admit(index, server.pid);
  }

  /** What members must log in with, on servers that start later too. */
  async setMemberPassword(password: string): Promise<void> {
    if (password === this.#memberPassword) return;
    this.#memberPassword = password;
    await Promise.all(this.ports.map((_, index) => this.#inTurn(index, () => this.#reconfigure(index))));
  }

  async #reconfigure(index: number): Promise<void> {
    const server = this.#servers[index];
    if (server === undefined) return;
    if (this.ports.length === 1 || routesAfterReload()) return await server.reload(this.#configOf(index));
    if (this.withJetStream.includes(index)) this.kills += 1;
    await this.#kill(index);
    await this.#start(index);
  }

  kill(index: number): Promise<void> {
    this.kills += 1;
    return this.#inTurn(index, () => this.#kill(index));
  }

  async #kill(index: number): Promise<void> {
    const server = this.#servers[index];
    this.#servers[index] = undefined;
    await server?.kill();
  }

  signal(index: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    const server = this.#servers[index];
    if (server !== undefined) process.kill(server.pid, signal);
  }

  async stop(): Promise<void> {
    await Promise.all(this.ports.map((_, index) => this.kill(index)));
  }

  #configOf(index: number): string {
    const storeDir = join(this.#directory, `jetstream-${index + 1}`);
    const jetStream = this.withJetStream.includes(index) ? `jetstream { store_dir: "${storeDir}" }\n` : '';
    const gateway = this.gateways?.configOf(index) ?? '';
    return `${usersOf(this.#memberPassword)}\nserver_name: nats${index + 1}\n${jetStream}${gateway}${this.#clusterOf(index)}`;
  }

  /** Flags would be shorter, but a server that has its cluster from flags refuses every reload. */
  #clusterOf(index: number): string {
    const cluster = this.withJetStream;
    if (cluster.length === 1 || !cluster.includes(index)) return '';
    const others = cluster.flatMap((other) => (other === index ? [] : `nats://127.0.0.1:${this.#routes[other]}`));
    // Not advertised: a client that learned of a server's own address would go there without its wire.
    return `cluster {
      name: ${this.gateways?.layout[index] ?? 'torture'}
      listen: "127.0.0.1:${this.#routes[index]}"
      routes: ${JSON.stringify(others)}
      no_advertise: true
      connect_retries: 1000
    }`;
  }
}

/** After a reload, 2.9.10 hides subscriptions from other servers, and loses a far JetStream: see docs/REGIONS.md. */
function routesAfterReload(): boolean {
  return !execFileSync('nats-server', ['--version'], { encoding: 'utf8' }).includes('v2.9.');
}

/** Finds ports that no outgoing connection takes while their server is down. */
async function freePorts(count: number): Promise<number[]> {
  return await Promise.all(Array.from({ length: count }, freePort));
}
