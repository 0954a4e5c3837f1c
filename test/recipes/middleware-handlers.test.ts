import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import express from 'express';
import fastify, { type FastifyRequest } from 'fastify';
import { Hono } from 'hono';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import * as recipes from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { listen, listenerOf } from './frameworks.ts';
import { clientOf, formOf, LONG } from './http-client.ts';

// Handlers and parsers that the generated services of test/recipes/middleware/ do not have.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann' };

describe('a handler of Express', () => {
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
