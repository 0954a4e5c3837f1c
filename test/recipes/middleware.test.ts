import { once } from 'node:events';
import { type IncomingMessage, type RequestListener, request as requestOf } from 'node:http';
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
import { RefusedError } from '../../src/index.ts';
import * as recipes from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { type Answer, FRAMEWORKS, type Framework, listen, listenerOf, type Service } from './frameworks.ts';

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

interface Sent {
  readonly key?: string;
  readonly method?: string;
  readonly query?: string;
  readonly body?: object | string | null;
  readonly headers?: Record<string, string>;
  readonly signal?: AbortSignal;
}

/** Starts a server, and returns a function that sends it a request. */
async function clientOf(listener: RequestListener) {
  const { url, close } = await listen(listener);
  onTestFinished(close);
  const send = async ({ key = 'cart-17', method = 'POST', query = '', body = { amount: 20 }, ...more }: Sent = {}) => {
    const isJson = body?.constructor === Object;
    const headers = { ...(key && { 'Idempotency-Key': key }), ...(isJson && { 'Content-Type': 'application/json' }) };
    const given = { method, body: isJson ? JSON.stringify(body) : (body as string), signal: more.signal ?? null };
    const response = await fetch(`${url}/pay${query}`, { ...given, headers: { ...headers, ...more.headers } });
    const { status } = response;
    const isReplay = response.headers.has('Idempotent-Replayed');
    return { status, isReplay, headers: response.headers, body: await response.text() };
  };
  return Object.assign(send, { url: `${url}/pay` });
}

function formOf(content: string): FormData {
  const form = new FormData();
  form.set('title', 'Scan');
  form.set('scan', new Blob([content]), 'scan.txt');
  return form;
}

const LONG = 'receipt '.repeat(1_000);

