import fastify, { type FastifyInstance, type onSendAsyncHookHandler, type RouteHandlerMethod } from 'fastify';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import * as recipes from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { clientOf } from '../recipes/http-client.ts';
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
    const hook = (app: FastifyInstance) => app.addHook('onSend', (request, reply, payload) => commit.call(app, request, reply, payload));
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
