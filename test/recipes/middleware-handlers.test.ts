import type { IncomingMessage, RequestListener } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import compression from 'compression';
import express from 'express';
import fastify, { type FastifyRequest, type RouteHandlerMethod } from 'fastify';
import { type Context, type Handler, Hono } from 'hono';
import { compress } from 'hono/compress';
import { streamText } from 'hono/streaming';
import { validator } from 'hono/validator';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import * as recipes from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { listen, listenerOf } from './frameworks.ts';
import { clientOf, formOf, LONG } from './http-client.ts';

// The ways in which the handlers of each framework read and answer, behind the middleware.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann' };
const chunks = () => Readable.from([Buffer.from('one '), Buffer.from('two')]);

/** Checks that a handler gives what it gives without the middleware, at first and in a replay, and that it runs once. */
async function expectAsWithout(
  build: (isGuarded: boolean, count: () => void) => RequestListener | Promise<RequestListener>,
) {
  const count = vi.fn();
  const [bare, guarded] = [
    await clientOf(await build(false, () => undefined)),
    await clientOf(await build(true, count)),
  ];
  const partsOf = ({ status, body, headers }: Awaited<ReturnType<typeof bare>>) => [
    status,
    body,
    headers.get('Content-Type'),
    headers.get('X-Own'),
  ];
  const expected = partsOf(await bare());
  expect(expected[0]).toBeLessThan(300);
  expect([partsOf(await guarded()), partsOf(await guarded())]).toEqual([expected, expected]);
  expect(count).toHaveBeenCalledTimes(1);
}

describe('a handler of Express', () => {
  test.each<[string, express.RequestHandler]>([
    ['json', (_, response) => void response.status(201).set('X-Own', '1').json({ paid: true })],
    ['sendStatus', (_, response) => void response.sendStatus(204)],
    ['sendFile', (_, response) => response.sendFile(import.meta.filename)],
    ['a pipe', (_, response) => void chunks().pipe(response)],
    ['a pipeline', (_, response) => pipeline(chunks(), response)],
    [
      'writeHead and write',
      (_, response) =>
        void response.writeHead(202, 'Later', ['X-Own', '1']).write('6f6e65', 'hex', () => response.end('!')),
    ],
    [
      'flushHeaders',
      (_, response) => {
        response.flushHeaders();
        response.end(String(response.headersSent));
      },
    ],
  ])('may send with %s', (_, handler) =>
    expectAsWithout((isGuarded, count) => {
      const guard = isGuarded ? [recipes.expressIdempotency(registers, OPTIONS)] : [];
      return express().post('/pay', ...guard, (request, response, next) => {
        count();
        return handler(request, response, next);
      });
    }),
  );

  test('may come after a parser and a compressor that come after the middleware', async () => {
    const guard = recipes.expressIdempotency(registers, {
      ...OPTIONS,
      callerOf: (request: express.Request) => request.ip ?? '',
    });
    const send = await clientOf(
      express().post(
        '/pay',
        guard,
        compression(),
        express.json(),
        ({ body }, response) => void response.json([body, LONG]),
      ),
    );
    const body = JSON.stringify([{ amount: 20 }, LONG]);
    expect(await send({ headers: { 'Accept-Encoding': 'br' } })).toMatchObject({ body });
    const replay = await send({ headers: { 'Accept-Encoding': 'identity' } });
    expect([replay.body, replay.headers.get('Content-Encoding')]).toEqual([body, null]);
  });

  test('does not run without the body that Node has dropped when its client left', async () => {
    const [leaving, seen] = [new AbortController(), new Set<IncomingMessage>()];
    const callerOf = async (request: express.Request) => {
      if (seen.add(request).size > 1) return 'ann';
      leaving.abort();
      await new Promise((resolve) => request.once('close', resolve));
      return 'ann';
    };
    const guard = recipes.expressIdempotency(registers, { ...OPTIONS, callerOf });
    const send = await clientOf(
      express().post('/pay', guard, express.json(), ({ body }, response) => void response.json(body)),
    );
    await expect(send({ signal: leaving.signal })).rejects.toThrow(/abort/);
    await expect.poll(async () => (await registers.retire('pay', { dryRun: true })).covered).toBe(2);
    expect(await send()).toMatchObject({ status: 200, body: '{"amount":20}', isReplay: false });
  });

  test('may fail after its response, which stands', async () => {
    const onError = vi.fn((_error: unknown, _request: unknown, _response: unknown, _next: unknown) => undefined);
    const app = express().post('/pay', recipes.expressIdempotency(registers, OPTIONS), (_, response) => {
      response.send('paid');
      throw new Error('late');
    });
    const send = await clientOf(
      app.use((error: unknown, a: unknown, b: unknown, c: unknown) => onError(error, a, b, c)),
    );
    for (const isReplay of [false, true]) expect(await send()).toMatchObject({ body: 'paid', isReplay });
    expect(onError).toHaveBeenCalledTimes(1);
  });

  test.each([
    ['in memory', (content: string) => ({ buffer: Buffer.from(content), size: content.length }), [200, 200, 422]],
    ['on disk', () => ({ path: crypto.randomUUID(), size: 3 }), [500, 500, 500]],
  ])('compares uploads that a parser has put %s, or refuses them', async (_, fileOf, statuses) => {
    const parse: express.RequestHandler = async (request, _response, next) => {
      Object.assign(request, { body: {}, file: fileOf(/one|two/.exec(await text(request))?.[0] ?? '') });
      next();
    };
    const send = await clientOf(
      express().post(
        '/pay',
        parse,
        recipes.expressIdempotency(registers, OPTIONS),
        (_request, response) => void response.end(),
      ),
    );
    const got = [];
    for (const content of ['one', 'one', 'two']) got.push((await send({ body: formOf(content) })).status);
    expect(got).toEqual(statuses);
  });
});

