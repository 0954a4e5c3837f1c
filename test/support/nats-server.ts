import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

export interface NatsServerOptions {
  /** A free port unless given: give the old one to start a server anew where another was. */
  readonly port?: number;
  /** The text of a configuration file. */
  readonly config?: string;
  /** More arguments of the command line. */
  readonly args?: readonly string[];
  /** The directory that the paths in its configuration start from. */
  readonly cwd?: string;
  /** Variables that its configuration refers to. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface NatsServer {
  readonly url: string;
  readonly port: number;
  readonly pid: number;
  /** Where browsers connect, if the configuration has a `websocket` block. */
  readonly websocketUrl: string | undefined;
  /** Gives a server that was started with a configuration another one, and waits until it has read that. */
  reload(config: string): Promise<void>;
  /** Asks it to end, and waits until it has. */
  stop(): Promise<void>;
  /** Ends it at once (SIGKILL), and waits until it has ended. */
  kill(): Promise<void>;
}

const PORTS_FILE = /"(?:nats|tls)":\s*\[\s*"(?:nats|tls):\/\/[^"]*:(\d+)"/;
const WEBSOCKET = /"(wss?:\/\/[^"]+)"/;

/** Starts a real nats-server on loopback, and waits until it accepts connections. Whoever starts it stops it. */
export async function startNatsServer({
  port,
  config,
  args = [],
  cwd,
  env,
}: NatsServerOptions = {}): Promise<NatsServer> {
  const dir = await mkdtemp(join(tmpdir(), 'stele-nats-'));
  const configFile = join(dir, 'nats.conf');
  if (config !== undefined) await writeFile(configFile, config);
  // A server that picks its own port, and says which in a file, cannot meet another one there.
  const where = ['--addr', '127.0.0.1', '--port', String(port ?? -1), '--ports_file_dir', dir];
  const child = spawn('nats-server', [...where, ...(config === undefined ? [] : ['--config', configFile]), ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    cwd,
    env: { ...process.env, ...env },
  });
  const killWithTests = () => child.kill('SIGKILL');
  process.once('exit', killWithTests);
  const end = async (signal: NodeJS.Signals) => {
    if (isRunning(child)) {
      const ended = once(child, 'exit');
      child.kill(signal);
      await ended;
    }
    process.off('exit', killWithTests);
    await rm(dir, { recursive: true, force: true });
  };
  try {
    const ports = await portsFile(child, dir);
    const bound = Number(PORTS_FILE.exec(ports)?.[1]);
    return {
      url: `nats://127.0.0.1:${bound}`,
      port: bound,
      pid: child.pid ?? 0,
      websocketUrl: WEBSOCKET.exec(ports)?.[1],
      reload: async (next) => {
        // Whole or not at all: the server may read it at any moment, and another reload may be under way.
        const draft = `${configFile}.${randomUUID()}`;
        await writeFile(draft, next);
        await rename(draft, configFile);
        child.kill('SIGHUP');
        await reloaded(child);
      },
      stop: () => end('SIGTERM'),
      kill: () => end('SIGKILL'),
    };
  } catch (error) {
    await end('SIGKILL');
    throw error;
  }
}

/** The server writes its ports file once it listens. */
async function portsFile(child: ChildProcess, dir: string): Promise<string> {
  let said = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-4_000);
  });
  let failure: Error | undefined;
  child.once('error', (error) => {
    failure = error;
  });
  for (let tries = 0; tries < 1_000; tries += 1) {
    if (failure !== undefined) throw new Error(`nats-server could not be started: ${failure.message}`);
    if (child.exitCode !== null) throw new Error(`nats-server ended as it started:\n${said}`);
    const text = await readFile(join(dir, `nats-server_${child.pid}.ports`), 'utf8').catch(() => '');
    if (PORTS_FILE.test(text)) return text;
    await sleep(10);
  }
  throw new Error(`nats-server did not listen within ten seconds:\n${said}`);
}

/** Waits until the server logs the end of a reload, or has ended. Throws if it has refused the reload. */
async function reloaded(child: ChildProcess): Promise<void> {
  let said = '';
  const hear = (text: string) => {
    said += text;
  };
  child.stderr?.on('data', hear);
  while (isRunning(child) && !/reload(ed)? server configuration/i.test(said)) await sleep(10);
  child.stderr?.off('data', hear);
  const [refusal] = /Failed to reload.*/.exec(said) ?? [];
  if (refusal !== undefined) throw new Error(refusal);
}

function isRunning(child: ChildProcess): boolean {
  return child.pid !== undefined && child.exitCode === null && child.signalCode === null;
}
