import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { NatsUnfitError } from '../../common/contract/errors.ts';
import { errorFrom, type Order, type Reply } from './messages.ts';

/** The process that runs a test cluster (`main.ts`), as the test sees it. */
export class ClusterProcess {
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  /** Resolves once the process has ended, and nothing of it is left. */
  readonly #ended: Promise<void>;
  #orders = 0;
  #log = '';

  constructor(members: number, natsServer: string) {
    const directory = join(tmpdir(), `stele-test-${randomUUID()}`);
    // In a group of its own, it survives a signal to all processes of the test.
    this.#child = spawn(process.execPath, [mainFile(), directory, String(members), natsServer], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env: process.env,
      detached: true,
      windowsHide: true,
    });
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#log = (this.#log + text).slice(-2_000);
    });
    this.#child.on('message', (reply: Reply) => this.#waiting.get(reply.id)?.(reply));
    this.#ended = new Promise((resolve) => this.#child.once('exit', resolve).on('error', resolve)).then(() =>
      this.#removeRemains(directory),
    );
  }

  /**
   * Has an order carried out.
   * @returns the URL of the NATS server.
   */
  async order(order: Order): Promise<string> {
    this.#orders += 1;
    const id = this.#orders;
    const replied = new Promise<Reply>((resolve) => this.#waiting.set(id, resolve));
    this.#child.send({ ...order, id }, () => undefined);
    const reply = await Promise.race([replied, this.#ended]);
    this.#waiting.delete(id);
    if (reply === undefined) throw new NatsUnfitError(`The process of the test cluster has ended. ${this.#log}`.trim());
    if ('error' in reply) throw errorFrom(reply.error);
    return reply.url;
  }

  /** Lets the test's process end while this one runs. */
  unref(): void {
    this.#child.unref();
    this.#child.channel?.unref();
    (this.#child.stderr as Socket | null)?.unref();
  }

  async stop(): Promise<void> {
    this.#child.ref();
    if (this.#child.connected) this.#child.disconnect();
    await this.#ended;
  }

  /** A process that was killed has left its server and its files. */
  async #removeRemains(directory: string): Promise<void> {
    const { pid, signalCode } = this.#child;
    try {
      if (pid !== undefined && signalCode !== null) process.kill(-pid, 'SIGKILL');
    } catch {
      // The group is empty.
    }
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Finds the file through the package, because this module may be in a bundle, even outside the project. */
function mainFile(): string {
  const from = (module: string) =>
    join(dirname(createRequire(module).resolve('stele/package.json')), 'dist/testing/cluster/main.js');
  try {
    return from(import.meta.url ?? __filename);
  } catch {
    return from(join(process.cwd(), 'package.json'));
  }
}