describe('a handler of Fastify', () => {
  test.each<[string, RouteHandlerMethod]>([
    ['its result', async () => ({ paid: true })],
    [
      'send, without returning the reply',
      async (_, reply) => void reply.code(201).header('X-Own', '1').send({ paid: true }),
    ],
    ['no body', (_, reply) => void reply.code(204).send()],
    ['bytes', async () => Buffer.from('paid')],
    ['a stream', async () => chunks()],
    ['a web stream', async () => new Blob(['paid']).stream()],
    ['a Response', async () => new Response('paid', { status: 202, headers: { 'X-Own': '1' } })],
    ['hijack', (_, reply) => void reply.hijack().raw.writeHead(201, { 'X-Own': '1' }).end('paid')],
    ['the response of Node', async (_, reply) => void reply.raw.end('paid')],
  ])('may send with %s', (_, handler) =>
    expectAsWithout(async (isGuarded, count) => {
      const app = fastify();
      app.addHook('onSend', (_request, _reply, payload, done) =>
        done(null, typeof payload === 'string' ? `[${payload}]` : payload),
      );
      if (isGuarded) await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
      await app
        .post('/pay', { preHandler: [] }, (request, reply) => {
          count();
          return handler.call(app, request, reply);
        })
        .ready();
      return app.routing;
    }),
  );

  test('comes after the validator and the hooks of its route, also under inject', async () => {
    const users = new WeakMap<object, string>();
    const app = fastify();
    await app.register(
      recipes.fastifyIdempotency(registers, {
        ...OPTIONS,
        callerOf: (request: FastifyRequest) => users.get(request) as string,
      }),
    );
    const schema = { body: { type: 'object', required: ['amount'] } };
    app.post('/pay', { schema, preHandler: async (request) => void users.set(request, 'ann') }, async () =>
      crypto.randomUUID(),
    );
    app.post('/empty', { preHandler: async (request) => void users.set(request, 'bob') }, async () => 'done');
    const post = (url: string, payload?: object) =>
      app.inject({ method: 'POST', url, headers: { 'Idempotency-Key': 'k' }, ...(payload && { payload }) });
    expect([(await post('/pay', {})).statusCode, (await post('/nowhere')).statusCode]).toEqual([400, 404]);
    const first = await post('/pay', { amount: 1, to: 'cy' });
    expect([first.statusCode, (await post('/pay', { to: 'cy', amount: 1 })).body]).toEqual([200, first.body]);
    expect((await post('/empty')).body).toBe('done');
  });
});

describe('a handler of Hono', () => {
  test.each<[string, Handler]>([
    ['json', (context) => context.json({ paid: true }, 201, { 'X-Own': '1' })],
    ['no body', (context) => context.body(null, 204)],
    ['a Response', () => new Response('paid')],
    ['a stream', (context) => streamText(context, async (stream) => void (await stream.write('paid')))],
  ])('may send with %s', (_, handler) =>
    expectAsWithout((isGuarded, count) => {
      const app = new Hono();
      if (isGuarded) app.use(recipes.honoIdempotency(registers, OPTIONS));
      return listenerOf(
        app.post('/pay', (context, next) => {
          count();
          return handler(context, next);
        }),
      );
    }),
  );

  test('may come after the validator of a form, and after a compressor that comes after the middleware', async () => {
    const guard = recipes.honoIdempotency(registers, { ...OPTIONS, callerOf: (context: Context) => context.req.path });
    const send = await clientOf(
      listenerOf(
        new Hono().post(
          '/pay',
          validator('form', (form) => form),
          guard,
          compress(),
          (context) => context.text(LONG),
        ),
      ),
    );
    expect(await send({ body: formOf('one') })).toMatchObject({ body: LONG });
    const replay = await send({ body: formOf('one'), headers: { 'Accept-Encoding': 'identity' } });
    expect([replay.isReplay, replay.headers.get('Content-Encoding')]).toEqual([true, null]);
    expect(await send({ body: formOf('two') })).toMatchObject({ status: 422 });
  });
});

/** Returns a function that fetches from a server which answers in chunks, compressed. */
async function bankWith(encoding: 'identity' | 'gzip' | 'br'): Promise<() => Promise<Response>> {
  const { url, close } = await listen((_, response) => {
    response.writeHead(201, {
      'Content-Type': 'text/plain',
      ...(encoding !== 'identity' && { 'Content-Encoding': encoding }),
    });
    response.write({ identity: String, gzip: gzipSync, br: brotliCompressSync }[encoding](LONG));
    response.end();
  });
  onTestFinished(close);
  return () => fetch(url);
}

test.each(['identity', 'gzip', 'br'] as const)(
  'a handler may return what fetch gave it, encoded as %s',
  async (encoding) => {
    const bank = await bankWith(encoding);
    const endpoint = recipes.idempotentEndpoint(registers, { ...OPTIONS, scope: 'endpoint' }, bank);
    const app = fastify()
      .register(recipes.fastifyIdempotency(registers, { ...OPTIONS, scope: 'fastify' }))
      .post('/pay', bank);
    await app.ready();
    const listeners = [
      listenerOf(new Hono().post('/pay', ({ req }) => endpoint(req.raw))),
      listenerOf(new Hono().post('/pay', recipes.honoIdempotency(registers, OPTIONS), bank)),
      app.routing,
    ];
    for (const listener of listeners) {
      const send = await clientOf(listener);
      for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status: 201, body: LONG, isReplay });
    }
  },
);
