import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import fastify from 'fastify';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { UnknownOutcomeError } from '../../src/index.ts';
import * as recipes from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { FRAMEWORKS } from './frameworks.ts';
import { clientOf } from './http-client.ts';
import { fromPool } from './middleware/kits/kit.ts';

// A handler that is alive keeps its key. The tests move the clock of the leases in steps, so no renewal is ever late.

let registers: TestRegisters;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] });
  registers = createMemoryRegisters({ timeoutMs: 600_000 });
});
afterEach(async () => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  await registers[Symbol.asyncDispose]();
});

async function pass(seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed += 2) {
    await vi.advanceTimersByTimeAsync(2_000);
    await registers.find('other');
  }
}

/** Lets time pass slowly until a promise settles. */
async function soon<Result>(promise: Promise<Result>): Promise<Result> {
  let isSettled = false;
  void Promise.allSettled([promise]).then(() => {
    isSettled = true;
  });
  while (!isSettled) await sleep(2).then(() => vi.advanceTimersByTimeAsync(10));
  return await promise;
}

/** Returns work whose first run waits until the test ends it. */
function slowWork() {
  const events = new EventTarget();
  const [begun, mayEnd] = [once(events, 'begin'), once(events, 'end')];
  const runs: recipes.IdempotentRun[] = [];
  const work = async (run: recipes.IdempotentRun) => {
    const number = runs.push(run);
    events.dispatchEvent(new Event('begin'));
    if (number === 1) await mayEnd;
    return `run ${number}`;
  };
  return { work, runs, begun, end: () => events.dispatchEvent(new Event('end')) };
}

const REQUEST = { scope: 'pay', caller: 'ann', key: 'k', payload: 1, waitMs: 0 };
const OPTIONS = { scope: 'pay', callerOf: () => 'ann', waitMs: 0 };

/** Fails the writes of the registers whose names match, until the returned function is called. */
function failWrites(names: RegExp): () => void {
  const write = registers.write.bind(registers);
  const spy = vi.spyOn(registers, 'write').mockImplementation((name, ...rest) => {
    return names.test(name) ? Promise.reject(new UnknownOutcomeError('', 'No majority.')) : write(name, ...rest);
  });
  return () => spy.mockRestore();
}
const RENEWALS = /\.1\.\d+$/;

describe('runIdempotent', () => {
  async function start(options = {}) {
    const slow = slowWork();
    const call = () => recipes.runIdempotent(registers, { ...REQUEST, ...options }, slow.work);
    const first = call();
    first.catch(() => undefined);
    await soon(slow.begun);
    return { ...slow, first, call, isAborted: () => slow.runs[0]?.signal.aborted };
  }

  test('runs a handler of 36 seconds once', async () => {
    const { first, call, end, isAborted } = await start();
    await pass(32);
    await expect(soon(call())).rejects.toThrow(recipes.InProgressError);
    await pass(4);
    end();
    expect(await soon(first)).toMatchObject({ result: 'run 1', isReplay: false });
    await pass(32);
    expect(isAborted()).toBe(false);
  });

  test('takes over from a runner that is silent for leaseMs, whose signal has aborted by then', async () => {
    const { call, isAborted } = await start();
    failWrites(RENEWALS);
    await pass(28);
    expect(isAborted()).toBe(false);
    await pass(2);
    expect(isAborted()).toBe(true);
    expect(await soon(call())).toMatchObject({ result: 'run 2', attempt: 2 });
  });

  test('renews the lease again right after an outage', async () => {
    const { call } = await start();
    const endOutage = failWrites(RENEWALS);
    await pass(42);
    endOutage();
    await pass(2);
    await expect(soon(call())).rejects.toThrow(recipes.InProgressError);
  });

  test('aborts the signal at leaseMsMax', async () => {
    const { isAborted } = await start({ leaseMsMax: 50_000 });
    await pass(48);
    expect(isAborted()).toBe(false);
    await pass(4);
    expect(isAborted()).toBe(true);
  });

  test('aborts the signal after an early takeover', async () => {
    const { call, isAborted } = await start();
    failWrites(/alive$/);
    vi.setSystemTime(Date.now() + 3_600_000);
    expect(await soon(call())).toMatchObject({ attempt: 2 });
    await pass(14);
    expect(isAborted()).toBe(true);
  });

  test('stores a result after an outage that outlasts its call', async () => {
    const { first, end, runs } = await start();
    const endOutage = failWrites(/^pay\.\w+\.2$/);
    end();
    await pass(34);
    await expect(soon(first)).rejects.toThrow(UnknownOutcomeError);
    endOutage();
    await pass(2);
    expect(await soon(registers.read(`pay.${runs[0]?.id}.2`))).toEqual({ result: 'run 1' });
  });

  test('can return its run', async () => {
    const { result, id } = await soon(recipes.runIdempotent(registers, REQUEST, (run) => run));
    expect(result).toEqual({ attempt: 1, id });
  });

  test('finds its signal through a proxy that wraps nested objects', async () => {
    const deep = <Target extends object>(target: Target): Target =>
      new Proxy(target, {
        get(_, name, receiver) {
          const value: unknown = Reflect.get(target, name, receiver);
          return value instanceof Object && !(value instanceof AbortSignal) ? deep(value) : value;
        },
      });
    const { result } = await soon(recipes.runIdempotent(registers, REQUEST, (run) => deep(run).signal === run.signal));
    expect(result).toBe(true);
  });
});

