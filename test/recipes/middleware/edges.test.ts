import { once } from 'node:events';
import { type IncomingMessage, request as requestOf } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import express from 'express';
import fastify, { type FastifyInstance, type FastifyReply, type RouteHandlerMethod } from 'fastify';
import { Hono } from 'hono';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import * as recipes from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { FRAMEWORKS, listenerOf } from '../frameworks.ts';
import { clientOf } from '../http-client.ts';
import { Bank } from './bank.ts';
import { fail } from './kits/kit.ts';

// Keys, limits, shutdowns and mountings that the generated services do not have.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann', waitMs: 60_000 };
const post = (init: RequestInit = {}) =>
  new Request('http://shop/pay', { method: 'POST', headers: { 'Idempotency-Key': 'k' }, ...init });
const hasResult = async () => (await registers.retire('pay', { dryRun: true })).covered === 2;

async function onFastify(handler: RouteHandlerMethod, prepare?: (app: FastifyInstance) => unknown, options = OPTIONS) {
  const app = fastify();
  await prepare?.(app);
  await app.register(recipes.fastifyIdempotency(registers, options));
  await app.post('/pay', handler).ready();
  return await clientOf(app.routing);
}

async function expectReplayed(send: Awaited<ReturnType<typeof clientOf>>, expected: object): Promise<void> {
  for (const isReplay of [false, true]) expect(await send()).toMatchObject({ ...expected, isReplay });
}

describe.each(Object.entries(FRAMEWORKS))('%s', (_, build) => {
  test('ignores the parameters and repetitions of a key, and refuses two keys', async () => {
    let runs = 0;
    const { url } = await clientOf(await build({ registers, options: {}, handle: () => ({ body: `run ${++runs}` }) }));
    const send = async (...keys: string[]) => {
      const sent = requestOf(url, { method: 'POST', headers: { 'Idempotency-Key': keys } }).end();
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      return response.statusCode === 201 ? await text(response) : response.statusCode;
    };
    for (const keys of [['"k";try=1'], ['k'], ['"k"; a="x, y";b'], ['k', '"k";a'], ['"k","k"']])
      expect(await send(...keys), `${keys}`).toBe('run 1');
    expect([await send('k', 'l'), await send('"k", "l"')]).toEqual([400, 400]);
    expect([await send('k;try=2'), await send('m, n'), await send('m, n', 'm, n')]).toEqual([
      'run 2',
      'run 3',
      'run 3',
    ]);
  });

  test('drainIdempotency waits for the result of a handler whose client has left', async () => {
    const [bank, leaving] = [new Bank(), new AbortController()];
    const send = await clientOf(
      await build({ registers, options: {}, handle: async () => ({ body: await bank.work('') }) }),
    );
    void bank.begun.opened.then(() => leaving.abort());
    await expect(send({ signal: leaving.signal })).rejects.toThrow(/abort/);
    const drained = recipes.drainIdempotency(registers).then(hasResult);
    setTimeout(() => bank.openAll(), 50);
    expect(await drained).toBe(true);
  });
});

test('drainIdempotency gives up on a handler after its lease', async () => {
  const bank = new Bank();
  void recipes.idempotentEndpoint(
    registers,
    { ...OPTIONS, leaseMs: 100, waitMs: 0 },
    () => bank.work('') as never,
  )(post());
  await bank.begun.opened;
  expect(await recipes.drainIdempotency(registers).then(hasResult)).toBe(false);
});

test("Fastify's close waits for a handler before any onClose hook of the service", async () => {
  const [bank, seen] = [new Bank(), [] as boolean[]];
  const note = async () => void seen.push(await hasResult());
  const app = fastify({ forceCloseConnections: true }).addHook('onClose', note);
  await app.register(async (child) => {
    await child.register(recipes.fastifyIdempotency(registers, OPTIONS));
    child.post('/pay', () => bank.work(''));
  });
  const url = await app.addHook('onClose', note).listen({ host: '127.0.0.1', port: 0 });
  fetch(`${url}/pay`, { method: 'POST', headers: { 'Idempotency-Key': 'k' } }).catch(() =>
    setTimeout(() => bank.openAll(), 50),
  );
  await bank.begun.opened;
  await app.close();
  expect(seen).toEqual([true, true]);
});

