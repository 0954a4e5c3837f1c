import { execFileSync } from 'node:child_process';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { connectClient } from '../../../src/cli/connect/connection.ts';
import { createRegisters, type Registers } from '../../../src/index.ts';
import { exists } from '../../../src/store/files.ts';
import { initStore } from '../../../src/store/init.ts';
import { type Running, startScript } from '../../cli/support.ts';
import { freePort, temporaryDirectory } from '../../support/host.ts';
import { type NatsServer, startNatsServer } from '../../support/nats-server.ts';
import { need } from '../../support/programs.ts';
import { DEPLOYED, makeCertificates } from '../../support/secured-nats.ts';
import { undo } from '../../support/undo.ts';

export const MEMBERS = ['n1', 'n2', 'n3'] as const;
export const OBSERVER = 'observer';

/** The files that all sites share. */
export interface Kit {
  /** The command line of the release under test. */
  readonly main: string;
  readonly directory: string;
}

/** Makes the certificates, and compiles `disk.c`. */
export async function makeKit(main: string): Promise<Kit> {
  need('cc');
  const directory = await temporaryDirectory();
  await cp(join(DEPLOYED, 'certificates.sh'), join(directory, 'certificates.sh'));
  makeCertificates(directory, ...MEMBERS, OBSERVER, 'writer', 'operator');
  const source = join(import.meta.dirname, 'disk.c');
  execFileSync('cc', ['-shared', '-fPIC', '-o', join(directory, 'disk.so'), source, '-ldl']);
  return { main, directory };
}

const urlOf = (port: number) => `tls://127.0.0.1:${port}`;
const freePorts = (length: number) => Promise.all(Array.from({ length }, () => freePort()));

/** Three members as processes, over NATS servers with the shipped settings and roles. It ends with its test. */
export class Site {
  /** The address of each process that Prometheus would scrape. */
  readonly targets = new Map<string, string>();
  /** The command lines of the members that run another release from their next start on. */
  readonly releases = new Map<string, string>();
  /** The port of each NATS server. */
  /** Further flags for the members that start from now on. */
  extraFlags: readonly string[] = [];
  readonly natsPorts: readonly number[];
  readonly #kit: Kit;
  readonly #directory: string;
  readonly #processes = new Map<string, Running>();
  /** The NATS servers that run, by their ports. */
  readonly #nats = new Map<number, NatsServer>();
  #writes = 0;

  private constructor(kit: Kit, directory: string, ports: readonly number[]) {
    this.#kit = kit;
    this.#directory = directory;
    this.natsPorts = ports;
  }

  static async start(kit: Kit, servers = 1): Promise<Site> {
    const site = new Site(kit, await temporaryDirectory(), await freePorts(servers));
    await cp(join(kit.directory, 'certificates'), site.path('certificates'), { recursive: true });
    await site.#configureNats();
    await site.setRoles();
    await site.startNats();
    for (const member of MEMBERS) await initStore({ dataDir: site.path(member), member, members: [...MEMBERS] });
    await site.start(...MEMBERS);
    await site.untilReady(...MEMBERS);
    return site;
  }

