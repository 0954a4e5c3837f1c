import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MAIN, nodeArguments } from '../support/command.ts';
import { type NatsServer, startNatsServer } from '../support/nats-server.ts';
import { undo, undoAfterFile } from '../support/undo.ts';

/** Starts a NATS server that stops after the test. */
export async function natsServer(config = '', port?: number): Promise<NatsServer> {
  const server = await startNatsServer({ config, ...(port === undefined ? {} : { port }) });
  undo.add(() => server.stop());
  return server;
}

interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly bytes: Buffer;
  readonly stdout: string;
  readonly stderr: string;
}

/** A running `stele` command. */
export interface Running {
  readonly process: ChildProcess;
  readonly pid: number;
  readonly ended: Promise<Ended>;
  /** Returns the text that it has printed so far, on both streams. */
  printed(): string;
  /** Resolves with the match once it has printed such a text. Rejects if it ends before. */
  untilPrinted(pattern: RegExp): Promise<RegExpExecArray>;
}

/** Starts the command line as a user would, without the caller's own STELE_ variables. */
export function start(args: readonly string[], environment: Record<string, string> = {}): Running {
  return startScript(MAIN, args, environment);
}

/** Starts a file, TypeScript or JavaScript. */
export function startScript(
  file: string,
  args: readonly string[] = [],
  environment: Record<string, string> = {},
  node = process.execPath,
): Running {
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('STELE_'));
  const child = spawn(node, [...nodeArguments(file), ...args], {
    env: { ...Object.fromEntries(inherited), ...environment },
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  const out: Buffer[] = [];
  const err: Buffer[] = [];
  const all: Buffer[] = [];
  const watchers = new Set<() => void>();
  const collect = (into: Buffer[]) => (chunk: Buffer) => {
    into.push(chunk);
    all.push(chunk);
    for (const watcher of watchers) watcher();
  };
  child.stdout.on('data', collect(out));
  child.stderr.on('data', collect(err));
  const printed = () => Buffer.concat(all).toString();
  const ended = new Promise<Ended>((resolve) => {
    child.once('close', (code, signal) => {
      const bytes = Buffer.concat(out);
      resolve({ code, signal, bytes, stdout: bytes.toString(), stderr: Buffer.concat(err).toString() });
    });
  });
  return {
    process: child,
    pid: child.pid ?? Number.NaN,
    ended,
    printed,
    untilPrinted: (pattern) =>
      new Promise((resolve, reject) => {
        const look = () => {
          const match = pattern.exec(printed());
          if (match === null) return;
          watchers.delete(look);
          resolve(match);
        };
        watchers.add(look);
        void ended.then(() => reject(new Error(`It ended without printing ${pattern}, but: ${printed()}`)));
        look();
      }),
  };
}

/** Makes the clock of a process run thirty times as fast: a member retries for up to a minute before it gives up. */
export const FAST_CLOCK = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(
    'const now = performance.now.bind(performance); performance.now = () => 30 * now();',
  )}`,
};

/** Runs a command to its end. */
export function run(args: readonly string[], given: { input?: Uint8Array; env?: Record<string, string> } = {}) {
  const running = start(args, given.env);
  running.process.stdin?.end(given.input);
  return running.ended;
}

/** Makes a directory that is deleted after the tests of the file. */
export async function temporaryDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'stele-cli-'));
  undoAfterFile.add(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

/** Each worker has its own ports, below those that the system hands out to servers and connections (from 32768 on). */
const PORTS_PER_WORKER = 1_000;
const FIRST_PORT = 10_000 + (Number(process.env.VITEST_POOL_ID ?? 0) % 20) * PORTS_PER_WORKER;
/** Two runs of the tests on one machine begin far apart, even if their process ids are close. */
let portsTaken = process.pid * 381;

/** Finds a port that nothing listens on now, and that no other test gets meanwhile. */
export async function freePort(): Promise<number> {
  for (;;) {
    portsTaken += 1;
    const port = FIRST_PORT + (portsTaken % PORTS_PER_WORKER);
    if (!(await listens(port))) return port;
  }
}

export function listens(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Resolves once the condition holds; the test's own time limit bounds the wait. */
export async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await condition())) await new Promise((resolve) => setTimeout(resolve, 50));
}
