import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { connect, type NatsConnection } from 'nats';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import type { MemberStatus } from '../../src/common/contract/status.ts';
import { initStore } from '../../src/store/init.ts';
import { MAIN } from './command.ts';
import { startNatsServer } from './nats-server.ts';

const READY_TIMEOUT_MS = 60_000;
/** A member waits a minute for a store that another process has open. */
const EXIT_TIMEOUT_MS = 90_000;

export interface MemberProcess {
  readonly id: string;
  readonly pid: number;
  /** Resolves with the exit code, or with the signal that ended it. */
  readonly exit: Promise<number | NodeJS.Signals | null>;
  /** What it has logged so far. */
  readonly log: () => string;
  readonly signal: (signal: NodeJS.Signals) => void;
}

/** Members as processes of their own, over one NATS server. */
export interface Cluster {
  /** The URL of the NATS server. */
  readonly url: string;
  readonly members: readonly string[];
  /** For this test's own questions. */
  readonly connection: NatsConnection;
  readonly dataDir: (id: string) => string;
  /** Starts a member on its directory, or on another one, with this release or the command line of another one. */
  readonly start: (id: string, dataDir?: string, flags?: readonly string[], main?: string) => MemberProcess;
  readonly process: (id: string) => MemberProcess;
  /** Kills a member with -9 and waits until it is gone. */
  readonly kill: (id: string) => Promise<void>;
  /** Waits until all of these members, or all there are, serve. */
  readonly ready: (ids?: readonly string[]) => Promise<MemberStatus[]>;
  /** Kills the NATS server, and starts another one on its port, with the same configuration. */
  readonly restartNats: (whileDown?: () => Promise<void>) => Promise<void>;
  /** Gives the NATS server another configuration. */
  readonly reloadNats: (config: string) => Promise<void>;
  readonly stop: () => Promise<void>;
}

export interface ClusterOptions {
  readonly members?: readonly string[];
  /** The configuration of the NATS server. */
  readonly config?: string;
  /** What members log in with, as a URL has it: `user:password`. The test's own questions are asked as `admin:admin`. */
  readonly credentials?: string;
  /** The command line of the release that makes the stores, and runs them at first. */
  readonly main?: string;
}

export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const { members = ['n1', 'n2', 'n3'], config, credentials, main } = options;
  const directory = await mkdtemp(join(tmpdir(), 'stele-cluster-'));
  let nats = await startNatsServer(config === undefined ? {} : { config });
  const admin = credentials === undefined ? {} : { user: 'admin', pass: 'admin' };
  const lasting = { maxReconnectAttempts: -1, reconnectTimeWait: 200 };
  const connection = await connect({ servers: nats.url, ...lasting, ...admin });
  const memberUrl = () => (credentials === undefined ? nats.url : nats.url.replace('//', `//${credentials}@`));
  const processes = new Map<string, MemberProcess>();
  const started: MemberProcess[] = [];
  const dataDir = (id: string) => join(directory, id);
  const processOf = (id: string) => {
    const found = processes.get(id);
    if (found === undefined) throw new Error(`member ${id} was never started`);
    return found;
  };
  const start = (id: string, from = dataDir(id), flags: readonly string[] = [], by = MAIN) => {
    const member = startMember(id, from, memberUrl(), flags, by);
    processes.set(id, member);
    started.push(member);
    return member;
  };
  const cluster: Cluster = {
    url: nats.url,
    members,
    connection,
    dataDir,
    start,
    process: processOf,
    kill: async (id) => {
      processOf(id).signal('SIGKILL');
      await processOf(id).exit;
    },
    ready: (ids = members) => untilServing(connection, ids, () => started.map(({ log }) => log()).join('\n')),
    restartNats: async (whileDown) => {
      const { port } = nats;
      await nats.kill();
      await whileDown?.();
      nats = await startNatsServer({ port, ...(config === undefined ? {} : { config }) });
    },
    reloadNats: (next) => nats.reload(next),
    stop: async () => {
      for (const { signal } of started) signal('SIGKILL');
      await Promise.all(started.map(({ exit }) => exit));
      await connection.close();
      await nats.stop();
      await rm(directory, { recursive: true, force: true });
    },
  };
  for (const member of members) {
    if (main === undefined) await initStore({ dataDir: dataDir(member), member, members });
    else await initStoreBy(main, dataDir(member), member, members);
  }
  for (const member of members) start(member, undefined, undefined, main);
  return cluster;
}

/** Makes a store by the command line of another release. */
export async function initStoreBy(
  main: string,
  dataDir: string,
  id: string,
  members: readonly string[],
): Promise<void> {
  const args = [main, 'init', '--data', dataDir, '--id', id, '--members', members.join()];
  await promisify(execFile)(process.execPath, args);
}

/** Waits for a process to leave by itself. */
export async function exitOf({ id, exit, log }: MemberProcess): Promise<number | NodeJS.Signals | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`member ${id} did not leave; it said:\n${log()}`)), EXIT_TIMEOUT_MS);
  });
  return await Promise.race([exit, late]).finally(() => clearTimeout(timer));
}

/** Starts a member as a process. Whoever starts it ends it. */
export function startMember(
  id: string,
  dataDir: string,
  url: string,
  flags: readonly string[],
  main: string,
): MemberProcess {
  const args = [main, 'node', '--data', dataDir, '--nats', url, '--log-format', 'json', ...flags];
  const child: ChildProcess = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk: Buffer) => (output += chunk));
  return {
    id,
    pid: child.pid ?? Number.NaN,
    exit: once(child, 'exit').then(([code, signal]) => code ?? signal),
    log: () => output,
    signal: (signal) => child.kill(signal),
  };
}

async function untilServing(
  connection: NatsConnection,
  ids: readonly string[],
  logs: () => string,
): Promise<MemberStatus[]> {
  const startMs = Date.now();
  let statuses: MemberStatus[] = [];
  for (let waitedMs = 0; waitedMs < READY_TIMEOUT_MS; waitedMs = Date.now() - startMs) {
    // All must answer the same request, so a slow machine gets more and more time for it.
    statuses = await gatherStatus(connection, Math.max(300, waitedMs / 8));
    const serving = statuses.filter(({ member, state }) => ids.includes(member) && state === 'serving');
    if (serving.length === ids.length) return serving;
    // While no member listens, NATS answers at once. Without a pause, this would take the processor from them.
    await sleep(20);
  }
  const last = JSON.stringify(statuses);
  throw new Error(`${ids.join(', ')} did not serve in time. The last answers: ${last}. The members said:\n${logs()}`);
}