test.each<[string, (reply: FastifyReply) => unknown, number]>([
  ['responds and returns nothing', (reply) => void reply.code(403).send({}), 403],
  ['gives up and returns nothing', (reply) => void reply.code(503).send({}), 503],
  ['throws', fail, 500],
])('the handler does not run if its own hook, with an unawaited plugin, %s', async (_, end, status) => {
  const handler = vi.fn(async () => 'paid');
  const app = fastify().register(recipes.fastifyIdempotency(registers, OPTIONS));
  app.all('/pay', { preHandler: async (_request, reply) => end(reply) }, handler);
  for (const method of ['POST', 'GET'] as const) {
    const response = await app.inject({ method, url: '/pay', headers: { 'Idempotency-Key': 'k' } });
    expect([response.statusCode, handler.mock.calls]).toEqual([status, []]);
  }
});

describe('a body over the default limit', () => {
  const MIB = new Uint8Array(1_048_576);
  const large = () => Readable.from(Array(101).fill(MIB));
  const mibIn = async (body: unknown) =>
    `${(await Readable.from(body as Readable).reduce((sum: number, { length }) => sum + length, 0)) / MIB.length}`;

  test.each<[string, Partial<recipes.IdempotentEndpointOptions>, string | number]>([
    ['runs if payloadOf reads a header', { payloadOf: ({ headers }) => headers.get('Digest') }, '101'],
    ['gets 413 if payloadOf reads it', { payloadOf: (request) => request.text() }, 413],
    ['gets 413 under a limit that is given', { payloadOf: () => 1, bodyBytesMax: 1_000 }, 413],
    ['gets 413 without payloadOf', {}, 413],
  ])('%s', async (_, options, expected) => {
    const pay = recipes.idempotentEndpoint(
      registers,
      { ...OPTIONS, ...options },
      async ({ body }) => new Response(await mibIn(body)),
    );
    for (const length of [{}, { 'Content-Length': `${101 * MIB.length}` }]) {
      const headers = { 'Idempotency-Key': crypto.randomUUID(), ...length };
      const response = await pay(post({ headers, body: Readable.toWeb(large()) as never, duplex: 'half' }));
      expect(response.ok ? await response.text() : response.status).toBe(expected);
    }
  });

  test('reaches a handler of Express whole, with payloadOf', async () => {
    const guard = recipes.expressIdempotency(registers, { ...OPTIONS, payloadOf: () => 1 });
    const { url } = await clientOf(
      express().post('/pay', guard, async (request, response) => void response.send(await mibIn(request))),
    );
    const [response] = await once(
      large().pipe(requestOf(url, { method: 'POST', headers: { 'Idempotency-Key': 'k' } })),
      'response',
    );
    expect(await text(response)).toBe('101');
  });
});

