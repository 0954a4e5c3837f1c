import { once } from 'node:events';
import type { RequestListener, ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import express from 'express';
import fastify from 'fastify';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import * as recipes from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { clientOf } from '../http-client.ts';
import { Bank } from './bank.ts';
import { awaitPool, fromPool } from './kits/kit.ts';
import { Queue } from './queue.ts';
import { LEASE_MS } from './timers.ts';

// The middleware holds nobody up. These leases outlast the tests.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann', leaseMs: LEASE_MS, waitMs: 60_000 };

const onExpress = (handler: express.RequestHandler) =>
  express().post('/pay', recipes.expressIdempotency(registers, OPTIONS), handler);

test.each<[string, (queue: Queue, pay: () => string) => RequestListener | Promise<RequestListener>]>([
  [
    'the reply of Fastify',
    async (queue, pay) => {
      const app = fastify();
      await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
      await app.post('/pay', (_, reply) => queue.add(() => reply.send(pay()))).ready();
      return app.routing;
    },
  ],
  ['a pipeline', (queue, pay) => onExpress((_, response) => queue.add(() => pipeline(Readable.from(pay()), response)))],
  ['the event close', (queue, pay) => onExpress((_, response) => queue.add(() => once(response.send(pay()), 'close')))],
  [
    'the event finish, after a function that has responded',
    (queue, pay) => {
      const respond = async (response: express.Response) => void response.send(await Promise.resolve(pay()));
      return onExpress((_, response) => queue.add(() => respond(response).then(() => once(response, 'finish'))));
    },
  ],
  [
    'the end of what a pool has written',
    (_, pay) =>
      onExpress(async (_request, response) => {
        await awaitPool(() => response.write(pay()));
        await new Promise<void>((resolve) => response.end(resolve));
      }),
  ],
  [
    'a stream from a pool',
    (_, pay) =>
      onExpress((_request, response) => {
        const rows = new PassThrough();
        fromPool(() => rows.end(pay()));
        return pipeline(rows, response);
      }),
  ],
])('handlers that respond outside their context and wait for %s run once each', async (_, start) => {
  const pay = vi.fn(() => 'paid');
  const send = await clientOf(await start(new Queue(), pay));
  for (const isReplay of [false, true]) {
    const answers = await Promise.all(['a', 'b', 'c'].map((key) => send({ key })));
    expect(answers).toMatchObject(Array(3).fill({ status: 200, body: 'paid', isReplay }));
  }
  expect(pay).toHaveBeenCalledTimes(3);
});

test('the next request on a connection learns of its end while a handler that has timed out still runs', async () => {
  const [bank, onClose] = [new Bank(), vi.fn()];
  const app = onExpress(async (_, response) => {
    fromPool(() => response.sendStatus(504));
    response.send(await bank.work(''));
  }).get('/events', (_, response) => response.on('close', onClose).flushHeaders());
  const client = connect(Number(new URL((await clientOf(app)).url).port), '127.0.0.1');
  onTestFinished(() => void client.destroy());
  for (const start of ['POST /pay', 'GET /events']) {
    client.write(`${start} HTTP/1.1\r\nHost: shop\r\nIdempotency-Key: k\r\n\r\n`);
    await once(client, 'data');
  }
  client.destroy();
  await expect.poll(() => onClose).toHaveBeenCalledOnce();
});

test('a listener with an invalid status text gets 500 from the default error handler', async () => {
  using print = vi.spyOn(console, 'error').mockReturnValue();
  const pay = (_: unknown, response: ServerResponse) => response.writeHead(201, 'Łódź').end();
  const send = await clientOf(recipes.idempotentListener(registers, OPTIONS, pay));
  expect(await send()).toMatchObject({ status: 500 });
  expect(print.mock.calls).toMatchObject([[{ code: 'ERR_INVALID_CHAR' }]]);
});
