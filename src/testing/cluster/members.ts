import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { decisionsStreamSettings } from '../../common/contract/decisions-stream.ts';
import { NatsUnfitError } from '../../common/contract/errors.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { serialQueue } from '../../common/timing/serial-queue.ts';
import { createNode, initStore, type SteleNode } from '../../node/index.ts';
import { shiftWithMarks } from '../time/members-time.ts';
import { ShiftedGlobals } from '../time/shifted-globals.ts';
import { connectTo } from './connect.ts';
import { type NatsServer, startNatsServer } from './nats-server.ts';

/** No other cluster uses the server, and a test need not wait for requests that it has given up. */
const SETTINGS = { joinListenMs: 1, drainTimeoutMs: 100 };
const LASTING = { maxReconnectAttempts: -1, ignoreAuthErrorAbort: true };

/** A NATS server in a process of its own, and members in this one. */
export class Members {
  readonly #directory: string;
  readonly #server: NatsServer;
  readonly #ids: readonly string[];
  readonly #running = new Map<string, { readonly node: SteleNode; readonly nats: NatsConnection }>();
  readonly #globals = new ShiftedGlobals();
  /** Changes the running members, one change at a time. */
  readonly #change = serialQueue();
  #stopped: Promise<void> | undefined;

  private constructor(directory: string, server: NatsServer, members: number) {
    this.#directory = directory;
    this.#server = server;
    this.#ids = Array.from({ length: members }, (_, index) => `n${index + 1}`);
    // A member keeps the `Date.now` that it finds at its start.
    this.#globals.shift(0);
  }

  /** @param directory is created, and holds all files. */
  static async start(directory: string, count: number, natsServer: string): Promise<Members> {
    await mkdir(directory, { mode: 0o700 });
    const members = new Members(directory, await startNatsServer(natsServer, directory), count);
    try {
      await members.#found();
      return members;
    } catch (error) {
      await members.stop();
      throw error;
    }
  }

  get url(): string {
    return this.#server.url;
  }

  /** Stops the last members, so that the first one stays if any does. */
  loseMajority(): Promise<void> {
    return this.#change(() => this.#stopMembers(this.#ids.slice(Math.floor(this.#ids.length / 2))));
  }

  restoreMajority(): Promise<void> {
    return this.#change(async () => {
      if (this.#stopped !== undefined) return;
      for (const id of this.#ids) if (!this.#running.has(id)) await this.#startMember(id);
      await Promise.all(Array.from(this.#running.values(), untilServing));
    });
  }

  shiftTime(byMs: number): Promise<void> {
    const statuses = () => Array.from(this.#running.values(), ({ node }) => node.status());
    return this.#change(() =>
      shiftWithMarks({
        shift: () => this.#globals.shift(byMs),
        shiftMonotonic: () => this.#globals.shiftMonotonic(byMs),
        statuses: () => (this.#running.size === this.#ids.length ? statuses() : []),
      }),
    );
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#change(async () => {
      // Without their connections, the members end at once instead of handing over to each other.
      await Promise.all(Array.from(this.#running.values(), ({ nats }) => nats.close()));
      await this.#stopMembers(this.#ids);
      await this.#server.kill();
    });
    return this.#stopped;
  }

  async #found(): Promise<void> {
    const stream = decisionsStreamSettings(subjectsOf(), 1);
    const create = `$JS.API.STREAM.CREATE.${stream.name}`;
    const nats = await connectTo(this.url, LASTING);
    const reply = await nats.request(create, JSON.stringify(stream), { timeout: 30_000 }).finally(() => nats.close());
    const { error } = reply.json<{ error?: { description: string } }>();
    if (error !== undefined)
      throw new NatsUnfitError(`JetStream refused the stream of decisions: ${error.description}.`);
    for (const member of this.#ids)
      await initStore({ dataDir: join(this.#directory, member), member, members: this.#ids });
    await this.restoreMajority();
  }

  async #startMember(id: string): Promise<void> {
    const nats = await connectTo(this.url, LASTING);
    try {
      this.#running.set(id, {
        nats,
        node: await createNode({ nats, dataDir: join(this.#directory, id), settings: SETTINGS }),
      });
    } catch (error) {
      await nats.close();
      throw error;
    }
  }

  async #stopMembers(ids: readonly string[]): Promise<void> {
    const stopping = ids.map(async (id) => {
      const member = this.#running.get(id);
      this.#running.delete(id);
      await member?.node.drain().catch(() => undefined);
      await member?.nats.close();
    });
    await Promise.all(stopping);
  }
}

/** Waits until a member serves, and the server knows its subscriptions. Rejects if the member fails. */
async function untilServing({ node, nats }: { node: SteleNode; nats: NatsConnection }): Promise<void> {
  let unsubscribe = () => {};
  const serving = new Promise<void>((resolve) => {
    unsubscribe = node.subscribe((event) => {
      if (event.type === 'state' && event.state === 'serving') resolve();
    });
  });
  await Promise.race([serving, node.done]).finally(unsubscribe);
  await nats.flush();
}
