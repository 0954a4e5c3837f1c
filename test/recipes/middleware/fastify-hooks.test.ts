import { AsyncResource } from 'node:async_hooks';
import fastify, {
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
  type onSendAsyncHookHandler,
  type RouteHandlerMethod,
} from 'fastify';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import * as recipes from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { clientOf } from '../http-client.ts';
import { fail } from './kits/kit.ts';

// How the plugin works with the hooks of a service.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann', waitMs: 0 };

interface Service {
  readonly options?: Partial<recipes.HttpIdempotencyOptions<unknown[]>>;
  readonly earlier?: (app: FastifyInstance) => unknown;
  readonly later?: (app: FastifyInstance) => unknown;
}

async function start(handler: RouteHandlerMethod, { options, earlier, later }: Service) {
  const app = fastify();
  await earlier?.(app);
  await app.register(recipes.fastifyIdempotency(registers, { ...OPTIONS, ...options }));
  await later?.(app);
  await app.post('/pay', handler).ready();
  return await clientOf(app.routing);
}

describe.each(['earlier', 'later'] as const)('an %s onSend hook whose first commit fails', (place) => {
  async function startFailing(failure: onSendAsyncHookHandler, options: Service['options'] = {}) {
    const handler = vi.fn<RouteHandlerMethod>(async (_, reply) => reply.code(201).send('paid'));
    const commit = vi.fn<onSendAsyncHookHandler>(async () => undefined).mockImplementationOnce(failure);
    const hook = (app: FastifyInstance) =>
      app.addHook('onSend', (request, reply, payload) => commit.call(app, request, reply, payload));
    return { handler, send: await start(handler, { options, [place]: hook }) };
  }
  const refuse: onSendAsyncHookHandler = async (_, reply) => {
    reply.code(500);
    return 'not committed';
  };

  test.each([
    ['throws', async () => fail(), { releaseOnError: true }],
    ['changes the status', refuse, { releaseOn: [500] }],
  ])('frees the key if it %s', async (_, failure, options) => {
    const { handler, send } = await startFailing(failure, options);
    expect(await send()).toMatchObject({ status: 500 });
    for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status: 201, body: 'paid', isReplay });
    expect(handler).toHaveBeenCalledTimes(2);
  });

  test('keeps the lease by default if it throws', async () => {
    const { send } = await startFailing(async () => fail());
    expect([(await send()).status, (await send()).status]).toEqual([500, 409]);
  });

  test('has its own response replayed by default', async () => {
    const { send } = await startFailing(refuse);
    for (const isReplay of [false, true])
      expect(await send()).toMatchObject({ status: 500, body: 'not committed', isReplay });
  });
});

test('a replay has Location and the headers of replayHeaders from an onSend hook, and nothing else of it', async () => {
  const orders = new WeakMap<object, number>();
  const earlier = (app: FastifyInstance) =>
    app.addHook('onSend', async (request, reply) => {
      const order = orders.get(request);
      reply.headers({
        Location: `/${order}`,
        'X-Order': `${order}`,
        'X-Token': `${order}`,
        'Set-Cookie': `s=${order}`,
      });
    });
  const replayWith = async (scope: string, replayHeaders?: string[]) => {
    const send = await start(async (request) => orders.set(request, 7) && 'paid', {
      earlier,
      options: { scope, replayHeaders },
    });
    await send();
    const { headers } = await send();
    return ['Location', 'X-Order', 'X-Token', 'Set-Cookie'].map((name) => headers.get(name));
  };
  expect(await replayWith('a')).toEqual(['/7', 'undefined', 'undefined', 's=undefined']);
  expect(await replayWith('b', ['Location', 'X-Order', 'Set-Cookie'])).toEqual(['/7', '7', 'undefined', 's=undefined']);
});

describe('a login in a preHandler hook runs before a replay, and its refusal is not stored,', () => {
  const login = async ({ headers }: FastifyRequest, reply: FastifyReply) =>
    headers.token === 'good' ? undefined : reply.code(401).send('who?');
  const plugin = () => recipes.fastifyIdempotency(registers, OPTIONS);
  const paid = async () => 'paid';

  test.each<[string, (app: FastifyInstance) => Promise<unknown>]>([
    [
      'if the plugin is not awaited',
      async (app) => void app.register(plugin()).post('/pay', { preHandler: login }, paid),
    ],
    [
      'if the plugin comes after the route',
      async (app) => await app.post('/pay', { preHandler: login }, paid).register(plugin()),
    ],
    [
      'if it is added after a plugin that is not awaited',
      async (app) => void app.register(plugin()).addHook('preHandler', login).post('/pay', paid),
    ],
    [
      'if a later plugin adds it to the route',
      async (app) => {
        await app.register(plugin());
        app.addHook('onRoute', (route) => {
          route.preHandler = [route.preHandler ?? [], login].flat();
        });
        app.post('/pay', paid);
      },
    ],
  ])('%s', async (_, mount) => {
    const app = fastify();
    await mount(app);
    await app.ready();
    const send = await clientOf(app.routing);
    for (const isReplay of [false, true]) {
      expect(await send()).toMatchObject({ status: 401, isReplay: false });
      expect(await send({ headers: { Token: 'good' } })).toMatchObject({ body: 'paid', isReplay });
    }
  });
});

test('a timeout does not interrupt a response that is in the hooks', async () => {
  let timeOut: (() => unknown) | undefined;
  const earlier = (app: FastifyInstance) =>
    app
      .addHook('onRequest', async (_, reply) => {
        timeOut = AsyncResource.bind(() => void reply.code(504).send('late'));
      })
      .addHook('onSend', async () => void timeOut?.());
  const send = await start(async (_, reply) => reply.code(201).send('paid'), { earlier });
  expect(await send()).toMatchObject({ status: 201, body: 'paid' });
});

test('an onSend hook may serialize a payload that Fastify would refuse', async () => {
  const earlier = (app: FastifyInstance) =>
    app.addHook('onSend', async (_request, _reply, payload) => (Array.isArray(payload) ? payload.join() : payload));
  const send = await start(async (_, reply) => reply.type('text/csv').send(['paid', '20']), { earlier });
  for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status: 200, body: 'paid,20', isReplay });
});
