import { getEventListeners } from 'node:events';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type NatsConnection } from 'nats';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { createRegisters, type RegisterClient, type WatchedDecision } from '../../src/index.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { undo } from '../support/undo.ts';
import { openWire } from '../support/wire.ts';
import { LOOP_KINDS, type Stock } from './loop-kinds.ts';

/* The section "Loops" of docs/API.md, over everything that iterates. */

let jetStream: Awaited<ReturnType<typeof jetStreamConfig>>;
let world: ServiceWorld;
let connection: NatsConnection;
let registers: RegisterClient;
let controller: AbortController;
/** The consumers of earlier tests. A closed connection cannot delete its own. */
let earlierConsumers: readonly string[];
beforeAll(async () => {
  jetStream = await jetStreamConfig();
  world = await startServiceWorld({ config: jetStream.config });
  world.member.listedMax = 100;
  await createDecisionsStream(world.client);
});
afterAll(async () => {
  await world?.close();
  await jetStream?.remove();
});
beforeEach(async () => {
  world.member.decisions.clear();
  const own = await connect({ servers: world.server.url });
  undo.add(() => own.close());
  connection = own;
  registers = createRegisters(connection, { timeoutMs: 60_000, tryTimeoutMs: 30_000 });
  controller = new AbortController();
  earlierConsumers = await consumers();
});

async function consumers(): Promise<readonly string[]> {
  return ((await askJetStream(world.client, 'CONSUMER.NAMES.register_decided')).consumers as string[] | null) ?? [];
}

const REASON = new Error('enough');
const LARGE = 'x'.repeat(60_000);

let stocks = 0;
function stockOf(count: number, text = 'small'): Stock {
  stocks += 1;
  const scope = `scope-${stocks}`;
  return { scope, names: Array.from({ length: count }, (_, index) => `${scope}.${index}`), value: [text] };
}

/** Runs a loop, and returns how many items it got and what it threw. `onItem` returns true to leave it. */
async function run(items: AsyncIterable<object>, onItem: (count: number, item: object) => unknown = () => false) {
  let count = 0;
  try {
    for await (const item of items) {
      count += 1;
      if ((await onItem(count, item)) === true) break;
    }
    return { count };
  } catch (error) {
    return { count, error };
  }
}

const isGap = (_: number, item: object) => Reflect.get(item, 'type') === 'gap';

/** Waits until the connection has sent and received nothing for a while. */
async function untilQuiet(): Promise<void> {
  for (let before = ''; before !== JSON.stringify(connection.stats()); await sleep(100)) {
    await connection.flush();
    before = JSON.stringify(connection.stats());
  }
}

/** Checks that a loop that has ended sends no more, and has left no subscription, consumer or listener behind. */
async function expectNothingLeft({ scope }: Stock): Promise<void> {
  const sent = connection.stats().outMsgs;
  await untilQuiet();
  // A durable stays, and gives back the messages that were on their way to it.
  const others = async () => (await consumers()).filter((name) => name !== scope && !earlierConsumers.includes(name));
  await expect.poll(others).toEqual([]);
  if (!(await consumers()).includes(scope)) expect(connection.stats().outMsgs).toBe(sent);
  const { subscriptions } = Reflect.get(connection, 'protocol') as { subscriptions: { size(): number; mux: unknown } };
  // The inbox of all requests stays.
  await expect.poll(() => subscriptions.size()).toBe(subscriptions.mux ? 1 : 0);
  expect(getEventListeners(controller.signal, 'abort')).toEqual([]);
}

/** Reads some items through a stream of Node, and destroys that while it waits for the next one. */
async function destroyAfter(count: number, items: AsyncIterable<object>, error: Error | undefined): Promise<void> {
  let seen = 0;
  const stream = Readable.from(items).on('data', () => {
    seen += 1;
    if (seen === count) setImmediate(() => stream.destroy(error));
  });
  expect(await finished(stream).catch(() => stream.errored ?? undefined)).toBe(error);
}

test.each([REASON, undefined])(
  'a stream that is destroyed with %s closes the idle source of writeMany',
  async (error) => {
    const stock = stockOf(1);
    // A generator that left out gaps would not notice the end while it is idle.
    const source = registers.watch(`${stock.scope}.>`) as AsyncIterable<WatchedDecision>;
    await connection.flush();
    await publishDecisions(world.client, stock.names, '1');
    await destroyAfter(1, registers.writeMany(source), error);
    await expectNothingLeft(stock);
  },
);

