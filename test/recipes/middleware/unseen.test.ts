import type { ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import cookie from '@fastify/cookie';
import multipart, { type MultipartFile } from '@fastify/multipart';
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response';
import express from 'express';
import fastify, { type FastifyInstance } from 'fastify';
import { Hono, type MiddlewareHandler } from 'hono';
import { Hono as Hono4 } from 'hono4';
import multer from 'multer';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import * as recipes from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { listenerOf } from '../frameworks.ts';
import { clientOf, formOf } from '../http-client.ts';

// The parts of a request, a response or a framework that the middleware cannot see.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann', waitMs: 0 };
const refusal = (words: string) => ({ status: 500, isReplay: false, body: expect.stringContaining(words) });
const expressApp = () => express().set('env', 'test');
const payer = () => vi.fn<express.RequestHandler>((_, response) => void response.send('paid'));

describe('a multipart parser before the middleware', () => {
  const divert: express.RequestHandler = (request, _, next) => {
    Object.assign(request, { uploads: request.files, files: undefined });
    next();
  };
  async function start(parsers: express.RequestHandler[], options = {}) {
    const [handler, guard] = [payer(), recipes.expressIdempotency(registers, { ...OPTIONS, ...options })];
    return { handler, send: await clientOf(expressApp().post('/pay', ...parsers, guard, handler)) };
  }

  test('is refused in Express if it keeps a file elsewhere', async () => {
    const { handler, send } = await start([multer().any(), divert]);
    for (const content of ['a', 'b']) expect(await send({ body: formOf(content) })).toMatchObject(refusal('payloadOf'));
    expect(handler).not.toHaveBeenCalled();
  });

  test('is refused in Fastify if it keeps a file elsewhere', async () => {
    const app = fastify().register(multipart);
    app.addHook('preValidation', async (request) => {
      await request.file().then((file) => file?.toBuffer());
      request.body = { title: 'Scan' };
    });
    await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
    await app.post('/pay', async () => 'paid').ready();
    expect(await (await clientOf(app.routing))({ body: formOf('a') })).toMatchObject(refusal('payloadOf'));
  });

  const keepBytes: express.RequestHandler = (request, _, next) => {
    Object.assign(request, { rawBody: request.body, body: { title: 'Scan' } });
    next();
  };
  test.each([
    ['payloadOf', [multer().any(), divert], { payloadOf: (request: object) => Object(request).uploads[0].buffer }],
    ['rawBody', [express.raw({ type: '*/*' }), keepBytes], {}],
  ])('may keep a file elsewhere with %s', async (_, parsers, options) => {
    const { send } = await start(parsers, options);
    for (const isReplay of [false, true])
      expect(await send({ body: formOf('a') })).toMatchObject({ status: 200, isReplay });
    expect(await send({ body: formOf('b') })).toMatchObject({ status: 422 });
  });

  test('may get nested fields without a file', async () => {
    const body = new FormData();
    for (const name of ['to[name]', 'to[city]', 'to[street]', 'tags[]', 'tags[]']) body.append(name, 'Grüße');
    expect(await (await start([multer().none()])).send({ body })).toMatchObject({ body: 'paid' });
  });

  const part = (name: string, value: string, more = '') =>
    `Content-Disposition: form-data; name="${name}"${more}\r\n\r\n${value}\r\n`;
  const formWith = (parts: string[], boundary = 'AAAA') => ({
    headers: { 'Content-Type': `multipart/form-data; boundary=${boundary}` },
    body: `${parts.map((one) => `--${boundary}\r\n${one}`).join('')}--${boundary}--\r\n`,
  });
  const TYPED = [...'abc'].map((name) => part(name, '1', '\r\nContent-Type: text/plain; charset=utf-8'));
  const WITHOUT_FILE = Object.entries({
    'a type for each field': TYPED,
    'numbered names': Array.from({ length: 40 }, (_, index) => part(`ids[${index}]`, '1')),
    JSON: [part('meta', JSON.stringify({ note: '; filename="a"'.repeat(9) }), '\r\nContent-Type: application/json')],
    'an empty file input': [...TYPED, part('scan', '', '; filename=""\r\nContent-Type: application/octet-stream')],
  });
  async function startFastify(options = {}) {
    const app = fastify().register(multipart, { attachFieldsToBody: 'keyValues', ...options });
    for (const scope of ['pay', 'all'])
      await app.register(recipes.fastifyIdempotency(registers, { ...OPTIONS, scope }));
    await app.post('/pay', async () => 'paid').ready();
    return await clientOf(app.routing);
  }

  test.each([
    ['multer', async () => (await start([multer().single('scan')])).send],
    ['Fastify', () => startFastify({ onFile: ({ file }: MultipartFile) => text(file) })],
  ])('may get any form without a file in %s', async (_, begin) => {
    const send = await begin();
    for (const [key, parts] of WITHOUT_FILE) {
      expect(await send({ key, ...formWith(parts) }), key).toMatchObject({ body: 'paid', isReplay: false });
      const { headers, body } = formWith(parts, 'BBBB');
      const chunked = { headers: { ...headers, 'Idempotency-Key': key }, body: new Blob([body]).stream() };
      const retry = await fetch(send.url, { method: 'POST', duplex: 'half', ...chunked });
      expect([await retry.text(), retry.headers.has('Idempotent-Replayed')], key).toEqual(['paid', true]);
      expect(await send({ key, ...formWith([...parts, part('to', 'bob')]) }), key).toMatchObject({ status: 422 });
    }
  });

  test.each([
    ['without content', part('scan', '', '; filename="scan.txt"')],
    ['without a name', part('scan', 'a', '\r\nContent-Type: application/octet-stream')],
  ])('is refused in Fastify if it hides a file %s', async (_, file) => {
    const send = await startFastify({ onFile: ({ file }: MultipartFile) => text(file) });
    expect(await send(formWith([...TYPED, file]))).toMatchObject(refusal('payloadOf'));
  });

  test.each([
    ['without a file, whatever its boundary', TYPED, 'BBBB'],
    ['with a hidden file, if its bytes are the same', [part('scan', 'a'.repeat(99), '; filename="a"')], 'AAAA'],
  ])('with rawBody recognizes a form that was stored by its fields, %s', async (_, parts, boundary) => {
    const listNoFiles: express.RequestHandler = (request, _, next) => {
      request.files = [];
      next();
    };
    const parsers = [express.raw({ type: '*/*' }), keepBytes];
    const [byFields, plain] = [await start([...parsers, listNoFiles]), await start(parsers)];
    for (const [key, first, second] of [
      ['up', byFields, plain],
      ['down', plain, byFields],
    ] as const) {
      await first.send({ key, ...formWith(parts) });
      expect(await second.send({ key, ...formWith(parts, boundary) })).toMatchObject({ status: 200, isReplay: true });
    }
  });

  test('may drop a file, if it lists those that it keeps', async () => {
    const { send } = await start([multer({ fileFilter: (_request, _file, done) => done(null, false) }).any()]);
    expect(await send({ body: formOf('a') })).toMatchObject({ body: 'paid' });
  });
});

test.each(['before', 'in'])(
  'a label in request.route %s the handler is no unknown version of Express',
  async (place) => {
    const route = place === 'in' ? { path: '/label' } : Object.assign(Object.create(null), { path: '/label' });
    const label = (request: { route?: unknown }) => Object.assign(request, { route });
    const app = expressApp();
    if (place === 'before') app.use((request, _, next) => label(request) && next());
    app.use(recipes.expressIdempotency(registers, OPTIONS));
    app.post('/pay', (request, response) => void response.send(label(request).route.path));
    const send = await clientOf(app);
    for (const isReplay of [false, true]) expect(await send()).toMatchObject({ body: '/label', isReplay });
  },
);

describe('a version with other private parts is refused', () => {
  const UNKNOWN = 'does not know this version';

  test.each(['route', 'app'])('in Express, mounted on the %s', async (place) => {
    const [app, handler, guard] = [expressApp(), payer(), recipes.expressIdempotency(registers, OPTIONS)];
    if (place === 'app') app.use(guard);
    const route = app.route('/pay').post(place === 'app' ? [handler] : [guard, handler]);
    Object.assign(route, { stack: { ...route.stack, length: route.stack.length } });
    const send = await clientOf(app);
    expect(await send()).toMatchObject(refusal(UNKNOWN));
    expect(await send()).toMatchObject({ isReplay: false });
    expect(handler).not.toHaveBeenCalled();
  });

  // Hono 4 lists its routes in public, so it is refused only if middleware follows.
  test.each([
    ['4', Hono4 as unknown as typeof Hono, (isReplay: boolean) => ({ body: 'paid', isReplay })],
    ['5', Hono, () => refusal(UNKNOWN)],
  ])('in Hono %s', async (_, App, withoutMiddleware) => {
    const hide: MiddlewareHandler = (context, next) => {
      Object.setPrototypeOf(context.req, Object.create(Object.getPrototypeOf(context.req)));
      return next();
    };
    const app = new App().onError((error, context) => context.text(`${error}`, 500));
    app.use(hide, recipes.honoIdempotency(registers, OPTIONS));
    app.put('/pay', (_, next) => next()).all('/pay', (context) => context.text('paid'));
    const send = await clientOf(listenerOf(app));
    for (const isReplay of [false, true]) {
      expect(await send({ method: 'PUT' })).toMatchObject(refusal(UNKNOWN));
      expect(await send()).toMatchObject(withoutMiddleware(isReplay));
    }
  });

  const otherCookies = Object.assign(
    async (app: FastifyInstance) => void app.decorateReply('setCookie', vi.fn() as never),
    {
      [Symbol.for('skip-override')]: true,
      [Symbol.for('plugin-meta')]: { name: '@fastify/cookie' },
    },
  );
  const dropSerializer = (app: FastifyInstance) =>
    app.addHook('onRequest', async (_, reply) => {
      for (const symbol of Object.getOwnPropertySymbols(reply))
        if (symbol.description === 'fastify.reply.serializer') Reflect.deleteProperty(reply, symbol);
    });
  test.each([
    ['its serializer', dropSerializer],
    ['the list of cookies', (app: FastifyInstance) => app.register(otherCookies)],
  ])('in Fastify, without %s', async (_, change) => {
    const app = fastify();
    change(app);
    // Fastify itself needs its serializer for an error page.
    app.setErrorHandler((error, _, reply) => void reply.hijack().raw.writeHead(500).end(`${error}`));
    await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
    await app.post('/pay', async (_, reply) => void reply.hijack().raw.end('paid')).ready();
    const send = await clientOf(app.routing);
    for (const _ of [1, 2]) expect(await send()).toMatchObject(refusal(UNKNOWN));
  });

  test('but not @fastify/cookie that is registered after the plugin of the routes', async () => {
    const app = fastify().register(async (api) => {
      await api.register(recipes.fastifyIdempotency(registers, OPTIONS));
      api.post('/pay', (_, reply) => reply.setCookie('cart', 'empty').send('paid'));
    });
    await app.register(cookie).ready();
    const send = await clientOf(app.routing);
    for (const isReplay of [false, true]) {
      const answer = await send();
      expect(answer).toMatchObject({ body: 'paid', isReplay });
      expect(answer.headers.getSetCookie()).toEqual(['cart=empty; SameSite=Lax']);
    }
  });

  test("but not a service's own setCookie in Fastify", async () => {
    const app = fastify().decorateReply('setCookie', (() => 0) as never);
    await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
    await app.post('/pay', async () => 'paid').ready();
    expect(await (await clientOf(app.routing))()).toMatchObject({ body: 'paid' });
  });
});

test.each([{}, { replayHeaders: [] }])(
  'a response that went past Hono is not replayed as a success, with %j',
  async (options) => {
    const handler = vi.fn(({ env }) => {
      (env.outgoing as ServerResponse).writeHead(402).end('poor');
      return RESPONSE_ALREADY_SENT;
    });
    const guard = recipes.honoIdempotency(registers, { ...OPTIONS, waitMs: 5_000, ...options });
    const send = await clientOf(listenerOf(new Hono().post('/pay', guard, handler)));
    expect(await send()).toMatchObject({ status: 402, body: 'poor' });
    const retry = await send({ signal: AbortSignal.timeout(10_000) });
    expect(retry).toMatchObject({ status: 500, body: expect.stringContaining('could not be kept') });
    expect(handler).toHaveBeenCalledTimes(1);
  },
);