describe.each(Object.keys(FRAMEWORKS) as Framework[])('%s', (framework) => {
  async function start(options: Service['options'] = {}, answer: Service['handle'] = (body) => ({ body })) {
    const handle = vi.fn(answer);
    const service = { registers, options: { waitMs: 60_000, ...options }, handle };
    return { handle, send: await clientOf(await FRAMEWORKS[framework](service)) };
  }

  test('runs one of twenty requests, and gives all its status, headers and body', async () => {
    const headers: Answer['headers'] = [
      ['Location', '/receipts/1'],
      ['Set-Cookie', 'a=1'],
      ['Set-Cookie', 'b=2'],
    ];
    const { handle, send } = await start({}, (body) => ({ headers, body }));
    const answers = await Promise.all(Array.from({ length: 20 }, () => send()));
    expect(handle.mock.calls).toEqual([['{"amount":20}', { attempt: 1, id: expect.stringMatching(/^\w{64}$/) }]]);
    expect(answers.filter(({ isReplay }) => isReplay)).toHaveLength(19);
    for (const answer of answers) {
      expect(answer).toMatchObject({ status: 201, body: '{"amount":20}' });
      expect([answer.headers.get('Location'), ...answer.headers.getSetCookie()]).toEqual(['/receipts/1', 'a=1', 'b=2']);
      expect(answer.headers.get('Content-Type')).toMatch(/^text\/plain/);
    }
    expect(new Set(answers.map((answer) => answer.headers.get('X-Request-Id'))).size).toBe(20);
  });

  test('answers 400 without a key and 422 for another request, and keeps callers apart', async () => {
    const { handle, send } = await start();
    const refusal = await send({ key: '' });
    expect(JSON.parse(refusal.body)).toMatchObject({ status: 400 });
    expect(refusal.headers.get('Content-Type')).toBe('application/problem+json');
    expect(refusal.headers.has('X-Request-Id')).toBe(true);
    await send();
    for (const other of [{ body: { amount: 21 } }, { body: 'text' }, { query: '?a' }, { method: 'PUT' }]) {
      expect(await send(other)).toMatchObject({ status: 422 });
    }
    expect(await send({ key: '"cart-17"' })).toMatchObject({ status: 201, isReplay: true });
    expect(await send({ headers: { User: 'bob' } })).toMatchObject({ status: 201, isReplay: false });
    expect(handle).toHaveBeenCalledTimes(2);
  });

  test('recognizes a key that idempotentEndpoint has stored', async () => {
    const pay = recipes.idempotentEndpoint(
      registers,
      { scope: 'pay', callerOf: () => 'ann' },
      () => new Response('paid'),
    );
    const headers = { 'Idempotency-Key': 'cart-17' };
    await pay(new Request('http://shop/pay?a=1', { method: 'POST', headers, body: '{"b":1,"a":2}' }));
    const { send } = await start();
    expect(await send({ query: '?a=1', body: { b: 1, a: 2 }, headers: { User: 'ann' } })).toMatchObject({
      body: 'paid',
    });
  });

  test.each([
    ['no', null],
    ['a large', 'x'.repeat(3_000_000)],
  ])('leaves %s body to the handler', async (_, body) => {
    const { send } = await start({}, (given) => ({ body: `${given.length}` }));
    for (const isReplay of [false, true])
      expect(await send({ body })).toMatchObject({ body: `${body?.length ?? 0}`, isReplay });
  });

  test('replays an upload that is sent again, and refuses another file', async () => {
    const { send } = await start();
    expect(await send({ body: formOf('one') })).toMatchObject({ status: 201, body: expect.stringContaining('one') });
    expect(await send({ body: formOf('one') })).toMatchObject({ status: 201, isReplay: true });
    expect(await send({ body: formOf('two') })).toMatchObject({ status: 422 });
  });

  test('compresses each response as its request asks', async () => {
    const { send } = await start({}, () => ({ body: LONG }));
    for (const encoding of ['gzip', 'identity', 'deflate']) {
      const { body, headers } = await send({ headers: { 'Accept-Encoding': encoding } });
      expect([body === LONG, headers.get('Content-Encoding') ?? 'identity']).toEqual([true, encoding]);
    }
  });

  test('gives the runner a response that is too large to keep', async () => {
    const { handle, send } = await start({}, () => ({ body: 'x'.repeat(66_000) }));
    expect((await send()).body).toHaveLength(66_000);
    expect(await send()).toMatchObject({ status: 500, body: expect.stringContaining('too large to keep') });
    expect(handle).toHaveBeenCalledTimes(1);
  });

  const picky = (body: string) => {
    if (body.includes('-')) throw Object.assign(new Error('negative'), { status: 400 });
    return { body };
  };

  test('leaves an error to the error handler, and keeps the lease', async () => {
    const { send } = await start({ waitMs: 0 }, picky);
    expect(await send({ body: { amount: -1 } })).toMatchObject({ status: 400, body: 'handled: Error: negative' });
    const retry = await send({ body: { amount: -1 } });
    expect([retry.status, retry.headers.get('Retry-After')]).toEqual([409, '1']);
  });

  test.each([{ releaseOnError: true }, { releaseOn: [400] }])(
    'takes a corrected body after an error, with %j',
    async (options) => {
      const { send } = await start(options, picky);
      expect(await send({ body: { amount: -1 } })).toMatchObject({ status: 400, body: 'handled: Error: negative' });
      for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status: 201, isReplay });
    },
  );

  test.each<[Service['options']['releaseOn'], number[]]>([
    [undefined, [502, 502, 502]],
    [['5xx'], [502, 400, 400]],
    [({ status }) => status >= 400, [502, 400, 201]],
  ])('keeps the responses that releaseOn %s leaves', async (releaseOn, statuses) => {
    const { send } = await start({ releaseOn }, (body, { attempt }) => ({
      status: [502, 400][attempt - 1] ?? 201,
      body,
    }));
    for (const status of statuses) expect(await send()).toMatchObject({ status, body: '{"amount":20}' });
  });

  test('keeps only the headers of replayHeaders', async () => {
    const headers: Answer['headers'] = [
      ['Location', '/1'],
      ['Set-Cookie', 'secret=1'],
    ];
    const { send } = await start({ replayHeaders: ['Location'] }, (body) => ({ headers, body }));
    const shown = ({ headers }: { headers: Headers }) => ['Location', 'Set-Cookie'].map((name) => headers.get(name));
    expect([shown(await send()), shown(await send())]).toEqual([
      ['/1', 'secret=1'],
      ['/1', null],
    ]);
    for await (const { name } of registers.list()) {
      expect(new TextDecoder().decode(await registers.readBytes(name))).not.toContain('secret');
    }
  });

  test('lets safe methods pass, and requests without a key if that is optional', async () => {
    const { handle, send } = await start({ isKeyOptional: true });
    for (const sent of [{ key: '' }, { key: '' }, { method: 'GET', body: null }, { method: 'GET', body: null }, {}]) {
      expect(await send(sent)).toMatchObject({ status: 201, isReplay: false });
    }
    expect(await send()).toMatchObject({ isReplay: true });
    expect(new Set(handle.mock.calls.map(([, { id }]) => id)).size).toBe(5);
  });

  test.each([{ 'Content-Length': '1000000' }, {}])(
    'answers 413 before the end of a body, with headers %j',
    async (length) => {
      const { handle, send } = await start({ bodyBytesMax: 1_000 });
      const headers = { 'Idempotency-Key': 'k', 'Content-Type': 'text/csv', ...length };
      const upload = requestOf(send.url, { method: 'POST', headers }).on('error', () => undefined);
      upload.write('x'.repeat(1_001));
      const [response] = (await once(upload, 'response')) as [IncomingMessage];
      upload.destroy();
      expect([response.statusCode, handle.mock.calls]).toEqual([413, []]);
      expect(await send({ key: 'k', body: 'x'.repeat(1_000) })).toMatchObject({ status: 201 });
    },
  );

  test('answers 503 while the registers fail, and tells the hook why', async () => {
    const onUnavailable = vi.fn((_: unknown) => Promise.reject(new Error('The log is full.')));
    const { send } = await start({ onUnavailable });
    registers.failNextWrite({ outcome: 'refused' });
    const { status, headers } = await send();
    expect([status, headers.get('Retry-After')]).toEqual([503, '1']);
    expect(onUnavailable.mock.calls.map(([error]) => error)).toMatchObject([{ code: 'STELE_REFUSED', status: 429 }]);
    expect(await send()).toMatchObject({ status: 201 });
  });

  test('does not pass the status of a refusal to the client', async () => {
    const refuse = () => Promise.reject(new RefusedError(403, 'NATS does not permit it.'));
    const { send } = await start({}, refuse);
    expect(await send()).toMatchObject({ status: 500, body: expect.stringContaining('NATS does not permit') });
    vi.spyOn(registers, 'write').mockImplementation(refuse);
    expect(await send({ key: 'other' })).toMatchObject({ status: 500, body: expect.stringMatching(/^handled.*NATS/) });
  });

  test('runs the retry of an upload that broke off', async () => {
    const { handle, send } = await start();
    const headers = { 'Idempotency-Key': 'cart-17', 'Content-Type': 'text/csv', Expect: '100-continue' };
    const upload = requestOf(send.url, { method: 'POST', headers }).on('error', () => undefined);
    await once(upload, 'continue');
    upload.write('half', () => upload.destroy());
    await new Promise((resolve) => upload.once('close', resolve));
    expect(await send({ body: 'half and the rest' })).toMatchObject({ status: 201, isReplay: false });
    expect(handle).toHaveBeenCalledTimes(1);
  });

  test('keeps the response for a client that has left', async () => {
    const leaving = new AbortController();
    const { handle, send } = await start({}, async (body) => {
      leaving.abort();
      await send({ key: '' });
      return { body };
    });
    await expect(send({ signal: leaving.signal })).rejects.toThrow(/abort/);
    expect(await send()).toMatchObject({ status: 201, body: '{"amount":20}', isReplay: true });
    expect(handle).toHaveBeenCalledTimes(1);
  });
});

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
    ['sendFile', (_, response) => response.sendFile(import.meta.filename.replace('middleware.test', 'frameworks'))],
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

test('problemOf maps the errors of runIdempotent, and no others', () => {
  const errors = [
    new recipes.InProgressError(''),
    new recipes.KeyReusedError(''),
    new RefusedError(429, '', undefined, true),
    new RefusedError(403, ''),
    new Error(),
  ];
  expect(errors.map((error) => recipes.problemOf(error)?.status)).toEqual([409, 422, 503, undefined, undefined]);
});