describe.each(LOOP_KINDS)('$name', (kind) => {
  async function start(stock: Stock): Promise<AsyncIterable<object>> {
    const items = kind.call(registers, stock, { signal: controller.signal });
    await connection.flush();
    await kind.supply(world, stock);
    // Returning them as they are would await them, which runs writeMany.
    return { [Symbol.asyncIterator]: () => items[Symbol.asyncIterator]() };
  }

  test('sends nothing before its loop, yields every item, and serves one loop only', async () => {
    const items = await start(stockOf(250));
    expect(connection.stats().outMsgs).toBe(0);
    expect(await run(items, (count) => kind.isEndless && count === 250)).toEqual({ count: 250 });
    expect(await run(items)).toMatchObject({ count: 0, error: { code: 'STELE_BAD_INPUT' } });
  });

  test('checks its options at the call', () => {
    for (const options of [{ signal: controller }, { signal: 'stop' }]) {
      expect(() => kind.call(registers, stockOf(1), options as never)).toThrow(/signal/);
    }
  });

  test('begins nothing after a break, and leaves nothing behind', async () => {
    const stock = stockOf(3_000);
    expect(await run(await start(stock), (count) => count === 10)).toEqual({ count: 10 });
    await expectNothingLeft(stock);
  });

  test('ends with a stream that is destroyed, and leaves nothing behind', async () => {
    const stock = stockOf(kind.isEndless ? 10 : 3_000);
    await destroyAfter(10, await start(stock), REASON);
    await expectNothingLeft(stock);
  });

  test('throws the reason of an abort instead of the next item, and leaves nothing behind', async () => {
    const stock = stockOf(3_000);
    const ended = await run(await start(stock), (count) => count === 10 && controller.abort(REASON));
    expect(ended).toEqual({ count: 10, error: REASON });
    await expectNothingLeft(stock);
  });

  test('throws the reason of an abort before its first item, and sends nothing', async () => {
    const items = await start(stockOf(5));
    controller.abort(REASON);
    expect(await run(items)).toEqual({ count: 0, error: REASON });
    expect(connection.stats().outMsgs).toBe(0);
  });

  test('throws once its connection is closed', async () => {
    const ended = await run(await start(stockOf(3_000)), (count) => count === 10 && connection.close());
    expect(ended.error).toMatchObject({ code: 'STELE_REFUSED', status: 503, message: expect.stringMatching(/closed/) });
  });

  test('holds a bounded number of items for a slow loop', async () => {
    const items = await start(stockOf(kind.name === 'watch' ? 10_100 : 6_000, 'x'.repeat(200)));
    if (kind.name === 'watch') {
      await untilQuiet();
      expect(await run(items, isGap)).toEqual({ count: 10_001 });
    } else {
      await run(items, () => untilQuiet().then(() => true));
      const { inBytes, outBytes } = connection.stats();
      // An item takes about 300 bytes.
      expect(inBytes + outBytes).toBeLessThan(2_500 * 350);
    }
  });

  test('holds a bounded number of bytes for a slow loop', async () => {
    const items = await start(stockOf(800, LARGE));
    if (kind.name === 'watch') {
      await untilQuiet();
      const { count } = await run(items, isGap);
      expect(count * LARGE.length).toBeLessThan(34_000_000);
    } else {
      await run(items, () => untilQuiet().then(() => true));
      const { inBytes, outBytes } = connection.stats();
      expect(inBytes + outBytes).toBeLessThan(42_000_000);
    }
  });
});

describe('at 20 Mbit/s', () => {
  async function slowRegisters(): Promise<RegisterClient> {
    const wire = await openWire(world.server.port);
    wire.set({ bytesPerSecond: 2_500_000 });
    const slow = await connect({ servers: wire.url });
    undo.add(() => slow.close());
    return createRegisters(slow);
  }
  async function outcomesOf(items: AsyncIterable<{ outcome: string }>): Promise<Record<string, number>> {
    const counts: Record<string, number> = {};
    for await (const { outcome } of items) counts[outcome] = (counts[outcome] ?? 0) + 1;
    return counts;
  }

  // The default timeouts are its subject, so a stalled machine can fail it. Without a bound on bytes it always fails.
  test('all large values are written and listed, also where they follow many small ones', { retry: 2 }, async () => {
    const { scope, names } = stockOf(200);
    const other = stockOf(0).scope;
    for (const name of names) world.member.hold(name, `"${LARGE}"`);
    const mixed = Array.from({ length: 750 }, (_, index) => `${other}.${index}`);
    for (const [index, name] of mixed.entries()) world.member.hold(name, index < 600 ? '1' : `"${LARGE}"`);
    const entries = names.map((name) => ({ name: `new-${name}`, value: LARGE }));
    const outcomes = await Promise.all([
      outcomesOf((await slowRegisters()).list(`${scope}.>`, { values: true })),
      outcomesOf((await slowRegisters()).readMany(mixed)),
      outcomesOf((await slowRegisters()).writeMany(entries)),
    ]);
    expect(outcomes).toEqual([{ decided: 200 }, { decided: 750 }, { won: 200 }]);
  });
});
