import { AsyncResource } from 'node:async_hooks';
import type { RequestListener } from 'node:http';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import fastify, { type FastifyInstance, type RouteHandlerMethod } from 'fastify';
import { Hono } from 'hono';
import { HTTPException } from 'hono/http-exception';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { RefusedError } from '../../../src/index.ts';
import * as recipes from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { FRAMEWORKS } from '../frameworks.ts';
import { clientOf } from '../http-client.ts';
import { fail } from './kits/kit.ts';

// A handler may answer by throwing.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann', waitMs: 0 };
const post = () => new Request('http://shop/pay', { method: 'POST', headers: { 'Idempotency-Key': 'k' } });
const errorWith = (status: number) => Object.assign(new Error('poor'), { status });
const ofNext = (digest: string) => Object.assign(new Error(digest), { digest });
const NOT_KEPT = expect.stringContaining('could not be kept');

describe.each(Object.entries(FRAMEWORKS))('%s', (_, build) => {
  test.each([402, 408])("replays the error handler's page for an error with status %i", async (status) => {
    const handle = vi.fn(async () => fail(errorWith(status)));
    const send = await clientOf(await build({ registers, options: { waitMs: 1_000 }, handle }));
    const ids = new Set<unknown>();
    for (const isReplay of [false, true]) {
      const got = await send();
      expect(got).toMatchObject({ status, body: 'handled: Error: poor', isReplay });
      ids.add(got.headers.get('X-Request-Id'));
    }
    expect([handle.mock.calls.length, ids.size]).toEqual([1, 2]);
  });

  test.each([
    ['an error with status 502', errorWith(502)],
    ['a refusal by the members', new RefusedError(403, 'forbidden')],
  ])('does not take %s for an answer', async (_, error) => {
    const send = await clientOf(await build({ registers, options: { waitMs: 0 }, handle: () => fail(error) }));
    await send();
    expect(await send()).toMatchObject({ status: 409 });
  });
});

test.each<[string, (handler: () => never) => RequestListener | Promise<RequestListener>]>([
  ['node:http', (handler) => recipes.idempotentListener(registers, OPTIONS, handler)],
  [
    'Express',
    (handler) => express().set('env', 'test').post('/pay', recipes.expressIdempotency(registers, OPTIONS), handler),
  ],
  [
    'Fastify',
    async (handler) => {
      const app = fastify();
      await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
      await app.post('/pay', handler).ready();
      return app.routing;
    },
  ],
])('%s replays its own error page', async (_, build) => {
  using _printed = vi.spyOn(console, 'error').mockReturnValue();
  for (const [key, thrown] of Object.entries({ error: errorWith(402), object: { statusCode: 402, message: 'poor' } })) {
    const send = await clientOf(await build(() => fail(thrown)));
    const { status, body } = await send({ key });
    expect([status, await send({ key })]).toMatchObject([402, { status, body, isReplay: true }]);
  }
});

test("Express 4 replays the page for an async handler's rejection, which it would leave unhandled", async () => {
  const express4: typeof express = createRequire(import.meta.url)('express4');
  const guard = recipes.expressIdempotency(registers, OPTIONS);
  const app = express4().set('env', 'test');
  const send = await clientOf(app.post('/pay', guard, async () => fail(errorWith(402))));
  for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status: 402, isReplay });
});

describe('Fastify', () => {
  async function start(handler: RouteHandlerMethod, prepare: (app: FastifyInstance) => unknown) {
    const app = fastify();
    prepare(app);
    await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
    await app.post('/pay', handler).ready();
    return await clientOf(app.routing);
  }

  test('waits for a slow error handler, and calls each onError hook once', async () => {
    const onError = vi.fn(async () => undefined);
    const send = await start(
      async (_, reply) => void reply.send(errorWith(402)),
      (app) =>
        app.addHook('onError', onError).setErrorHandler(async (_error, _, reply) => {
          await sleep(5);
          reply.code(402).send({ poor: true });
        }),
    );
    for (const isReplay of [false, true])
      expect(await send()).toMatchObject({ status: 402, body: '{"poor":true}', isReplay });
    expect(onError).toHaveBeenCalledTimes(1);
  });

  test.each([false, true])(
    'answers if a hook fails for every error page; with an error handler: %s',
    async (hasHandler) => {
      const send = await start(
        () => fail(errorWith(402)),
        (app) => {
          app.addHook('onSend', async () => fail());
          if (hasHandler) app.setErrorHandler((_error, _, reply) => reply.code(402).send('poor'));
        },
      );
      expect((await send()).status).toBeGreaterThanOrEqual(400);
    },
  );
});

