import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import * as z from 'zod';
import { createRegisters, type RegisterClient, type Registers } from '../../src/index.ts';
import { idempotentEndpoint, runIdempotent, runOnce, withIdempotencyKey } from '../../src/recipes/index.ts';
import { createMemoryRegisters, startTestCluster, type TestCluster } from '../../src/testing/index.ts';
import { PATIENT } from '../support/patient.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster({ members: 1, ...PATIENT });
});
afterAll(() => cluster?.stop());

async function connected() {
  const connection = await connect({ servers: cluster.url });
  onTestFinished(() => connection.close());
  return connection;
}

type Recipe = (registers: Registers, scope: string, work: () => Promise<string>) => Promise<string>;

const endpoint: Recipe = async (registers, scope, work) => {
  const pay = idempotentEndpoint(registers, { scope, callerOf: () => 'ann' }, async () => new Response(await work()));
  return await (await pay(new Request('http://shop', { method: 'POST', headers: { 'Idempotency-Key': 'k' } }))).text();
};
const keyed: Recipe = async (registers, scope, work) =>
  (await runIdempotent(registers, { scope, caller: 'ann', key: 'k', payload: 1 }, work)).result;

test.each<[string, Recipe]>([
  ['the middleware', endpoint],
  ['runIdempotent', keyed],
  ['withIdempotencyKey', withIdempotencyKey],
  ['runOnce', (registers, job, work) => runOnce(registers, job, 'ann', work)],
  ['a mirror', async (registers, ...rest) => keyed(await (registers as RegisterClient).mirror('none'), ...rest)],
])('disposing of the client waits until a handler has its result stored: %s', async (_, recipe) => {
  const [connection, scope] = [await connected(), crypto.randomUUID()];
  const registers = createRegisters(connection, PATIENT);
  const other = cluster.registers;
  let closed: Promise<void> | undefined;
  const work = async () => {
    closed = Promise.resolve(registers[Symbol.asyncDispose]()).then(() => connection.close());
    await other.find(scope);
    return 'paid';
  };
  expect(await recipe(registers, scope, work)).toBe('paid');
  await closed;
  expect(await recipe(other, scope, async () => 'again')).toBe('paid');
});

test('disposing of the client gives up on a handler after waitMs and leaseMs', async () => {
  const registers = createRegisters(await connected(), PATIENT);
  const options = { scope: 'hung', caller: 'ann', key: 'k', payload: 1, leaseMs: 300, waitMs: 0 };
  await new Promise<void>((begin) => void runIdempotent(registers, options, () => new Promise(() => begin())));
  await expect(registers[Symbol.asyncDispose]()).resolves.toBeUndefined();
});

test('disposing of the client does not wait for a handler once the connection is closed', async () => {
  const connection = await connected();
  const registers = createRegisters(connection, PATIENT);
  await new Promise<void>((begin) => void runOnce(registers, 'closed', 'ann', () => new Promise(() => begin())));
  await connection.close();
  await expect(within(registers[Symbol.asyncDispose]())).resolves.toBeUndefined();
});

test('disposing of the client ends the watch and the wait of a job, whose result is then stored', async () => {
  const registers = createRegisters(await connected(), PATIENT);
  let disposed: PromiseLike<void> | undefined;
  const job = runOnce(registers, 'watching', 'ann', async () => {
    const watch = registers.watch('none.>');
    disposed = registers[Symbol.asyncDispose]();
    for await (const _ of watch);
    return await registers.waitFor('none').catch(() => 'ended');
  });
  expect(await within(job)).toBe('ended');
  await disposed;
});

test('disposing of test registers waits for no handler of their typed registers', async () => {
  const registers = createMemoryRegisters();
  const typed = registers.typed('hung', z.number());
  await new Promise<void>((begin) => void withIdempotencyKey(typed, 'hung.a', () => new Promise<0>(() => begin())));
  await expect(within(registers[Symbol.asyncDispose]())).resolves.toBeUndefined();
});

/** Gives up long before disposal would. */
const within = (promise: PromiseLike<unknown>) => Promise.race([promise, sleep(10_000, 'waiting', { ref: false })]);
