import { AsyncResource } from 'node:async_hooks';
import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import express from 'express';
import fastify, { type RouteHandlerMethod } from 'fastify';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import * as recipes from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { clientOf } from '../http-client.ts';
import { Bank } from './bank.ts';
import { awaitPool, fromPool } from './kits/kit.ts';

// In doubt, a handler does not run twice, and no success is replayed that did not happen. These leases really end.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann', leaseMs: 1_000, waitMs: 60_000 };

const onExpress = (handler: express.RequestHandler): RequestListener =>
  express().post('/pay', recipes.expressIdempotency(registers, OPTIONS), handler);

async function onFastify(handler: RouteHandlerMethod): Promise<RequestListener> {
  const app = fastify();
  await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
  await app.post('/pay', handler).ready();
  return app.routing;
}

test.each<[string, (note: () => void) => RequestListener | Promise<RequestListener>]>([
  ['in Express', (note) => onExpress((_, response) => fromPool(() => response.status(502).send(note())))],
  [
    'in Express, before the handler cleans up',
    (note) =>
      onExpress(async (_, response) => {
        await awaitPool(() => response.status(502).send(note()));
        response.end();
      }),
  ],
  [
    'in Express, in the middle of a response',
    (note) =>
      onExpress((_, response) => {
        response.write('half');
        fromPool(() => response.status(502).end(note()));
      }),
  ],
  ['in Fastify', (note) => onFastify((_, reply) => fromPool(() => reply.code(502).send(note())))],
  [
    'in Fastify, before the handler returns nothing',
    (note) => onFastify((_, reply) => awaitPool(() => reply.code(502).send(note()))),
  ],
])('a 502 from a pool is the outcome %s', async (_, start) => {
  const note = vi.fn();
  const send = await clientOf(await start(note));
  expect(await send()).toMatchObject({ status: 502 });
  for await (const { name } of registers.list('pay.*.1')) await registers.waitFor(name.replace(/1$/, '2'));
  expect(await send()).toMatchObject({ status: 502, isReplay: true });
  expect(note).toHaveBeenCalledTimes(1);
});

test("a handler that gives up at the end of a timeout's 202 has not succeeded", async () => {
  const send = await clientOf(
    onExpress(async (_, response) => {
      fromPool(() => response.status(202).send('later'));
      await once(response, 'close');
      response.status(200).end();
    }),
  );
  expect(await send()).toMatchObject({ status: 202, body: 'later', isReplay: false });
  await recipes.drainIdempotency(registers);
  expect(await send()).toMatchObject({ status: 202, body: 'later', isReplay: true });
});

test.each(['Express', 'Fastify'])(
  "each of two scopes gets the handler's response after a timeout in %s",
  async (name) => {
    const bank = new Bank();
    const [outer, inner] = [
      { ...OPTIONS, leaseMs: 120_000 },
      { ...OPTIONS, leaseMs: 120_000, scope: 'inner' },
    ];
    const timeOut = (answer: () => unknown) =>
      bank.runs === 0 && void bank.begun.opened.then(AsyncResource.bind(answer));
    const app = fastify().addHook(
      'onRequest',
      async (_, reply) => void timeOut(() => void reply.code(504).send('late')),
    );
    for (const options of [outer, inner]) await app.register(recipes.fastifyIdempotency(registers, options));
    await app.post('/pay', () => bank.work('amount 20')).ready();
    const router = express().post(
      '/pay',
      (_, response, next) => {
        timeOut(() => response.status(504).send('late'));
        next();
      },
      ...[outer, inner].map((options) => recipes.expressIdempotency(registers, options)),
      async (_, response) => void response.send(await bank.work('amount 20')),
    );
    const send = await clientOf(name === 'Express' ? router : app.routing);
    expect(await send()).toMatchObject({ status: 504 });
    bank.openAll();
    expect(await send()).toMatchObject({ status: 200, body: 'paid 20', isReplay: true });
    expect(bank.runs).toBe(1);
  },
);

describe('a handler whose client has left', () => {
  test('learns of it when its lease ends, and a response that it then cuts short is neither replayed nor made again', async () => {
    const leaving = new AbortController();
    const send = await clientOf(
      onExpress(async (request, response) => {
        if (recipes.idempotentRunOf(request).attempt > 1) return void response.send('paid');
        leaving.abort();
        await once(response, 'close');
        response.end();
      }),
    );
    await expect(send({ signal: leaving.signal })).rejects.toThrow(/abort/);
    await recipes.drainIdempotency(registers);
    expect(await send()).toMatchObject({ status: 500, body: expect.stringMatching(/carried out.*incomplete/) });
  });

  test('can still read its body, while earlier middleware learns at once', async () => {
    const [leaving, options] = [new AbortController(), { ...OPTIONS, leaseMs: 60_000 }];
    let closed: Promise<unknown> | undefined;
    const watch: express.RequestHandler = (_, response, next) => {
      closed = once(response, 'close');
      next();
    };
    const wait: express.RequestHandler = (_request, _response, next) => {
      leaving.abort();
      void closed?.then(() => next());
    };
    const guard = recipes.expressIdempotency(registers, options);
    const send = await clientOf(
      express().post('/pay', watch, guard, wait, express.json(), ({ body }, response) => void response.json(body)),
    );
    await expect(send({ signal: leaving.signal })).rejects.toThrow(/abort/);
    expect(await send()).toMatchObject({ body: '{"amount":20}', isReplay: true });
  });

  test('has a signal of Fetch that aborts only after its response', async () => {
    const [bank, leaving, signals] = [new Bank(), new AbortController(), [] as AbortSignal[]];
    const pay = recipes.idempotentEndpoint(registers, { ...OPTIONS, leaseMs: 60_000 }, async ({ signal }) => {
      signals.push(signal);
      await bank.work('');
      return new Response(`${signal.aborted}`);
    });
    const init = { method: 'POST', headers: { 'Idempotency-Key': 'k' }, signal: leaving.signal };
    const answer = pay(new Request('http://shop/pay', init));
    await bank.begun.opened;
    leaving.abort();
    bank.openAll();
    expect([await (await answer).text(), signals[0]?.aborted]).toEqual(['false', true]);
  });
});