test("Hono replays an HTTPException's redirect", async () => {
  const redirect = () => fail(new HTTPException(303, { res: Response.redirect('http://shop/1', 303) }));
  const app = new Hono().post('/pay', recipes.honoIdempotency(registers, OPTIONS), redirect);
  for (const _ of [1, 2]) {
    const { status, headers } = await app.fetch(post());
    expect([status, headers.get('Location')]).toEqual([303, 'http://shop/1']);
  }
});

describe('a retry gets the status alone, and runs nothing,', () => {
  async function expectStatusAlone(handler: express.RequestHandler, ...more: express.RequestHandler[]) {
    const spy = vi.fn(handler);
    const guard = recipes.expressIdempotency(registers, { ...OPTIONS, waitMs: 5_000 });
    const send = await clientOf(
      express()
        .set('env', 'test')
        .post('/pay', ...more, guard, spy),
    );
    await send();
    expect(await send()).toMatchObject({ status: 402, body: NOT_KEPT, isReplay: true });
    expect(spy).toHaveBeenCalledTimes(1);
  }

  test('if the handler had begun its response', () =>
    expectStatusAlone((_, response) => response.write('half') && fail(errorWith(402))));

  test('if a timeout has answered', () => {
    let timeOut: () => unknown;
    const timeout: express.RequestHandler = (_, response, next) => {
      timeOut = AsyncResource.bind(() => response.sendStatus(504));
      next();
    };
    return expectStatusAlone(() => void (timeOut() && fail(errorWith(402))), timeout);
  });

  test('if the error handler never answers', async () => {
    const handler = vi.fn(() => fail(errorWith(402)));
    const options = { ...OPTIONS, leaseMs: 400, onError: () => undefined };
    const send = await clientOf(recipes.idempotentListener(registers, options, handler));
    for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status: 402, body: NOT_KEPT, isReplay });
    expect(handler).toHaveBeenCalledTimes(1);
  });
});

describe('an endpoint', () => {
  test.each<[string, unknown, number, string | null]>([
    ['a redirect of Next.js', ofNext('NEXT_REDIRECT;replace;/receipts;1;307;'), 307, '/receipts;1'],
    ['a redirect of Next.js in an unknown form', ofNext('NEXT_REDIRECT'), 500, null],
    ['an error page of Next.js', ofNext('NEXT_HTTP_ERROR_FALLBACK;403'), 403, null],
    ['the notFound of Next.js 14', ofNext('NEXT_NOT_FOUND'), 404, null],
    ['a redirect of SvelteKit', { status: 303, location: '/receipts/1' }, 303, '/receipts/1'],
    ["a bank's error", errorWith(402), 402, null],
  ])('throws %s once, and then answers for it', async (_, thrown, status, location) => {
    const pay = recipes.idempotentEndpoint(registers, OPTIONS, () => fail(thrown));
    await expect(pay(post())).rejects.toBe(thrown);
    const retry = await pay(post());
    const { headers } = retry;
    expect([retry.status, headers.get('Location'), headers.get('Idempotent-Replayed')]).toEqual([
      status,
      location,
      'true',
    ]);
  });

  test('throws a Response again for a retry, because the framework may not show it to the client', async () => {
    const handler = vi.fn(() => fail(new Response('poor', { status: 402, headers: { 'X-Own': '1' } })));
    const pay = recipes.idempotentEndpoint(registers, OPTIONS, handler);
    for (const _ of [1, 2]) {
      const thrown: Response = await pay(post()).then(fail, (error) => error);
      expect([thrown.status, thrown.headers.get('X-Own'), await thrown.text()]).toEqual([402, '1', 'poor']);
    }
    expect(handler).toHaveBeenCalledTimes(1);
  });

  test.each([{ releaseOnError: true }, { releaseOn: ['5xx'] as const }])(
    'keeps a thrown redirect with %j',
    async (options) => {
      const pay = recipes.idempotentEndpoint(registers, { ...OPTIONS, ...options }, () =>
        fail(ofNext('NEXT_REDIRECT;replace;/1;307;')),
      );
      await expect(pay(post())).rejects.toThrow();
      expect(await pay(post())).toMatchObject({ status: 307 });
    },
  );

  test.each([null, errorWith(1), errorWith(302), new Response('down', { status: 502 })])(
    'does not take %o for an answer',
    async (thrown) => {
      const pay = recipes.idempotentEndpoint(registers, OPTIONS, () => Promise.reject(thrown));
      await expect(pay(post())).rejects.toBe(thrown);
      expect(await pay(post())).toMatchObject({ status: 409 });
    },
  );
});
