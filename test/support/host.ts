import { mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type NatsServer, startNatsServer } from './nats-server.ts';
import { undo, undoAfterFile } from './undo.ts';

/* What tests need of the machine that runs them: servers, directories, ports and processes. */

/** Starts a NATS server that stops after the test. */
export async function natsServer(config = '', port?: number): Promise<NatsServer> {
  const server = await startNatsServer({ config, ...(port === undefined ? {} : { port }) });
  undo.add(() => server.stop());
  return server;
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