describe('a request that meets the middleware twice', () => {
  const inner = { ...OPTIONS, scope: 'inner' };
  test.each([
    [
      'Express',
      () =>
        clientOf(
          express()
            .use(recipes.expressIdempotency(registers, OPTIONS))
            .post(
              '/pay',
              recipes.expressIdempotency(registers, inner),
              (_, response) => void response.status(502).send('paid'),
            ),
        ),
    ],
    [
      'Fastify',
      () =>
        onFastify(
          async (_, reply) => reply.code(502).send('paid'),
          (app) => app.register(recipes.fastifyIdempotency(registers, OPTIONS)),
          inner,
        ),
    ],
    [
      'Hono',
      () =>
        clientOf(
          listenerOf(
            new Hono().post(
              '/pay',
              recipes.honoIdempotency(registers, OPTIONS),
              recipes.honoIdempotency(registers, inner),
              (context) => context.text('paid', 502),
            ),
          ),
        ),
    ],
  ])('is stored under each of two scopes in %s', async (_, start) => {
    await expectReplayed(await start(), { status: 502, body: 'paid' });
    for (const scope of ['pay', 'inner']) expect((await registers.retire(scope, { dryRun: true })).covered).toBe(2);
  });

  test('runs once in an endpoint behind Hono, also if the same Request is sent again meanwhile', async () => {
    const [bank, request, options] = [new Bank(), post(), { ...OPTIONS, waitMs: 0 }];
    const pay = recipes.idempotentEndpoint(
      registers,
      options,
      async (_, { id }) => new Response((await bank.work('')) && id),
    );
    const app = new Hono().post('/pay', recipes.honoIdempotency(registers, options), ({ req }) => pay(req.raw));
    const first = app.fetch(request);
    await bank.begun.opened;
    expect([(await app.fetch(request)).status, (await pay(request)).status]).toEqual([409, 409]);
    bank.openAll();
    expect(await (await first).text()).toMatch(/^\w{64}$/);
  });
});

test('a request that is answered before its handler begins leaves the key to its retry', async () => {
  const callerOf = (request: express.Request, response: express.Response) => {
    if (request.get('Late')) response.sendStatus(503);
    return 'ann';
  };
  const guard = recipes.expressIdempotency(registers, { ...OPTIONS, callerOf });
  const send = await clientOf(express().post('/pay', guard, (_, response) => void response.send('paid')));
  expect(await send({ headers: { Late: '1' } })).toMatchObject({ status: 503 });
  await expectReplayed(send, { body: 'paid' });
});

test('the response of an error handler inside a route of Express is kept', async () => {
  const recover: express.ErrorRequestHandler = (_error, _request, response, _next) =>
    void response.status(502).send('no bank');
  const app = express().post('/pay', recipes.expressIdempotency(registers, OPTIONS), async () => fail(), recover);
  await expectReplayed(await clientOf(app), { status: 502, body: 'no bank' });
});

test('a handler of Fastify may respond through a function that a hook has bound to the reply', async () => {
  const bind = (app: FastifyInstance) =>
    app.addHook(
      'onRequest',
      async (request, reply) => void Object.assign(request, { created: () => void reply.code(201).send('paid') }),
    );
  const send = await onFastify(async (request) => Object(await Promise.resolve(request)).created(), bind);
  await expectReplayed(send, { status: 201, body: 'paid' });
});

describe('a function that a hook of Fastify has bound to the reply', () => {
  const bind = (app: FastifyInstance) =>
    app.addHook('onRequest', async (request, reply) => {
      const answer = (status: number) => reply.code(status).send('bound');
      for (const holder of [request, reply]) Object.assign(holder, { answer });
    });

  describe.each([true, false])('awaited: %s', (isAwaited) => {
    test.each([
      ['reply', 502, { status: 502, body: 'bound', isReplay: true }],
      ['request', 402, { status: 402, body: 'bound', isReplay: true }],
      ['request', 502, { status: 502, body: 'bound', isReplay: true }],
    ] as const)('on the %s, its %i is replayed', async (holder, status, expected) => {
      const handler: RouteHandlerMethod = async (request, reply) => {
        reply.code(await Promise.resolve(201));
        const sending = Object({ request, reply }[holder]).answer(status);
        if (isAwaited) await sending;
      };
      const send = await onFastify(handler, bind);
      expect(await send()).toMatchObject({ status, body: 'bound' });
      expect(await send()).toMatchObject(expected);
    });
  });
});

test('an async handler of Fastify may send without returning the reply, and fail afterwards', async () => {
  const send = await onFastify(async (_, reply) => {
    reply.code(201).send('paid');
    fail();
  });
  await expectReplayed(send, { status: 201, body: 'paid' });
});