test.each(Object.entries(FRAMEWORKS))('%s keeps the key of a slow handler, and signals its loss', async (_, build) => {
  const { work, runs, begun, end } = slowWork();
  const handle = async (_body: string, run: recipes.IdempotentRun) => ({ body: await work(run) });
  const send = await clientOf(await soon(Promise.resolve(build({ registers, options: { waitMs: 0 }, handle }))));
  const first = send();
  await soon(begun);
  await pass(32);
  expect(await soon(send())).toMatchObject({ status: 409 });
  expect(runs[0]?.signal.aborted).toBe(false);
  failWrites(RENEWALS);
  await pass(32);
  expect(runs[0]?.signal.aborted).toBe(true);
  end();
  expect(await soon(first)).toMatchObject({ body: 'run 1' });
});

describe('a request that waits behind a mutex while its client leaves', () => {
  type Lock = (response: ServerResponse, run: recipes.IdempotentRun, next: (body: string) => void) => void;
  const SERVICES = {
    Express: (lock: Lock) =>
      express().post('/pay', recipes.expressIdempotency(registers, OPTIONS), (request, response) =>
        lock(response, recipes.idempotentRunOf(request), (body) => response.end(body)),
      ),
    async Fastify(lock: Lock) {
      const app = fastify();
      await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
      app.post('/pay', (request, reply) => lock(reply.raw, recipes.idempotentRunOf(request), (b) => reply.send(b)));
      await app.ready();
      return app.routing;
    },
  };

  test.each(Object.entries(SERVICES))('runs once in %s', async (_, build) => {
    const [{ work, runs, begun, end }, leaving] = [slowWork(), new AbortController()];
    const lock: Lock = (response, run, next) => {
      response.on('close', () => 'unlock');
      void work(run).then(next);
    };
    const send = await clientOf(await soon(Promise.resolve(build(lock))));
    send({ signal: leaving.signal }).catch(() => undefined);
    await soon(begun);
    leaving.abort();
    await pass(32);
    expect(await soon(send())).toMatchObject({ status: 409 });
    end();
    await pass(2);
    expect(await soon(send())).toMatchObject({ body: 'run 1', isReplay: true });
    expect(runs).toHaveLength(1);
  });
});

test('a handler that has passed on an error keeps its key until it ends', async () => {
  const { work, end } = slowWork();
  const guard = recipes.expressIdempotency(registers, OPTIONS);
  const app = express().post('/pay', guard, async (request, response, next) => {
    const run = recipes.idempotentRunOf(request);
    if (run.attempt > 1) return void response.send('again');
    next(new Error('late'));
    await work(run);
  });
  const send = await clientOf(app.set('env', 'test'));
  expect(await soon(send())).toMatchObject({ status: 500 });
  await pass(40);
  expect(await soon(send())).toMatchObject({ status: 409 });
  end();
  await pass(32);
  expect(await soon(send())).toMatchObject({ body: 'again' });
});

test("a pool's response that frees the key does so after leaseMs", async () => {
  const guard = recipes.expressIdempotency(registers, { ...OPTIONS, releaseOn: ['5xx'] });
  const send = await clientOf(
    express().post('/pay', guard, (request, response) => {
      if (recipes.idempotentRunOf(request).attempt > 1) response.send('paid');
      else fromPool(() => response.status(502).end());
    }),
  );
  expect(await soon(send())).toMatchObject({ status: 502 });
  await pass(32);
  expect(await soon(send())).toMatchObject({ body: 'paid' });
});

describe('withIdempotencyKey', () => {
  function start(key = 'pay.1') {
    const slow = slowWork();
    return { ...slow, call: () => recipes.withIdempotencyKey(registers, key, slow.work as () => Promise<string>) };
  }

  test.each(['pay.1', 'k'.repeat(255)])('runs one of the calls, however slow it is (%#)', async (key) => {
    const { call, runs, end } = start(key);
    const calls = Promise.all([call(), call(), call()]);
    await pass(40);
    end();
    expect(await soon(calls)).toEqual(['run 1', 'run 1', 'run 1']);
    expect([runs.length, await soon(registers.read(key))]).toEqual([1, 'run 1']);
  });

  test('lets one waiting call run when the handler throws', async () => {
    const handler = vi.fn(async () => 'paid').mockRejectedValueOnce(new Error('declined'));
    const calls = [1, 2, 3].map(() => recipes.withIdempotencyKey(registers, 'pay.1', handler).catch(String));
    expect((await soon(Promise.all(calls))).sort()).toEqual(['Error: declined', 'paid', 'paid']);
    expect(handler).toHaveBeenCalledTimes(2);
  });

  test('takes over from a runner that is silent for 30 seconds', async () => {
    const { call, runs, begun, end } = start();
    const first = call();
    await soon(begun);
    failWrites(RENEWALS);
    const second = call();
    await pass(28);
    expect(runs).toHaveLength(1);
    await pass(4);
    expect(await soon(second)).toBe('run 2');
    end();
    expect(await soon(first)).toBe('run 2');
  });

  test('stores a result after an outage that outlasts its call', async () => {
    const endOutage = failWrites(/^pay\.1$/);
    await expect(soon(recipes.withIdempotencyKey(registers, 'pay.1', async () => 1))).rejects.toThrow(/majority/);
    endOutage();
    await pass(2);
    expect(await soon(registers.read('pay.1'))).toBe(1);
  });
});