  /** Returns the path of a file of the site. The store of a member has its name, and JetStream's is `data/<port>`. */
  path(name: string): string {
    return join(this.#directory, name);
  }

  async startNats(ports = this.natsPorts): Promise<void> {
    for (const port of ports) {
      const options = { cwd: this.#directory, args: ['--config', `${port}.conf`], env: { NATS_NAME: `nats-${port}` } };
      const nats = await startNatsServer({ ...options, port });
      undo.add(() => nats.kill());
      this.#nats.set(port, nats);
    }
  }

  async killNats(ports = this.natsPorts): Promise<void> {
    for (const port of ports) {
      await this.#nats.get(port)?.kill();
      this.#nats.delete(port);
    }
  }

  /** Stops each NATS server in turn, in lame duck mode, and starts it again after a time. */
  async restartNats(awayMs: number): Promise<void> {
    for (const [port, { pid }] of [...this.#nats]) {
      process.kill(pid, 'SIGUSR2');
      await expect.poll(() => exists(`/proc/${pid}`)).toBe(false);
      await sleep(awayMs);
      await this.startNats([port]);
      await this.untilReady(...MEMBERS);
    }
  }

  /** Gives NATS the shipped roles, with a mistake if one is given. */
  async setRoles(mistake?: (roles: string) => string): Promise<void> {
    const shipped = await readFile(join(DEPLOYED, 'roles.conf'), 'utf8');
    const roles = mistake?.(shipped) ?? shipped;
    if (mistake !== undefined) expect(roles, 'the mistake changes the roles').not.toBe(shipped);
    await writeFile(this.path('roles.conf'), roles);
    for (const { pid } of this.#nats.values()) process.kill(pid, 'SIGHUP');
  }

  async start(...ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      const address = this.targets.get(id) ?? `127.0.0.1:${await freePort()}`;
      this.targets.set(id, address);
      const role = id === OBSERVER ? ['--observer'] : [];
      const args = [
        'node',
        '--data',
        this.path(id),
        '--http',
        address,
        ...role,
        ...this.extraFlags,
        ...this.#flagsOf(id),
      ];
      const running = startScript(this.releases.get(id) ?? this.#kit.main, args, {
        LD_PRELOAD: join(this.#kit.directory, 'disk.so'),
        DISK_HUNG: this.path(`${id}.hung`),
        DISK_SLOW: this.path(`${id}.slow`),
        DISK_FULL: this.path(`${id}.full`),
      });
      undo.add(() => running.process.kill('SIGKILL') && running.ended);
      this.#processes.set(id, running);
    }
  }

  signal(id: string, signal: NodeJS.Signals): void {
    this.#processes.get(id)?.process.kill(signal);
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL', ...ids: readonly string[]): Promise<void> {
    for (const id of ids) this.signal(id, signal);
    for (const id of ids) await this.#processes.get(id)?.ended;
  }

  /** Turns a fault of a member's disk on or off: see `disk.c`. */
  async setDisk(id: string, fault: 'hung' | 'full' | 'slow', isOn: boolean): Promise<void> {
    const flag = this.path(`${id}.${fault}`);
    await (isOn ? writeFile(flag, '') : rm(flag));
  }

  /** Returns the log of the latest process of a member. */
  logOf(id: string): string {
    return this.#processes.get(id)?.printed() ?? '';
  }

  /** Fetches a page of a process. Returns undefined if it does not answer within Prometheus' default timeout. */
  async page(id: string, path: string): Promise<string | undefined> {
    // A kept connection may expire unnoticed while `promtool` blocks this process.
    const options = { headers: { connection: 'close' }, signal: AbortSignal.timeout(10_000) };
    const response = fetch(`http://${this.targets.get(id)}${path}`, options);
    return await response.then((answer) => answer.text()).catch(() => undefined);
  }

  async untilReady(...ids: readonly string[]): Promise<void> {
    for (const id of ids) await expect.poll(() => this.page(id, '/readyz'), { interval: 200 }).toMatch(/^ok$/m);
  }

  /** Runs a command as the operator. */
  stele(...args: readonly string[]): Running['ended'] {
    return this.steleOffline(...args, ...this.#flagsOf('operator'), '--inbox-prefix', '_INBOX.operator');
  }

  async untilSucceeds(...args: readonly string[]): Promise<void> {
    await expect.poll(() => this.stele(...args), { interval: 1_000 }).toMatchObject({ code: 0 });
  }

  /** Runs a command that needs no NATS. */
  steleOffline(...args: readonly string[]): Running['ended'] {
    return startScript(this.#kit.main, args).ended;
  }

  /** Gives a client of the role `writer` to a function. The client remembers nothing of earlier ones. */
  async asWriter<Result>(use: (registers: Registers) => Promise<Result>): Promise<Result> {
    const connection = await connectClient({ ...this.#accessOf('writer'), inboxPrefix: '_INBOX.writer' }, 'writer');
    return await use(createRegisters(connection, { timeoutMs: 30_000 })).finally(() => connection.close());
  }

  /** Writes new registers, and expects each write to win. */
  async write(count: number, value: Uint8Array = Buffer.from('value')): Promise<void> {
    const names = Array.from({ length: count }, () => `orders.${++this.#writes}`);
    const results = await this.asWriter((registers) => Promise.all(names.map((name) => registers.write(name, value))));
    expect(new Set(results.map(({ outcome }) => outcome))).toEqual(new Set(['won']));
  }

  /** Writes new registers at a steady pace until some work is done, whatever their outcomes. */
  writeDuring(work: () => Promise<unknown>): Promise<void> {
    return this.asWriter(async (registers) => {
      const timer = setInterval(() => registers.write(`orders.${++this.#writes}`, 'value').catch(() => undefined), 20);
      await work().finally(() => clearInterval(timer));
    });
  }

  /** Adapts the shipped settings to servers that share one machine. */
  async #configureNats(): Promise<void> {
    const shipped = await readFile(join(DEPLOYED, 'server.conf'), 'utf8');
    const routes = await freePorts(this.natsPorts.length);
    for (const [at, port] of this.natsPorts.entries()) {
      const own = shipped
        .replace('0.0.0.0:6222', `127.0.0.1:${routes[at]}`)
        .replace(/routes: .*/, `routes: ${JSON.stringify(routes.map(urlOf))}`)
        .replace('"data"', `"data/${port}"`);
      await writeFile(this.path(`${port}.conf`), routes.length > 1 ? own : own.replace(/^cluster \{.*?^\}/ms, ''));
    }
  }

  #accessOf(user: string) {
    const file = (name: string) => this.path(`certificates/${name}`);
    const nats = this.natsPorts.map(urlOf).join();
    return { nats, tlsCa: file('servers.pem'), tlsCert: file(`${user}.pem`), tlsKey: file(`${user}.key`) };
  }

  #flagsOf(user: string): string[] {
    const { nats, tlsCa, tlsCert, tlsKey } = this.#accessOf(user);
    return ['--nats', nats, '--tls-ca', tlsCa, '--tls-cert', tlsCert, '--tls-key', tlsKey];
  }
}
