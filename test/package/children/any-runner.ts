import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RetiredError, UnknownOutcomeError } from 'stele';
import { initStore, StoreExistsError } from 'stele/node';
import { claim, InProgressError, runIdempotent } from 'stele/recipes';
import { createMemoryRegisters, startTestCluster, type TestRegisters } from 'stele/testing';

/* The tests of somebody's project, which `runners.test.ts` runs under each test runner. */

export interface Runner {
  test(name: string, body: () => Promise<void>): unknown;
  /** Fakes all that the runner fakes by default. */
  useFakeTimers(): unknown;
  advance(durationMs: number): unknown;
  useRealTimers(): unknown;
}

const DAY_MS = 86_400_000;
const OPTIONS = { timeoutMs: 60_000, tryTimeoutMs: 60_000 };

async function inMemory() {
  const registers = createMemoryRegisters(OPTIONS);
  return { registers, stop: async () => await registers[Symbol.asyncDispose]() };
}

export function defineTests(runner: Runner): void {
  for (const [kind, start] of [
    ['in memory', inMemory],
    ['on a cluster', () => startTestCluster(OPTIONS)],
  ] as const) {
    for (const isFake of [false, true]) {
      runner.test(`${kind}, with ${isFake ? 'fake' : 'real'} timers`, async () => {
        if (isFake) runner.useFakeTimers();
        const { registers, stop } = await start();
        try {
          await useEverything(registers);
          if (isFake) await expireByFakeClock(registers, runner);
          await passTime(registers);
        } finally {
          await stop();
          runner.useRealTimers();
        }
      });
    }
  }

  runner.test('a store tells the errors of Node apart', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'stele-runner-'));
    const options = { dataDir: join(directory, 'n1'), member: 'n1', members: ['n1'] };
    await initStore(options);
    await assert.rejects(initStore(options), StoreExistsError);
    await rm(directory, { recursive: true });
  });
}

async function useEverything(registers: TestRegisters): Promise<void> {
  const waited = registers.waitFor('orders.last');
  const names = Array.from({ length: 300 }, (_, index) => `orders.${index}`);
  await Promise.all(names.map((name) => registers.write(name, { name })));
  await registers.write('orders.last', 1);
  assert.equal((await waited).value, 1);
  assert.deepEqual(await registers.read('orders.7'), { name: 'orders.7' });
  let count = 0;
  for await (const { outcome } of registers.list('orders.>', { values: true })) count += Number(outcome === 'decided');
  assert.equal(count, 301);
  for await (const _ of registers.decisions({ durable: 'all' })) if (--count === 0) break;

  registers.failNextWrite({ outcome: 'unknown', takesEffect: true });
  await assert.rejects(claim(registers, 'users.ada', 'a'), (error: Error) => {
    return error instanceof UnknownOutcomeError && error.name === 'UnknownOutcomeError';
  });
  assert.equal((await claim(registers, 'users.ada', 'b')).isOurs, false);
}

async function expireByFakeClock(registers: TestRegisters, runner: Runner): Promise<void> {
  const name = `days.${new Date().toISOString().slice(0, 10)}`;
  await registers.retire('days', { keep: '2d' });
  await registers.write(name, 1);
  runner.advance(DAY_MS);
  assert.equal(await registers.read(name), 1);
  runner.advance(3 * DAY_MS);
  await assert.rejects(registers.read(name), RetiredError);
}

async function passTime(registers: TestRegisters): Promise<void> {
  const options = { scope: 'pay', caller: 'c', key: 'k', payload: 1, leaseMs: 600_000, waitMs: 0, keep: '1d' };
  const run = () => runIdempotent(registers, options, ({ attempt }) => attempt);
  await assert.rejects(
    runIdempotent(registers, options, () => Promise.reject(new Error('The bank is down.'))),
    /The bank is down/,
  );
  await assert.rejects(run(), InProgressError);
  await registers.passTime(600_000);
  assert.equal((await run()).result, 2);
  assert.equal((await run()).isReplay, true);

  const names: string[] = [];
  // The registers of a key are below a token with a time.
  for await (const { name } of registers.list('pay.>')) if (/^pay\._keys\.[\da-f]{8}-/.test(name)) names.push(name);
  assert.notEqual(names.length, 0);
  await registers.passTime(4 * DAY_MS);
  for (const name of names) await assert.rejects(registers.read(name), RetiredError);
  assert.equal((await run()).result, 1);
}
