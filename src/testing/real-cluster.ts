import type { NatsConnection } from 'nats';
import type { Connection } from '../client/connection.ts';
import { ClusterProcess } from './cluster/cluster-process.ts';
import { connectTo } from './cluster/connect.ts';
import type { Order } from './cluster/messages.ts';
import { forTests } from './cluster/test-connection.ts';
import type { OwnConnection } from './process/test-process.ts';
import { StoppableClock } from './real-time.ts';
import type { Backend } from './test-registers.ts';

/** How long a message, and an order, keep the process alive for an answer. Under fake timers nothing else does. */
const ANSWER_MS = 10_000;
const ORDER_MS = 120_000;

/** A NATS server and members in processes of their own, and a connection to them. */
export class RealCluster implements Backend {
  readonly ready = Promise.resolve();
  readonly url: string;
  readonly connection: Connection;
  readonly #process: ClusterProcess;
  readonly #nats: NatsConnection;
  readonly #clock = new StoppableClock({ keepsAlive: true });
  #keepingAlive: unknown;
  #stopped: Promise<void> | undefined;

  private constructor(url: string, child: ClusterProcess, nats: NatsConnection) {
    this.url = url;
    this.connection = this.#forTests(nats);
    this.#process = child;
    this.#nats = nats;
    if (runnerWaitsForIdle()) child.unref();
  }

  static async start(members: number, natsServer: string): Promise<RealCluster> {
    const child = new ClusterProcess(members, natsServer);
    try {
      const url = await child.order({ type: 'start' });
      return new RealCluster(url, child, await connectTo(url, { reconnect: false }));
    } catch (error) {
      await child.stop();
      throw error;
    }
  }

  async connect(): Promise<OwnConnection> {
    const nats = await connectTo(this.url, { reconnect: false });
    return { connection: this.#forTests(nats), close: () => nats.close() };
  }

  loseMajority(): Promise<void> {
    return this.#order({ type: 'loseMajority' });
  }

  restoreMajority(): Promise<void> {
    return this.#order({ type: 'restoreMajority' });
  }

  shiftTime(byMs: number): Promise<void> {
    return this.#order({ type: 'shiftTime', byMs });
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#nats
      .close()
      .finally(() => this.#process.stop())
      .finally(() => this.#clock.stop());
    return this.#stopped;
  }

  async #order(order: Order): Promise<void> {
    if (this.#stopped !== undefined) return;
    const keepingAlive = this.#clock.setTimeout(() => undefined, ORDER_MS);
    await this.#process
      .order(order)
      .catch((error: unknown) => this.#stopped ?? Promise.reject(error))
      .finally(() => this.#clock.clearTimeout(keepingAlive));
  }

  #forTests(nats: NatsConnection): Connection {
    const connection = forTests(nats, () => this.#keepAlive());
    if (runnerWaitsForIdle()) connection.unref();
    return connection;
  }

  #keepAlive(): void {
    this.#clock.clearTimeout(this.#keepingAlive);
    this.#keepingAlive = this.#clock.setTimeout(() => undefined, ANSWER_MS);
  }
}

/** Some runners wait until nothing keeps the process alive, and a test that times out never stops its cluster. */
function runnerWaitsForIdle(): boolean {
  return process.env.JEST_WORKER_ID !== undefined || process.env.NODE_TEST_CONTEXT !== undefined;
}
