import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { eachOf } from '../../src/client/many/each.ts';
import { createRegisters, type Registers } from '../../src/index.ts';
import { PATIENT } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let registers: Registers;
beforeEach(async () => {
  world = await startServiceWorld();
  registers = createRegisters(world.client, PATIENT);
});
afterEach(() => world.close());

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const seen: Item[] = [];
  for await (const item of items) seen.push(item);
  return seen;
}

test('writeMany and readMany give the outcome of each in its place, and one that fails hides no other', async () => {
  world.member.hold('orders.2', '"bob"', 'of-bob');
  const entries = [
    { name: 'orders.1', value: 'alice', opId: 'op-1' },
    { name: 'orders.2', value: 'alice' },
    { name: 'orders..3', value: 'alice' },
    { name: 'orders.4', value: Number.NaN },
    { name: 'orders.5', value: 'alice' },
  ];
  expect(await all(registers.writeMany(entries))).toMatchObject([
    { name: 'orders.1', outcome: 'won', value: 'alice', opId: 'op-1' },
    { name: 'orders.2', outcome: 'lost', value: 'bob', winner: 'of-bob' },
    { name: 'orders..3', outcome: 'failed', error: { code: 'STELE_BAD_INPUT' } },
    { name: 'orders.4', outcome: 'failed', error: { code: 'STELE_BAD_INPUT' } },
    { name: 'orders.5', outcome: 'won' },
  ]);
  expect(await all(registers.readMany(['orders.1', 'orders.6', '_x']))).toMatchObject([
    { name: 'orders.1', outcome: 'decided', value: 'alice', winner: 'op-1' },
    { name: 'orders.6', outcome: 'empty', value: undefined },
    { name: '_x', outcome: 'failed', error: { code: 'STELE_BAD_INPUT' } },
  ]);
});

test.each([null, undefined, 'orders.2'])('an entry %j fails by itself, and the process goes on', async (entry) => {
  const entries = [{ name: 'orders.1', value: 1 }, entry as never, { name: 'orders.3', value: 3 }];
  expect(await all(registers.writeMany(entries))).toMatchObject([
    { outcome: 'won' },
    { outcome: 'failed', error: { code: 'STELE_BAD_INPUT' } },
    { outcome: 'won' },
  ]);
});

test('writeMany takes what comes one after the other, without waiting for more before it begins', async () => {
  const outcomes = registers.writeMany(onceDecided())[Symbol.asyncIterator]();
  async function* onceDecided() {
    yield { name: 'a', value: 1 };
    // It comes only after the first was written.
    await registers.waitFor('a');
    yield { name: 'b', value: 2 };
  }
  expect((await outcomes.next()).value).toMatchObject({ name: 'a', outcome: 'won' });
  expect((await outcomes.next()).value).toMatchObject({ name: 'b', outcome: 'won' });
  expect(await outcomes.next()).toEqual({ done: true, value: undefined });
});

test('readMany takes no more than 2,000 ahead of its loop, and nothing once that is left', async () => {
  let taken = 0;
  let isClosed = false;
  function* names() {
    try {
      for (;;) {
        taken += 1;
        yield `n.${taken}`;
      }
    } finally {
      isClosed = true;
    }
  }
  for await (const { name } of registers.readMany(names())) {
    if (name === 'n.5000') break;
    await null;
  }
  const atEnd = taken;
  expect(atEnd).toBeLessThanOrEqual(7_001);
  await expect.poll(() => isClosed).toBe(true);
  expect(taken).toBeLessThanOrEqual(atEnd + 1);
});

test('an input that throws ends the loop with its error, after all that came before', async () => {
  async function* entries() {
    yield { name: 'a', value: 1 };
    throw new Error('no more');
  }
  const seen: string[] = [];
  const loop = async () => {
    for await (const { name } of registers.writeMany(entries())) seen.push(name);
  };
  await expect(loop()).rejects.toThrow('no more');
  expect(seen).toEqual(['a']);
});

test('A service that carries out one operation after the other is given no more than it can do in time', async () => {
  const OPERATION_MS = 10;
  const DEADLINE_MS = 5_000;
  vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] });
  try {
    let busyUntilMs = 0;
    const carryOut = (item: number) =>
      new Promise<{ outcome: 'won'; name: string }>((resolve, reject) => {
        busyUntilMs = Math.max(busyUntilMs, performance.now()) + OPERATION_MS;
        const tookMs = busyUntilMs - performance.now();
        if (tookMs > DEADLINE_MS) reject(new Error(`no answer in ${DEADLINE_MS} ms`));
        else setTimeout(() => resolve({ outcome: 'won', name: String(item) }), tookMs);
      });
    const outcomes = all(eachOf(Array(3_000).keys(), String, carryOut));
    // Not all timers: one that an earlier file has left may set itself again for ever.
    await vi.advanceTimersByTimeAsync(3_000 * OPERATION_MS + DEADLINE_MS);
    expect((await outcomes).filter(({ outcome }) => outcome !== 'won')).toEqual([]);
  } finally {
    vi.useRealTimers();
  }
});
