import { setImmediate as turn } from 'node:timers/promises';
import { queryObjects } from 'node:v8';
import { headers } from 'nats';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { type Connection, createRegisters } from '../../src/index.ts';

/** In each of two halves. */
const ROUNDS = 5_000;
/** Far fewer than one a round, and more than comes and goes by itself. */
const KEPT_MAX = 100;

/** How many objects live, once all others have been collected. */
const objects = () => queryObjects(Object, { format: 'count' });

type Hear = NonNullable<NonNullable<Parameters<Connection['subscribe']>[1]>['callback']>;
type Message = Parameters<Hear>[1];

/** A connection over which every register is empty, and whose events can be made. */
class QuietConnection implements Connection {
  readonly heard = new Set<Hear>();
  reads = 0;
  close: () => void = () => undefined;
  readonly #closed = new Promise<void>((resolve) => {
    this.close = resolve;
  });

  async request(subject: string): Promise<Message> {
    await turn();
    this.reads += 1;
    return this.#message(subject, { 'Register-Outcome': 'empty' });
  }

  async requestMany(): Promise<AsyncIterable<Message>> {
    throw new Error('nobody asks for many');
  }

  subscribe(_subject: string, { callback }: { callback?: Hear } = {}) {
    if (callback !== undefined) this.heard.add(callback);
    return { unsubscribe: () => void (callback && this.heard.delete(callback)) };
  }

  async flush(): Promise<void> {}

  status(): AsyncIterable<never> {
    return { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => undefined) }) };
  }

  closed(): Promise<void> {
    return this.#closed;
  }

  /** Tells everybody who listens of a decision. */
  decide(name: string): void {
    const message = this.#message(`register.decided.${name}`, { 'Register-Ballot': '1/n1/1' });
    for (const hear of [...this.heard]) hear(null, message);
  }

  /** Ends all subscriptions with an error. */
  refuse(error: Error): void {
    const nothing = this.#message('', {});
    for (const hear of [...this.heard]) hear(error, nothing);
  }

  #message(subject: string, fields: Record<string, string>): Message {
    const head = headers();
    for (const [key, value] of Object.entries(fields)) head.set(key, value);
    return { subject, data: new Uint8Array(), headers: head, respond: () => false };
  }
}

/** How many more objects live after the second half of the rounds than after the first. */
async function keptBy(round: () => Promise<unknown> | undefined, atOnce = 1): Promise<number> {
  const half = async () => {
    for (let rounds = 0; rounds < ROUNDS; rounds += atOnce) await Promise.all(Array.from({ length: atOnce }, round));
    await turn();
    return objects();
  };
  const before = await half();
  return (await half()) - before;
}

test('a wait that lasts keeps nothing of its looks', async () => {
  const connection = new QuietConnection();
  const aborter = new AbortController();
  const waiting = createRegisters(connection).waitFor('a', { signal: aborter.signal });
  const kept = await keptBy(async () => {
    const { reads } = connection;
    while (connection.reads === reads) {
      connection.decide('a');
      await turn();
    }
  });
  expect(kept).toBeLessThan(KEPT_MAX);
  aborter.abort('enough');
  await expect(waiting).rejects.toBe('enough');
});

test('a watch that lasts keeps nothing of the decisions that its loop has taken', async () => {
  const connection = new QuietConnection();
  const items = createRegisters(connection).watch()[Symbol.asyncIterator]();
  const kept = await keptBy(async () => {
    connection.decide('a');
    await items.next();
  });
  expect(kept).toBeLessThan(KEPT_MAX);
});

test('a connection, registers and a signal that last keep nothing of calls, waits and watches that have ended', async () => {
  const connection = new QuietConnection();
  const registers = createRegisters(connection);
  const { signal } = new AbortController();
  const round = async () => {
    await registers.read('a.b', { signal });
    registers.watch('a', { signal, timeoutMs: 1_000_000 }).stop();
    await registers.waitFor('a', { signal, timeoutMs: 1 }).catch(() => undefined);
    await createRegisters(connection).read('a');
  };
  const kept = await keptBy(round, 10);
  expect(kept).toBeLessThan(KEPT_MAX);
  expect(connection.heard.size).toBe(0);
});

describe('a watch that nobody takes the decisions of leaves no timer, which would keep the process', () => {
  afterEach(() => void vi.restoreAllMocks());

  test.each<[string, (connection: QuietConnection, aborter: AbortController) => void]>([
    ['the connection is closed', (connection) => connection.close()],
    ['its signal is aborted', (_, aborter) => aborter.abort()],
    ['NATS forbids it', (connection) => connection.refuse(new Error('Permissions Violation'))],
  ])('once %s', async (_how, end) => {
    const set = vi.spyOn(globalThis, 'setTimeout');
    const cleared = vi.spyOn(globalThis, 'clearTimeout');
    const connection = new QuietConnection();
    const aborter = new AbortController();
    createRegisters(connection).watch('>', { timeoutMs: 600_000, signal: aborter.signal });
    const timer = set.mock.results[set.mock.calls.findIndex(([, ms]) => ms === 600_000)]?.value;
    expect(timer).toBeDefined();
    end(connection, aborter);
    await turn();
    expect(cleared.mock.calls.flat()).toContain(timer);
    expect(connection.heard.size).toBe(0);
  });
});

test('registers that last keep nothing of mirrors that failed', async () => {
  const connection = new QuietConnection();
  const registers = createRegisters(connection);
  await expect(registers.mirror()).rejects.toThrow();
  expect(await keptBy(() => registers.mirror().catch(() => undefined), 100)).toBeLessThan(KEPT_MAX);
});

test.each([0, -1, Number.NaN])('a watch with room for %d decisions, which would keep none, is refused', (queueMax) => {
  expect(() => createRegisters(new QuietConnection()).watch('>', { queueMax })).toThrow('queueMax must be');
});
